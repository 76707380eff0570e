/** A restore to a time has the clients' state of that second, or is refused. */

import { gunzipSync } from 'node:zlib';
import { expect, test } from '@jest/globals';
import { buildTimeline, type Timeline } from '#model/data/timeline.ts';
import {
  archivedBackupKey,
  decodeParts,
  formatBackupDataKey,
  type LogPart,
  type LogPartKey,
} from '#model/formats/archive.ts';
import { healthKeys } from '../../../../agent/clients/etcd/etcdClient.ts';
import { findRestorablePeriods } from '../../../../infra/cli/backups/periods.ts';
import { parsePartKeys } from '../../../../tasks/recovery/decide/archivedState.ts';
import { planRestore } from '../../../../tasks/recovery/decide/restorePlan.ts';
import { isAll } from '../../../inAll.ts';
import { chooseSeeds, listSeeds } from '../../../seeds.ts';
import { type Random, seeded } from '../../machinery/random.ts';
import { archivingCluster } from './archivingCluster.ts';

/** Returns a cluster whose archive has a backup. */
async function backedUp(random: Random) {
  const cluster = archivingCluster(random);
  const { world, raft, run } = cluster;
  while (world.archive === null) await run(1_000);
  const { nowMs: beginMs, bucket } = world;
  const place = { archive: world.archive?.id ?? '', from: raft.commit, upTo: raft.commit, atMs: beginMs };
  bucket.set(archivedBackupKey('orders', { ...place, beganMs: beginMs }), Buffer.from('{}'));
  bucket.set(formatBackupDataKey({ ...place, clusterToken: 'orders', member: 'b' }), Buffer.from('data'));
  const keys = () => [...bucket.keys()].sort();
  const get = async (key: string) => bucket.get(key) as Buffer;
  const timelines = new Map<string, Timeline>();
  async function read({ key, first }: LogPartKey): Promise<Timeline> {
    if (!timelines.has(key))
      timelines.set(key, buildTimeline(decodeParts(gunzipSync(await get(key)))[0] as LogPart, first, healthKeys));
    return timelines.get(key) as Timeline;
  }
  async function endOf(toMs: number) {
    const plan = await planRestore(toMs, {
      readRecord: async () => world.archive,
      listBackupKeys: async () => keys(),
      isUsable: async () => true,
      listPartsSince: async () => parsePartKeys(keys()),
      readTimeline: read,
    });
    if (plan.kind === 'noBackup' || plan.kind === 'damagedBackup') throw new Error('there is no backup');
    return plan.kind === 'restorable' ? { index: plan.state.until ?? plan.state.backup.upTo } : plan;
  }
  /** Returns `exact`, `refused`, or the writes that are missing or too many. */
  async function restored(toMs: number) {
    const end = await endOf(toMs);
    if (!('index' in end)) return 'refused';
    const wrong = world.writes.filter(({ index, atMs }) =>
      index <= end.index ? atMs > toMs + 1_000 : atMs < toMs - 1_000,
    );
    return wrong.length === 0 ? 'exact' : { toMs, end, wrong };
  }
  return { ...cluster, beginMs, endOf, restored, keys, listed: () => findRestorablePeriods(keys(), [keys()], get) };
}

const seeds = chooseSeeds(listSeeds(1, isAll ? 300 : 6), 50);

test.each(seeds)('random writes and faults, seed %i', async (seed) => {
  const random = seeded(seed);
  const cluster = await backedUp(random);
  const { world, ids, beginMs, endOf, restored } = cluster;
  const events = [
    () => Object.assign(world, { writesPerSecond: random.pick([0, 0.3, 3, 20]) }),
    () => Object.assign(world, { uploads: random.pick(['work', 'work', 'slow', 'fail']) }),
    cluster.moveLeader,
    () => cluster.restartAgent(random.pick(ids), random.between(500, 8_000)),
    () => cluster.reboot(random.pick(ids), random.between(3_000, 15_000)),
    () => cluster.hang(random.pick(ids), random.between(3_000, 15_000)),
  ];
  world.writesPerSecond = 3;
  while (world.nowMs < beginMs + 120_000) {
    random.pick([...events.slice(0, 3), ...events])();
    await cluster.run(random.between(100, 8_000));
  }
  const endMs = world.nowMs;
  if (random.chance(0.7)) world.uploads = 'work';
  await cluster.run(40_000);
  const parts = parsePartKeys(cluster.keys());
  if (random.chance(0.3) && parts.length > 0) world.bucket.delete(random.pick(parts).key);

  for (let left = 50; left > 0; left--) {
    const toMs = Math.round(random.between(beginMs, endMs));
    expect(['exact', 'refused']).toContain(await restored(toMs));
    const end = await endOf(toMs);
    if ('index' in end) continue;
    for (const named of [end.earlierMs, end.laterMs ?? end.earlierMs]) expect(await restored(named)).toBe('exact');
    expect((end.laterMs ?? Infinity) - end.earlierMs).toBeGreaterThan(3_000);
  }
  for (const { fromMs, toMs } of (await cluster.listed()).periods)
    for (let atMs = fromMs; atMs <= toMs; atMs += 1_000) expect(await restored(atMs)).toBe('exact');
});

test.each(['moves', 'is lost', 'hangs'])('no time is refused if the leader %s while uploads fail', async (fault) => {
  const { world, run, restored, beginMs, listed, ...cluster } = await backedUp(seeded(1));
  world.uploads = 'fail';
  for (const writesPerSecond of [20, 0, 20]) {
    world.writesPerSecond = writesPerSecond;
    await run(15_000);
  }
  if (fault === 'moves') cluster.moveLeader();
  else cluster[fault === 'hangs' ? 'hang' : 'reboot']('a', 20_000);
  await run(10_000);
  const endMs = world.nowMs;
  world.uploads = 'work';
  await run(30_000);
  for (let toMs = beginMs; toMs < endMs; toMs += 200) expect(await restored(toMs)).toBe('exact');
  expect(await listed()).toMatchObject({ periods: [{ fromMs: beginMs }], untimed: 0 });
});

test('followers that lag note the times of the leader', async () => {
  const { world, run, restored, beginMs, hang, moveLeader, restartAgent } = await backedUp(seeded(1));
  world.uploads = 'fail';
  for (const id of ['b', 'c']) {
    hang(id, 9_000);
    await run(3_000);
    world.writesPerSecond = 20;
    await run(7_000);
    world.writesPerSecond = 0;
    await run(10_000);
  }
  moveLeader();
  restartAgent('a', 1_000);
  world.uploads = 'work';
  await run(20_000);
  for (let toMs = beginMs; toMs < beginMs + 40_000; toMs += 500) expect(await restored(toMs)).toBe('exact');
});

test('a time after the end of the archive is restored only if no client has written since', async () => {
  const { world, run, restored } = await backedUp(seeded(1));
  await run(120_000);
  expect(await restored(world.nowMs - 20_000)).toBe('exact');
  Object.assign(world, { uploads: 'fail', writesPerSecond: 3 });
  await run(60_000);
  expect(await restored(world.nowMs - 20_000)).toBe('refused');
});

test('an idle agent makes one request a second', async () => {
  const { world, run } = await backedUp(seeded(1));
  world.writesPerSecond = 20;
  await run(10_000);
  world.writesPerSecond = 0;
  await run(10_000);
  world.requests = 0;
  await run(60_000);
  expect(world.requests).toBeLessThanOrEqual(3 * 60);
});
