import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { memoryVariables } from '#model/process/memory.ts';
import { chooseTiming, longestElectionMs, timingArguments, worstRoundTripMs } from '#model/process/timing.ts';
import { type EtcdTuning, isTunedAs, tuningArguments, withTuning } from '#model/process/tuning.ts';
import { type AgentSettings, agentSettings } from '#model/record/clusterSettings.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { minors } from '#model/versions/versions.ts';
import { forAll } from '../../../forAll.ts';
import { partly } from '../../../partly.ts';

const backend = partly<Record<keyof AgentSettings, fc.Arbitrary<number>>>(
  Object.fromEntries(agentSettings.map((name) => [name, fc.nat({ max: 100 })])),
);
const timing = fc.nat({ max: 500 }).map(chooseTiming);
const tuning = fc.oneof(fc.record(backend), fc.record({ ...backend, timing }));
const versions = minors.map((minor) => latestPatch(minor));

const quota = '--quota-backend-bytes=8388608';
describe('tuning', () => {
  test.each([
    ['2.3.8', 1, []],
    ['3.2.32', 0, [quota]],
    ['3.2.32', 2, [quota, '--auto-compaction-retention=2']],
    ['3.3.0', 2, [quota, '--auto-compaction-mode=periodic', '--auto-compaction-retention=2h']],
    ['3.7.4', 0, [quota]],
  ])('of etcd %s with %i hours', (version, compactionHours, flags) => {
    expect(tuningArguments(version, partly<EtcdTuning>({ quotaMiB: 8, compactionHours }))).toEqual(flags);
  });

  test('has the flags of the timing', () => {
    const flags = tuningArguments('2.3.8', partly<EtcdTuning>({ timing: chooseTiming(80) }));
    expect(flags).toEqual(['--heartbeat-interval=150', '--election-timeout=1500']);
  });

  test('replaces earlier tuning on a command line and keeps the rest', () => {
    forAll(fc.constantFrom(...versions), tuning, tuning, (version, first, second) => {
      const before = withTuning(['--name=a', '--data-dir=/d'], version, first);
      const after = withTuning(before, version, second);
      expect(after.slice(0, 2)).toEqual(['--name=a', '--data-dir=/d']);
      expect(isTunedAs(after, version, second)).toBe(true);
      expect(new Set(after.map((flag) => flag.split('=')[0])).size).toBe(after.length);
      expect(isTunedAs(after, version, first)).toBe(
        tuningArguments(version, first).join() === tuningArguments(version, second).join(),
      );
    });
  });
});

describe('timing', () => {
  test.each([
    [0, 100, 1000],
    [25, 100, 1000],
    [60, 100, 1000],
    [61, 150, 1500],
    [62, 150, 1500],
    [80, 150, 1500],
    [140, 250, 2500],
  ])('of a round trip of %i ms', (roundTripMs, heartbeatIntervalMs, electionTimeoutMs) => {
    expect(chooseTiming(roundTripMs)).toEqual({ heartbeatIntervalMs, electionTimeoutMs });
  });

  test('is valid for etcd, and an election takes at least ten round trips', () => {
    forAll(fc.nat({ max: 2_000 }), (roundTripMs) => {
      const { heartbeatIntervalMs, electionTimeoutMs } = chooseTiming(roundTripMs);
      expect(electionTimeoutMs).toBeGreaterThanOrEqual(5 * heartbeatIntervalMs);
      expect(electionTimeoutMs).toBeGreaterThanOrEqual(10 * roundTripMs);
      expect(electionTimeoutMs).toBeLessThanOrEqual(longestElectionMs);
      expect(heartbeatIntervalMs).toBeGreaterThanOrEqual(roundTripMs);
    });
  });

  test.each([
    ['2.3.8', []],
    ['3.1.13', []],
    ['3.1.14', ['--initial-election-tick-advance=false']],
    ['3.3.27', ['--initial-election-tick-advance=false']],
    ['3.4.15', ['--initial-election-tick-advance=false', '--pre-vote=true']],
    ['3.5.36', ['--initial-election-tick-advance=false']],
  ])('has the flags that etcd %s supports', (version, flags) => {
    expect(timingArguments(version, chooseTiming(80))).toEqual([
      '--heartbeat-interval=150',
      '--election-timeout=1500',
      ...flags,
    ]);
    expect(timingArguments(version, { heartbeatIntervalMs: 100, electionTimeoutMs: 1_000 })).toEqual([]);
  });

  test('is unknown if a measurement is missing', () => {
    expect(worstRoundTripMs([3, 80, 25])).toBe(80);
    expect(worstRoundTripMs([3, null])).toBeNull();
    expect(worstRoundTripMs([null, 3])).toBeNull();
    expect(worstRoundTripMs([])).toBe(0);
  });
});

describe('a separate port for HTTP', () => {
  const tuning = { quotaMiB: 64, compactionHours: 0, flags: ['listen-client-http-urls=2382'] };
  test.each([
    ['https://10.0.0.1:2379,https://10.0.0.1:2381', ['--listen-client-http-urls=https://10.0.0.1:2382']],
    ['http://10.0.0.1:2379,https://10.0.0.1:2379', []],
  ])('with the client URLs %s is %j', (urls, expected) => {
    const args = withTuning([`--listen-client-urls=${urls}`], '3.6.17', tuning);
    expect(args.filter((one) => one.includes('http-urls'))).toEqual(expected);
    expect(isTunedAs(args, '3.6.17', tuning)).toBe(true);
    expect(isTunedAs(args, '3.6.17', { ...tuning, flags: [] })).toBe(expected.length === 0);
  });
});

describe('the variables for memory', () => {
  const gibibyte = 1024 ** 3;
  test.each([
    ['3.1.20', [], []],
    ['3.4.15', [], ['ETCD_SNAPSHOT_COUNT']],
    ['3.5.36', [], ['ETCD_SNAPSHOT_COUNT', 'GOGC', 'GOMEMLIMIT']],
    ['3.5.36', ['--snapshot-count=100'], ['GOGC', 'GOMEMLIMIT']],
    ['3.6.17', [], ['GOGC', 'GOMEMLIMIT']],
  ])('of %s with %j are %j', (version, args, names) => {
    expect(Object.keys(memoryVariables(version, args, 2_048, 8 * gibibyte))).toEqual(names);
  });

  test('leave memory for the database, but give etcd at least half', () => {
    const limit = (quotaMiB: number) => memoryVariables('3.6.17', [], quotaMiB, 8 * gibibyte).GOMEMLIMIT;
    expect([2_048, 8_192].map(limit)).toEqual(['5120MiB', '4096MiB']);
  });
});

test('a member restarts to get lease checkpoints, but never to lose them', () => {
  const without = { quotaMiB: 64, compactionHours: 24 };
  const withThem = { ...without, leaseCheckpoints: true };
  expect(isTunedAs(withTuning([], '3.6.17', without), '3.6.17', withThem)).toBe(false);
  expect(isTunedAs(withTuning([], '3.6.17', withThem), '3.6.17', without)).toBe(true);
});

test('etcd 3.7 gets the gate without which it warns, but does not restart for it', () => {
  const tuning = { quotaMiB: 64, compactionHours: 24, leaseCheckpoints: true };
  const args = withTuning([], '3.7.4', tuning);
  const earlier = args.map((argument) => argument.replace(',LeaseCheckpointPersist=true', ''));
  expect(earlier).not.toEqual(args);
  expect(isTunedAs(earlier, '3.7.4', tuning)).toBe(true);
});

test.each([
  ['2.0.13', 'http://10.0.0.1:2379'],
  ['2.1.1', 'http://10.0.0.1:2379,http://etcd.internal:2379'],
])('with a lasting name, etcd %s advertises %s, and needs no further restart', (version, urls) => {
  const tuning = { quotaMiB: 8, compactionHours: 0, advertisedName: 'etcd.internal' };
  const args = withTuning(['--advertise-client-urls=http://10.0.0.1:2379'], version, tuning);
  expect([args, isTunedAs(args, version, tuning)]).toEqual([[`--advertise-client-urls=${urls}`], true]);
});
