/** Disk and peer latencies from etcd's histograms, and when a disk counts as slow. */
import { describe, expect, test } from '@jest/globals';
import {
  describeSlowDisk,
  isTimeout,
  listFasterVoters,
  measureLatency,
  parseLatencies,
} from '#model/reports/latency.ts';

/** Cumulative counts for the bounds 1, 2, 4, ... 8,192 ms and infinity, as in etcd's metrics. */
function page(counts: readonly number[], name = 'etcd_disk_wal_fsync_duration_seconds'): string {
  const lines = counts.map((count, index) => {
    const bound = index === counts.length - 1 ? '+Inf' : `${0.001 * 2 ** index}`;
    return `${name}_bucket{le="${bound}"} ${count}`;
  });
  return [`# TYPE ${name} histogram`, ...lines, `${name}_sum 7.5`, `${name}_count ${counts.at(-1)}`, ''].join('\n');
}

/** `fast` syncs of at most 4 ms, and `slow` ones of 512 to 1,024 ms. */
const syncs = (fast: number, slow: number) =>
  page([0, 0, ...Array.from({ length: 8 }, () => fast), ...Array.from({ length: 5 }, () => fast + slow)]);

describe('the 99th percentile', () => {
  const fsync = (before: string | null, after: string) =>
    measureLatency(before === null ? null : parseLatencies(before), parseLatencies(after)).fsyncMs;

  test('covers the syncs between two readings, not all since the start', () => {
    expect(fsync(null, syncs(100_000, 0))).toBe(4);
    expect(fsync(syncs(100_000, 0), syncs(100_000, 5))).toBe(1_024);
    expect(fsync(null, syncs(100_000, 5))).toBe(4);
  });

  test('ignores one sync in a hundred', () => {
    expect(fsync(null, syncs(99, 1))).toBe(4);
    expect(fsync(null, syncs(98, 2))).toBe(1_024);
  });

  test('is unknown without a sync, and restarts with etcd', () => {
    expect(fsync(syncs(7, 3), syncs(7, 3))).toBeNull();
    expect(fsync(null, '')).toBeNull();
    expect(fsync(syncs(1_000, 0), syncs(0, 3))).toBe(1_024);
  });

  test('counts a single sync, and is the highest bound if syncs take longer', () => {
    expect(fsync(null, page([1, 1, 1]))).toBe(1);
    expect(fsync(page([0, 0, 0]), page([0, 0, 0, 1]))).toBe(4);
  });

  test('does not depend on the order of the buckets', () =>
    expect(fsync(null, syncs(100, 0).split('\n').reverse().join('\n'))).toBe(4));

  test('counts the syncs since a page without the histogram', () => {
    expect(fsync('', page([1, 1, 1]))).toBe(1);
    expect(fsync('', page([99, 100, 100]))).toBe(1);
    expect(fsync(page([0, 0, 0]), page([0, 0, 0]))).toBeNull();
  });

  test('covers all peers', () => {
    const name = 'etcd_network_peer_round_trip_time_seconds';
    const to = (peer: string, counts: readonly number[]) => page(counts, name).replaceAll('{', `{To="${peer}",`);
    const both = `${to('a', [50, 50, 50])}${to('b', [0, 50, 50])}`;
    expect(measureLatency(null, parseLatencies(both))).toEqual({ fsyncMs: null, commitMs: null, roundTripMs: 2 });
  });

  test('also reads the histogram’s name in 2.3', () => {
    expect(fsync(null, page([1, 1, 1], 'etcd_wal_fsync_durations_seconds'))).toBe(1);
  });
});

describe('a disk', () => {
  const faster = (fsyncMs: number | null, others: readonly (number | null)[], timesOut = false) =>
    listFasterVoters({
      own: { fsyncMs, commitMs: null, roundTripMs: null },
      timesOut,
      others: new Map(others.map((ms, index) => [`${index}`, ms])),
    });

  test.each<[string, number | null, readonly (number | null)[], readonly string[]]>([
    ['takes 1,024 ms where others take 4', 1_024, [4, 8], ['0', '1']],
    ['takes 1,024 ms where one other takes 128', 1_024, [4, 128], ['0']],
    ['takes 64 ms where others take 1', 64, [1, 1], []],
    ['takes 128 ms where others take 16', 128, [16, 16], []],
    ['takes 1,024 ms as all do', 1_024, [1_024, 512], []],
    ['takes 1,024 ms if the others are unknown', 1_024, [null], []],
    ['takes 100 ms where others take 1', 100, [1, 1], []],
    ['takes 101 ms where others take 1', 101, [1, 1], ['0', '1']],
    ['takes ten times as long as one other', 160, [16, 17], ['0']],
    ['synced nothing', null, [4, 4], []],
  ])('that %s', (_, own, others, ids) => expect(faster(own, others)).toEqual(ids));

  test('is also slow if the leader’s own requests time out and other disks are fast', () => {
    expect(faster(null, [4, 512], true)).toEqual(['0']);
    expect(faster(4, [null, 128], true)).toEqual([]);
    expect(faster(null, [100, 101], true)).toEqual(['0']);
  });
});

test('a rejection is not a timeout', () => {
  expect(isTimeout(Object.assign(new Error('reworded'), { isLate: true }))).toBe(true);
  expect(isTimeout(new Error('/kv/put: 400 etcdserver: request timed out'))).toBe(true);
  expect(isTimeout(new Error('/kv/put: 400 etcdserver: mvcc: database space exceeded'))).toBe(false);
  expect(isTimeout(new Error('https://10.0.0.1:2379: certificate has expired'))).toBe(false);
});

test('the problem names the disk and the result for the leadership', () => {
  const disk = { name: 'i-1', fsyncMs: 1_024, othersMs: 4, leads: false, movedTo: 'i-2' };
  expect(describeSlowDisk(disk).text).toBe(
    'the disk of i-1 is slow: fsync takes up to 1024 ms (p99), that of other members 4 ms; the leadership was transferred to i-2. Replace the instance, or give its volume more throughput',
  );
  expect(describeSlowDisk({ ...disk, leads: true }).text).toContain('every write waits for its disk');
  expect(describeSlowDisk({ ...disk, fsyncMs: null }).text).toContain('i-1 does not answer its own requests in time');
  expect(describeSlowDisk({ ...disk, fsyncMs: 100 }).text).toContain('i-1 does not answer its own requests in time');
  expect(describeSlowDisk({ ...disk, movedTo: null }).text).toContain('other members 4 ms. Replace the instance');
});
