import { expect, test } from 'vitest';
import { knownBad, ladderSnapshotCount, noWayBack } from '#etcd/hops.ts';
import { dataApiOf, needsV2Flag, servesTls, servesV2Api } from '#etcd/minors.ts';
import { canShorten, sameTiming, timingArguments } from '#etcd/timing.ts';

test.each([
  ['3.3.27', [false, true, true]],
  ['3.4.45', [true, false, true]],
  ['3.5.36', [true, false, true]],
  ['3.6.17', [false, false, false]],
])('whether %s needs a flag for the v2 API, and serves that API without and with it', (version, expected) =>
  expect([needsV2Flag(version), servesV2Api(version), servesV2Api(version, true)]).toEqual(expected),
);

test('3.0 serves the v2 API until the cluster version is 3.0', () =>
  expect(['2.3.0', '3.0.0', null].map((cluster) => dataApiOf('3.0.17', cluster))).toEqual(['v2', 'v3', 'v3']));

test('TLS works from 2.0.5 on, and a shorter election timeout from 3.5.0 on', () => {
  expect(['2.0.4', '2.0.5'].map(servesTls)).toEqual([false, true]);
  expect(['3.4.45', '3.5.0'].map(canShorten)).toEqual([false, true]);
});

test('3.0 cannot be rolled back to 2.3, but to an older patch', () => {
  const isClosed = (older: string) => noWayBack('3.0.17', older) !== null;
  expect(['2.3.8', '3.0.16', '3.1.0'].map(isClosed)).toEqual([true, false, false]);
});

test.each([
  { heartbeatIntervalMs: 100, electionTimeoutMs: 2_000 },
  { heartbeatIntervalMs: 150, electionTimeoutMs: 1_000 },
])('a timing with one changed value is not the default: %j', (timing) => {
  expect(sameTiming(timing)).toBe(false);
  expect(timingArguments('3.5.36', timing)).toContain(`--election-timeout=${timing.electionTimeoutMs}`);
});

test('releases before 2.0.3 and 3.5.3 are known to be bad', () =>
  expect(['2.0.2', '2.0.3', '3.5.2', '3.5.3'].filter(knownBad)).toEqual(['2.0.2', '3.5.2']));

test('an upgrade takes fewer raft snapshots from 16 MiB and from 128 MiB of data on', () =>
  expect([15, 16, 127, 128].map((mib) => ladderSnapshotCount(mib * 1024 ** 2))).toEqual([100, 1_000, 1_000, 5_000]));
