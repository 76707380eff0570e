/**
 * A cluster without learners (2.3.8) grows from one voter again, although two voters have a quorum only if both run.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { createdCluster, type TestCluster } from '../support/cluster.ts';
import { gone, type Member, settled, updateGroup } from '../support/group.ts';

const etcd = '2.3.8';
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd });
});
afterAll(() => cluster?.close());

test('the cluster keeps its data while the capacity is 0', async () => {
  const before = (await cluster.members()) as [Member];
  await write(before[0].address, etcd, 'kept', 'over the night');
  await updateGroup(cluster, { MinSize: 0, DesiredCapacity: 0 });
  for (const { instanceId } of before) await gone(cluster, instanceId, 300_000);
  await updateGroup(cluster, { MinSize: 3, DesiredCapacity: 3 });
  for (const { address } of await settled(cluster, 3, 300_000))
    expect(await read(address, etcd, 'kept')).toBe('over the night');
});
