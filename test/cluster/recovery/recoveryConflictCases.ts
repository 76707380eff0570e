/** Recoveries that are refused, or begun while a member joins. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { historyOf } from '../../../infra/cli/executions/follow.ts';
import { readFolder } from '../../../infra/local/rehearse/kv.ts';
import { archived, countAt, etcd, writeAll } from '../support/archive.ts';
import { createdCluster, eventually, succeeds, type TestCluster } from '../support/cluster.ts';
import { recover, startRecovery } from '../support/executions.ts';
import { settled, updateGroup } from '../support/group.ts';
import { holdLambdaOf } from '../support/lambdas.ts';
import { putItem } from '../support/record.ts';
import { type RecordedState, recordWrites } from './recordedWrites.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd, tls: true });
  await writeAll(cluster, 'deleted', 50);
  await archived(cluster);
});
afterAll(() => cluster?.close());

test('of two operators who restore at once, one is refused', async () => {
  const [{ address = '' } = {}] = await cluster.members();
  const [restored] = (await recordWrites(address, etcd, 'both', 2)) as readonly [RecordedState];
  const to = { revision: restored.revision };
  await archived(cluster);
  const ends = await Promise.all([0, 1].map(() => recover(cluster, { to, confirm: 'etcd' })));
  expect(ends.map(({ status }) => status).sort()).toEqual(['FAILED', 'SUCCEEDED']);
  const refused = ends.find(({ status }) => status === 'FAILED');
  expect(refused?.cause).toMatch(/holds? the (operation )?lock|has held the operation lock|another recovery has ended/);
  const [member] = await settled(cluster, 3, 300_000);
  expect(await readFolder(member?.address ?? '', etcd, 'both')).toEqual(restored.keys);
  expect(await countAt(cluster, 'deleted')).toEqual([50, 50, 50]);
});

test('a recovery is refused while a member does not answer, since it may have newer writes', async () => {
  const to = await archived(cluster);
  const [{ instanceId = '' } = {}] = await cluster.members();
  const agent = cluster.localAws.services.ec2.machine(instanceId)?.agentPid() ?? 0;
  process.kill(agent, 'SIGSTOP');
  const { cause } = await recover(cluster, { to, confirm: 'etcd' }).finally(() => process.kill(agent, 'SIGCONT'));
  expect(cause).toContain(`${instanceId} may hold newer data, and its agent does not answer`);
});

test('a recovery is refused if EC2 does not answer, or if the archive does not have the time', async () => {
  const { disturbances } = cluster.localAws.services;
  const caller = /RecoverCluster|Recovery/;
  const silent = disturbances.add({ service: 'ec2', operation: 'DescribeInstances', kind: 'error', caller });
  const { cause } = await recover(cluster, { to: '2026-01-01T00:00Z', confirm: 'etcd' }).finally(silent.remove);
  expect(cause).toContain('the instances cannot be listed, so members may still run');
  expect(silent.applied).toBeGreaterThan(0);
  const at = async (to: string) => (await recover(cluster, { to, confirm: 'etcd' })).cause;
  expect(await at('2026-01-01T00:00Z')).toContain('the archive has no state from 2026-01-01T00:00:00.000Z or before');
  expect(await at('2100-01-01T00:00Z')).toContain('is in the future');
});

test('a member that joins while a recovery has begun is not terminated before its data is stored', async () => {
  await writeAll(cluster, 'joined', 10);
  const to = await archived(cluster);
  const held = holdLambdaOf(cluster.localAws, 'terminateMembers');
  const execution = await startRecovery(cluster, { to, confirm: 'etcd' });
  await eventually('all data is stored', async () => held.reached, 120_000);
  const known = new Set((await cluster.members()).map(({ instanceId }) => instanceId));
  await updateGroup(cluster, { MaxSize: 4, DesiredCapacity: 4 });
  const joined = await eventually('a fourth instance', async () =>
    (await cluster.members()).find(({ instanceId, status }) => !known.has(instanceId) && status !== null),
  );
  // As if it had joined before the others stopped.
  await putItem(cluster, {
    cluster: 'etcd',
    item: `started#${joined.instanceId}`,
    claim: 'a',
    zone: '',
    claimedAt: '',
  });
  held.release();
  await succeeds(cluster.ended(execution));
  const begun = (await historyOf(cluster.states, execution)).filter(
    ({ stateEnteredEventDetails }) => stateEnteredEventDetails?.name === 'Begin the recovery',
  );
  expect(begun).toHaveLength(2);
  expect((await cluster.members()).map(({ instanceId }) => instanceId)).not.toContain(joined.instanceId);
  await updateGroup(cluster, { MaxSize: 3, DesiredCapacity: 3 });
  await settled(cluster, 3, 300_000);
});
