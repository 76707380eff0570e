/** A dead host, and an operator who uses the AWS CLI on the instances, with real etcd under load. */
import { afterAll, beforeAll, expect } from '@jest/globals';
import { membersView } from '../../../infra/local/page/api.ts';
import { sourceOfLocalAws } from '../../../infra/local/page/sourceOfLocalAws.ts';
import { type ClientHost, openClientHost } from '../../applications/clientHost.ts';
import { newest as etcd } from '../../etcdVersions.ts';
import { testIf } from '../../jest/lifecycle.ts';
import { requireProgram } from '../../packages.ts';
import { createdCluster, type TestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, problemsNow, startCli } from '../support/commands.ts';
import { listAwsCommands } from '../support/console.ts';
import { whyNoDiscovery } from '../support/etcdDiscovery.ts';
import { leaderFirst, settled, stayingMembers, updateGroup } from '../support/group.ts';
import { lostAt, startTraffic, type Traffic } from '../support/traffic.ts';

const test = testIf((await whyNoDiscovery()) === null);

let cluster: TestCluster;
let host: ClientHost;
beforeAll(async () => {
  requireProgram('aws', 'the advice of the status', 'awscli');
  cluster = await createdCluster({ members: 3, etcd, tls: true });
  keepEndpoints(cluster);
  host = openClientHost(cluster);
});
afterAll(() => cluster?.close());

async function awaitWrites(traffic: Traffic): Promise<Traffic> {
  const before = traffic.acknowledged.length;
  await within(60_000, 'more writes', async () => traffic.acknowledged.length > before + 20);
  return traffic;
}

async function expectAllWrites(traffic: Traffic): Promise<void> {
  const result = await (await awaitWrites(traffic)).stop();
  for (const { address } of await stayingMembers(cluster)) expect(await lostAt(address, etcd, result)).toEqual([]);
}

/** Waits until the page and the first line of the status match, and runs the commands below that line. */
async function followAdvice(expected: RegExp): Promise<void> {
  const source = sourceOfLocalAws(cluster.localAws);
  await within(30_000, `${expected} on the page`, async () =>
    expected.test((await membersView(source)).upkeep.problems[0]?.text ?? ''),
  );
  const [line = '', below = ''] = (await startCli(cluster, 'status').ended).stdout.split(/\n((?: .*\n)*)/);
  expect(line).toMatch(expected);
  for (const command of listAwsCommands(below)) await host.run(`aws ${command}`);
}

test('a member returns from standby and from a detach with the advised commands', async () => {
  const [, { instanceId }] = leaderFirst(await settled(cluster, 3));
  await updateGroup(cluster, { MinSize: 2 });
  const options = `--auto-scaling-group-name ${cluster.outputs.GroupName} --instance-ids ${instanceId} --should-decrement-desired-capacity`;
  await host.run(`aws autoscaling enter-standby ${options}`);
  await followAdvice(/on standby/);
  await host.run(`aws autoscaling detach-instances ${options}`);
  await followAdvice(/detached/);
  expect(await settled(cluster, 3)).toContainEqual(expect.objectContaining({ instanceId }));
});

test('all instances are stopped and started, and no write is lost', async () => {
  const ids = (await settled(cluster, 3)).map(({ instanceId }) => instanceId);
  const traffic = await awaitWrites(startTraffic({ cluster, etcd, everyMs: 100, prefix: 'stopped' }));
  await host.run(`aws ec2 stop-instances --instance-ids ${ids.join(' ')}`);
  await within(
    60_000,
    'three stopped instances',
    async () => (await cluster.localAws.instances()).filter(({ state }) => state === 'stopped').length === 3,
  );
  await followAdvice(/are stopped.*data volumes are kept/);
  await settled(cluster, 3, 150_000);
  await expectAllWrites(traffic);
});

test("the leader's dead host is replaced while it still has its disk, and no write is lost", async () => {
  const [{ instanceId }] = leaderFirst(await settled(cluster, 3));
  const traffic = await awaitWrites(startTraffic({ cluster, etcd, everyMs: 100, prefix: 'dead' }));
  await cluster.localAws.services.ec2.freeze(instanceId, { unhealthyAtMs: Date.now() + 3_600_000, shutdownMs: 0 });
  await host.run(`aws autoscaling set-instance-health --instance-id ${instanceId} --health-status Unhealthy`);
  await within(
    120_000,
    'three healthy members',
    async () =>
      (await stayingMembers(cluster)).filter(({ status }) => status?.health.verdict === 'healthy').length === 3,
  );
  await within(30_000, 'no problem', async () => (await problemsNow(cluster)).length === 0);
  expect(await cluster.localAws.instances()).toContainEqual(expect.objectContaining({ instanceId, state: 'running' }));
  await expectAllWrites(traffic);
});
