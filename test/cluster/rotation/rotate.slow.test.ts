/** RotateInstances under load, with real agents and real etcd. */
import { afterEach, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { isAll } from '../../inAll.ts';
import { startClients, underRotation } from '../support/clients.ts';
import { createdCluster, succeeds, type TestCluster } from '../support/cluster.ts';
import { runRotation } from '../support/executions.ts';
import { groupOf, stayingMembers } from '../support/group.ts';
import { sampleVoters } from '../support/sampling.ts';

let cluster: TestCluster;
afterEach(() => cluster.close());

const clusters: [number, string][] = [
  [1, latestPatch('3.5')],
  [3, '2.3.8'],
  [5, latestPatch('3.5')],
  [3, '3.3.27'],
];

test.each(isAll ? clusters : clusters.slice(0, 1))('replaces all %i instances with etcd %s', async (size, version) => {
  cluster = await createdCluster({ members: size, etcd: version });
  const before = await groupOf(cluster);
  const clusterId = (await cluster.members())[0]?.status?.member?.clusterId;
  const sampling = sampleVoters(cluster);
  const clients = await startClients(cluster, underRotation(version));
  await succeeds(runRotation(cluster, { reason: 'new image' }));
  const { fewest } = await sampling.stop();
  await clients.wereServed();
  expect(fewest).toBeGreaterThanOrEqual(size);
  const after = await groupOf(cluster);
  expect(after).toMatchObject({ desired: size, suspended: [] });
  for (const id of before.instances) expect(after.instances).not.toContain(id);
  const members = await stayingMembers(cluster);
  expect(new Set(members.map(({ status }) => status?.member?.clusterId))).toEqual(new Set([clusterId]));
  for (const { status } of members) expect(status?.etcd.version).toBe(version);
});
