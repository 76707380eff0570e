/** A client overwrites one large value, with more bytes in all than the instances have memory. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { newest } from '../../etcdVersions.ts';
import { errorsOf, startGoLoad } from '../../goLoad/load.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { createdCluster, succeeds, within } from '../support/cluster.ts';
import { testRestore } from '../support/executions.ts';
import { audited } from '../support/fragmented.ts';
import { leaderFirst, replace, settled } from '../support/group.ts';
import { leaderChanges } from '../support/instanceFiles.ts';
import { limitMemory } from '../support/memoryLimit.ts';
import { archiveIn } from '../support/record.ts';

const memoryMiB = 768;
/** A defragmentation would restart the members too. */
const settings = { defragmentAbovePercent: 100 };
const load = { keys: 1, bytes: 1_000_000, rate: 4, compact: 20 };
/** The load has then written more than the memory. */
const leastLoadMs = 205_000;

// The flag for the entries to catch up has another name from 3.6 on.
test.each([latestPatch('3.5'), newest])(
  'etcd %s is not killed, a member joins, and the archive has no gap',
  async (etcd) => {
    const cluster = await createdCluster({ members: 3, etcd, tls: true, memoryMiB, settings });
    onTestFinished(cluster.close);
    const limit = limitMemory(cluster, memoryMiB);
    const archive = await archiveIn(cluster);

    const client = await startGoLoad(cluster, load);
    const leastLoad = sleep(leastLoadMs, null, { ref: false });
    onTestFinished(client.stop);
    await within(
      120_000,
      'a restart of each member',
      async () => (await audited(cluster, /etcd on .* restarted/)) >= 3,
    );
    const [, follower] = leaderFirst(await settled(cluster, 3));
    const replacedAtMs = Date.now();
    await replace(cluster, follower.instanceId);
    await settled(cluster, 3);
    const joinedAtMs = Date.now();
    await Promise.all([leastLoad, sleep(2_000)]);
    const requests = await client.stop();

    expect(requests.length * load.bytes).toBeGreaterThan(memoryMiB * 2 ** 20);
    expect(limit.killed).toEqual([]);
    expect(requests.filter(({ atMs }) => atMs > replacedAtMs && atMs < joinedAtMs)).not.toEqual([]);
    expect(Math.max(...requests.map(({ atMs }) => atMs))).toBeGreaterThan(joinedAtMs);
    const movesMs = leaderChanges(cluster);
    const outside = requests.filter(({ atMs }) => movesMs.every((movedMs) => Math.abs(movedMs - atMs) > 1_000));
    expect(errorsOf(outside)).toEqual([]);
    // The first members have restarted once with fewer entries for catching up, and the new one has begun with those.
    expect((await settled(cluster, 3)).map(({ status }) => status?.etcd.starts).sort()).toEqual([1, 2, 2]);
    expect(await archiveIn(cluster)).toBe(archive);
    await succeeds(testRestore(cluster, {}));
  },
);
