/**
 * Random faults on a real cluster, while operators start, stop and resume executions. The history of the clients must
 * be linearizable, members and group must agree, and the audit trail must be complete. Seeds choose the operations:
 * `SEEDS=4` runs one, `SEEDS=7-40` many. The timing differs between runs. `npm run simulate` does the same without real
 * processes.
 */

import { afterEach, describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { chooseSeeds } from '../../seeds.ts';
import { unaudited } from '../support/afterScenario.ts';
import { createdCluster, type TestCluster } from '../support/cluster.ts';
import { groupOf, settled } from '../support/group.ts';
import { watchMembers } from '../support/memberLists.ts';
import { auditTrail } from '../support/record.ts';
import { startRegisters } from '../support/registers.ts';
import { concluded } from './randomExecutions.ts';
import { operationsOf } from './randomOperations.ts';

const etcd = latestPatch('3.5');
const seeds = chooseSeeds([1], 1);
const settleMs = 150_000;

let cluster: TestCluster;

afterEach(() => cluster?.close());

describe('a cluster', () => {
  test.each(seeds)('stays consistent through random operations, seed %i', async (seed) => {
    cluster = await createdCluster({ members: 3, etcd });
    const watch = await watchMembers(cluster, etcd);
    const registers = startRegisters({ cluster, etcd, everyMs: 20 });

    const random = operationsOf(cluster, seed);
    for (let index = 0; index < 12; index++) await random.run(index);
    await random.end();
    const story = [...random.done, ...(await concluded(cluster))].join('; ');

    const { desired: size = 0, suspended } = await groupOf(cluster);
    expect({ story, suspended }).toEqual({ story, suspended: [] });
    const withStory = (error: Error) => {
      throw new Error(`${error.message}; after ${story}`);
    };
    const members = await settled(cluster, size, settleMs).catch(withStory);
    const { counts } = await registers.stop(members).catch(withStory);
    await watch.stop();
    expect({ story, crowded: watch.record.crowded }).toEqual({ story, crowded: [] });
    expect(counts.ok).toBeGreaterThan(0);
    const trail = await auditTrail(cluster);
    const unknown = trail.filter(({ what }) => what.startsWith('outcome unknown'));
    expect({ story, missing: unaudited(watch.record, trail).slice(unknown.length) }).toEqual({ story, missing: [] });
  });
});
