/**
 * The leader's duties move to another agent, with real etcd and TLS. The seconds are asserted in simulated time
 * (test/simulation/cases/schedules/takeoverStories.ts). `FIGURES=1` prints those of this run.
 */

import { expect, test } from '@jest/globals';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { archived, etcd, restoredKeys } from '../support/archive.ts';
import { createdCluster, eventually, statusOf, succeeds, type TestCluster } from '../support/cluster.ts';
import { testRestore } from '../support/executions.ts';
import { leaderFirst, type Member, settled } from '../support/group.ts';
import { hangAgent } from '../support/instanceFaults.ts';
import { cutFromAws } from '../support/partitions.ts';
import { archiveIn } from '../support/record.ts';
import { startTraffic, type Traffic } from '../support/traffic.ts';

const options = { members: 3, etcd, tls: true };

/** Waits until the agent of one of these members leads, archives and keeps the names. */
function dutiesRunOn(candidates: readonly Member[]): Promise<unknown> {
  return eventually(
    'another agent runs the duties',
    async () =>
      (await Promise.all(candidates.map(({ address }) => statusOf(address)))).some(
        (status) => status?.member?.isLeader && status.dns !== null && (status.archiveBehindMs ?? 1e9) < 3_000,
      ),
    60_000,
  );
}

/** Expects that the archive has not begun again, and restores every acknowledged write from it. */
async function expectWholeArchive(cluster: TestCluster, id: string, traffic: Traffic): Promise<void> {
  const { acknowledged } = await traffic.stop();
  await archived(cluster);
  const restored = await restoredKeys(cluster, { prefix: 'traffic-' });
  expect(acknowledged.length).toBeGreaterThan(0);
  expect(acknowledged.filter((key) => !restored.has(key))).toEqual([]);
  expect(await archiveIn(cluster)).toBe(id);
  await succeeds(testRestore(cluster, {}));
}

test('the duties move from an agent that hangs, and from one that does not reach S3', async () => {
  const cluster = await createdCluster(options);
  onTestFinished(cluster.close);
  await archived(cluster);
  const [id, traffic] = [await archiveIn(cluster), startTraffic({ cluster, etcd, everyMs: 200 })];
  const faults = {
    hangs: async ({ instanceId }: Member) => hangAgent(cluster.localAws, instanceId).end,
    'lacks S3': async ({ instanceId }: Member) => (await cutFromAws(cluster, instanceId, 's3')).heal,
  };
  for (const [name, cause] of Object.entries(faults)) {
    const [leader, ...followers] = leaderFirst(await settled(cluster, 3));
    const [end, beganMs] = [await cause(leader), Date.now()];
    await dutiesRunOn(followers).finally(end);
    if (process.env.FIGURES) process.stderr.write(`the agent ${name}: ${(Date.now() - beganMs) / 1_000} s\n`);
  }
  await expectWholeArchive(cluster, id, traffic);
});
