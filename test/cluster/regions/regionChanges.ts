/** What the tests of MultiregionMigration share. */
import { expect } from '@jest/globals';
import { startClients } from '../support/clients.ts';
import { createdCluster, succeeds, type TestCluster } from '../support/cluster.ts';
import { stopAt } from '../support/executions.ts';
import { expectPlaced } from '../support/multiregion.ts';
import { missingForTiming } from '../support/record.ts';
import { changeRegions, gatheredAtHome, spread, startRegionChange } from '../support/regionMembers.ts';
import { sampleVoters } from '../support/sampling.ts';

const settings = { memberHealthyTimeoutSeconds: 180 };

export const createWithRegions = (members: readonly [number, number], etcd: string, roundTripMs: number) =>
  createdCluster({ members, etcd, roundTripMs, settings });

/** Changes the regions while clients send 100 operations a second. */
async function underLoad(cluster: TestCluster, etcd: string, input: unknown) {
  const clients = await startClients(cluster, { etcd });
  const sampling = sampleVoters(cluster);
  const end = await succeeds(changeRegions(cluster, input));
  const { fewest, samples } = await sampling.stop();
  const { counts, failedPuts } = await clients.wereServed();
  expect(samples).toBeGreaterThan(10);
  expect(JSON.parse(end.output ?? '{}')).toMatchObject({
    done: expect.arrayContaining([expect.stringMatching('Add a member in')]),
  });
  return { counts, failedPuts, fewest };
}

/** Moves a member of a new cluster to the second region and back. No write and no voter may be lost. */
export async function spreadAndGather(etcd: string, members: number, ms: number): Promise<void> {
  await using cluster = await createWithRegions([members, 0], etcd, ms);
  const there = await underLoad(cluster, etcd, spread(members - 1, 1));
  const missing = await missingForTiming(cluster);
  expect(there.fewest).toBeGreaterThanOrEqual(members - missing);
  await expectPlaced(cluster, [members - 1, 1]);
  const back = await underLoad(cluster, etcd, gatheredAtHome(members));
  expect(back.fewest).toBeGreaterThanOrEqual(members - missing);
  await expectPlaced(cluster, [members, 0]);
  // etcd 2.x cannot transfer the leadership.
  const canTransfer = !etcd.startsWith('2.');
  for (const { counts, failedPuts } of [there, back]) {
    if (canTransfer) expect(failedPuts).toEqual([]);
    // Includes reads, which etcd rejects during a leader transfer.
    expect((counts.unknown + counts.failed) / counts.ok).toBeLessThan(canTransfer ? 0.02 : 0.1);
  }
}

export async function stopRegionChangeAt(cluster: TestCluster, input: unknown, state: string): Promise<void> {
  const { status } = await stopAt(cluster, await startRegionChange(cluster, input), state);
  expect(status).toBe('ABORTED');
}
