/** All instances are stopped for longer than their lifecycle hook, with real etcd. */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { formatFinding } from '#model/reports/findings.ts';
import { problemsOf } from '../../../infra/cli/status/problems/findProblems.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { newest } from '../../etcdVersions.ts';
import { restoredKeys } from '../support/archive.ts';
import { createdCluster, type TestCluster, within } from '../support/cluster.ts';
import { listAwsCommands, readStatusHere, runAws } from '../support/console.ts';
import { describeGroup, leaderFirst, settled } from '../support/group.ts';
import { backedUp } from '../support/maintenance.ts';

const passingStates = ['InService', 'Terminating', 'Terminating:Wait', 'Terminating:Proceed'];

let cluster: TestCluster;
beforeAll(async () => {
  // The shortest timeout that Auto Scaling allows.
  const revised = (template: string) => template.replace(/(?<="HeartbeatTimeout":\s*)\d+/, '30');
  cluster = await createdCluster({ members: 3, etcd: newest, tls: true, revised });
  await backedUp(cluster);
});
afterAll(() => cluster?.close());

test.each([
  ['a healthy archive', 'healthy/'],
  ['a late archive', 'late/'],
])('with %s, the command of the status brings back every write', async (_, prefix) => {
  const members = leaderFirst(await settled(cluster, 3));
  const ids = members.map(({ instanceId }) => instanceId);
  const isLate = prefix === 'late/';
  const { disturbances } = cluster.localAws.services;
  const outage = isLate ? disturbances.add({ service: 's3', operation: /^PUT /, caller: /\/i-/, kind: 'error' }) : null;
  const keys = Array.from({ length: 20 }, (_, number) => `${prefix}${number}`);
  for (const key of keys) await write(members[0].address, newest, key, 'written');
  await runAws(cluster, `ec2 stop-instances --instance-ids ${ids.join(' ')}`);

  const states = await within(60_000, 'the end of the hooks', async () => {
    const { Instances = [] } = await describeGroup(cluster);
    const found = ids.map((id) => Instances.find(({ InstanceId }) => InstanceId === id)?.LifecycleState);
    return found.every((state) => !passingStates.includes(state ?? '')) && found;
  });
  expect(states).toEqual(Array(3).fill('Terminating:Retained'));
  outage?.remove();
  // The agents have archived the last seconds at their shutdown, if they could.
  expect((await restoredKeys(cluster, { prefix })).size).toBe(isLate ? 0 : keys.length);

  const [first] = problemsOf(await readStatusHere(cluster));
  for (const command of listAwsCommands(formatFinding(first ?? ''))) await runAws(cluster, command);
  for (const { instanceId, address } of await settled(cluster, 3, 300_000)) {
    expect(ids).not.toContain(instanceId);
    for (const key of keys) expect(await read(address, newest, key)).toBe('written');
  }
});
