import { expect, test } from '@jest/globals';
import type { WayOut } from '#model/reports/wayOut.ts';
import {
  listServiceChecks,
  listWaysFromSwitchOff,
  listWaysToRecovery,
} from '../../../../tasks/advice/decide/waysToQuorum.ts';
import type { SeenCluster } from '../../../../tasks/cluster/decide/clusterPicture.ts';

const [home, second] = ['eu-west-1', 'eu-north-1'];
const regions = [
  { region: home, members: 2 },
  { region: second, members: 1 },
];
const listCommands = (ways: readonly WayOut[]) => ways.flatMap(({ command }) => command?.join(' ') ?? []);

test('stopped voters are started by one command for each region, before a recovery is advised', () => {
  const instances = [home, home, second].map((region, at) => ({
    instanceId: `i-${at + 1}`,
    zone: `${region}a`,
    state: 'stopped',
    agent: null,
  }));
  const ways = listWaysToRecovery({ group: { desired: 3, instances }, regions, silent: [] });
  expect(ways.map(({ kind }) => kind)).toEqual(['wait', 'wait', 'recover']);
  expect(listCommands(ways)).toEqual([
    `aws ec2 start-instances --instance-ids i-1 i-2 --region ${home}`,
    `aws ec2 start-instances --instance-ids i-3 --region ${second}`,
  ]);
});

const update = (region: string, sizes: string) =>
  `aws autoscaling update-auto-scaling-group --region ${region} --auto-scaling-group-name etcd-own --desired-capacity ${sizes}`;

test.each<[Partial<SeenCluster>, string[]]>([
  [{ intended: [{ region: home, members: 5 }] }, [update(home, '5 --min-size 5')]],
  [{ regions }, [update(home, '2'), update(second, '1')]],
  [{}, [update('REGION', 'MEMBERS --min-size MEMBERS')]],
])('a cluster with %j is scaled up to its members', (settings, commands) => {
  const seen = { group: { name: 'etcd-own', desired: 0, instances: [] }, silent: [], ...settings };
  expect(listCommands(listWaysFromSwitchOff(seen))).toEqual(commands);
});

test('while no agent answers, a command shows whether the members serve', () => {
  const instances = ['i-1', 'i-2', 'i-3'].map((instanceId) => ({ instanceId, zone: `${home}a`, agent: null }));
  const seen = { group: { desired: 3, instances }, silent: [] };
  expect(listCommands(listServiceChecks(seen))).toEqual(['etcd-appliance etcdctl endpoint health']);
  expect(listCommands(listServiceChecks({ ...seen, regions }))).toEqual([`etcd-appliance status --region ${second}`]);
});
