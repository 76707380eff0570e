import { expect, test } from '@jest/globals';
import { createDiskWatch } from '../../../../agent/duties/health/diskWatch.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { contextWith } from '../context.ts';

/** Duration of the fsyncs since the last round by member, in ms; 0: there were none; absent: it does not answer. */
type Disks = Record<string, number>;

/** Runs a round of `a` every 5 s. `l` is a learner. */
async function watched(
  rounds: readonly Disks[],
  { isLeader = true, error = '', lists = true, serverVersion = '3.5.36' as string | null } = {},
) {
  const synced: [string, number][] = [];
  let [nowMs, disks] = [0, {} as Disks];
  const upTo = (name: string, bound: number) =>
    synced.filter(([id, ms]) => id === name && ms > 0 && ms <= bound).length;
  const listed = [...'abcl'].map((id) => ({ id, name: id, peerUrls: [`http://${id}:2380`], isLearner: id === 'l' }));
  const readAndWrite =
    error === '' ? ({ ok: true } as const) : ({ ok: false, error, isTimeout: error.startsWith('no answer') } as const);
  const observation = { status: { serverVersion, readAndWrite }, member: { id: 'a', isLeader } };
  /** In an idle cluster, only the health check causes fsyncs. */
  async function observe() {
    await Promise.resolve();
    synced.push(...Object.entries(disks));
    return observation;
  }
  const watch = createDiskWatch(
    contextWith({ identity: { address: 'a' }, observe, clock: { monotonicMs: () => nowMs } }),
    {
      async latencies(name) {
        const fsync = new Map([4, 100, 1_024, Number.POSITIVE_INFINITY].map((bound) => [bound, upTo(name, bound)]));
        return name in disks ? { fsync, commit: new Map(), roundTrip: new Map() } : null;
      },
      members: async () => (lists ? listed : Promise.reject(new Error('no answer'))),
    },
  );
  let last = '';
  for (disks of rounds) {
    nowMs += 5_000;
    const { slowForMs, fast } = await watch.round();
    last = [slowForMs, ...fast.map(({ member, fsyncMs }) => `${member.id}: ${fsyncMs}`)].join(', ');
  }
  return { last, latency: watch.latency() };
}

const [fast, slow] = [
  { a: 4, b: 4, l: 4 },
  { a: 700, b: 4, l: 4 },
];
const error = 'no answer within 1500 ms';
test.each<[string, Disks[], string, object?]>([
  ['a disk is slow since the round before, compared with the voters that answer', [fast, slow, slow], '10000, b: 4'],
  ['the first round has nothing to compare', [slow], '0'],
  ['100 ms are not slow', [fast, { ...slow, a: 100 }], '0'],
  ['a fast round resets the time', [fast, slow, fast, slow], '5000, b: 4'],
  ['a round in which all disks are slow resets the time', [fast, slow, { a: 700, b: 700 }, slow], '5000, b: 4'],
  ['a pause of all disks is not held against this one afterwards', [fast, slow, { a: 700, b: 700 }, fast], '0'],
  ['a round without an fsync changes nothing', [fast, slow, { ...slow, a: 0 }], '5000, b: 4'],
  ['a round without metrics changes nothing', [fast, slow, { b: 4 }], '5000, b: 4'],
  ['a voter without a new fsync counts with its earlier ones', [fast, slow, { ...slow, b: 0 }], '10000, b: 4'],
  ['a voter counts with its fsyncs since the last round', [{ a: 4, b: 700 }, slow, slow], '5000, b: 4'],
  ['after a fast round, a voter counts since its start again', [{ a: 4, b: 700 }, slow, fast, slow], '0'],
  ['no disk is faster if the members cannot be listed', [fast, slow], '0', { lists: false }],
  ['no disk is faster if the release is unknown', [fast, slow], '0', { serverVersion: null }],
  ['a timeout of the leader counts as a slow disk', [fast, fast], '5000, b: 4', { error }],
  ['a timeout of a follower does not count', [fast, fast], '0', { error, isLeader: false }],
  ['a rejected request does not count', [fast, fast], '0', { error: 'permission denied' }],
])('%s', async (_, rounds, expected, how = {}) => expect((await watched(rounds, how)).last).toBe(expected));

test.each([
  [[], undefined],
  [[fast], undefined],
  [[fast, slow, ...Array(11).fill(fast)], 1_024],
  [[fast, slow, ...Array(12).fill(fast)], 4],
])('the latency needs two rounds, and is that of the last minute (%#)', async (rounds, fsyncMs) => {
  expect((await watched(rounds)).latency).toEqual(fsyncMs ? { fsyncMs, commitMs: null, roundTripMs: null } : null);
});

test.each([
  [200, 4],
  [503, null],
])('the agent reads the metrics of etcd only with the status 200: %i', async (status, fsyncMs) => {
  let count = 0;
  const bucket = (bound: string) => `etcd_disk_wal_fsync_duration_seconds_bucket{le="${bound}"} ${count}`;
  const address = await startEtcdStub(1, (path) => {
    if (status !== 200 || path !== '/metrics') throw new Error('no', { cause: status });
    return ['0.004', '+Inf'].map(bucket).join('\n');
  });
  const watch = createDiskWatch(contextWith({ identity: { address }, observe: async () => ({}) }));
  for (count of [1, 2]) await watch.round();
  expect(watch.latency()).toEqual(fsyncMs && { fsyncMs, commitMs: null, roundTripMs: null });
});
