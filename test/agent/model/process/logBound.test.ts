import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { leastVolume } from '#model/data/volumeSpace.ts';
import { buildLogVariables, findCatchUpEntries, type LogBound } from '#model/process/logBound.ts';
import {
  calmHours,
  followLoad,
  type LogFileName,
  measureLog,
  noLogLoad,
  summarizeLoad,
} from '#model/process/logLoad.ts';

const [mebibyte, gibibyte, fileBytes, hourMs] = [1024 ** 2, 1024 ** 3, 64_000_000, 3_600_000];
const usual: LogBound = {
  memoryBytes: 2 * gibibyte,
  volumeBytes: 20 * gibibyte,
  quotaMiB: 512,
  largeEntryBytes: null,
  hasLargeV2Store: false,
};
const large = { ...usual, largeEntryBytes: 1_000_000 };

/** A member whose agent sees each new file. etcd keeps the five newest ones. */
function createMember(memoryBytes: number, flags: readonly string[] = []) {
  const files: LogFileName[] = [{ sequence: 0, index: 0 }];
  let load = noLogLoad;
  let nowMs = 0;
  function look(snapshotBytes = 1_000) {
    load = followLoad(load, { files: files.slice(-5), snapshotBytes }, memoryBytes, nowMs);
  }
  function fillUnseen(entryBytes: number) {
    const index = (files.at(-1)?.index ?? 0) + Math.ceil(fileBytes / entryBytes);
    files.push({ sequence: files.length, index });
  }
  function counts() {
    const variables = buildLogVariables('3.6.17', [], flags, { ...usual, memoryBytes, ...summarizeLoad(load) });
    return { snapshot: Number(variables.ETCD_SNAPSHOT_COUNT), catchUp: findCatchUpEntries([], variables) };
  }
  return {
    look,
    fillUnseen,
    counts,
    fill(entryBytes: number, count = 1) {
      for (let left = count; left > 0; left--) {
        fillUnseen(entryBytes);
        look();
      }
    },
    wait(hours: number) {
      nowMs += hours * hourMs;
      look();
    },
    /** Returns the bytes of the last entries. */
    measureLast(entries: number) {
      const from = (files.at(-1)?.index ?? 0) - entries;
      return files.slice(1).reduce((sum, { index }, at) => {
        const first = files[at]?.index ?? 0;
        return sum + (fileBytes * Math.max(0, index - Math.max(first, from))) / (index - first);
      }, 0);
    },
    measure: (snapshotIndex: number) => measureLog(load, snapshotIndex, 5_000),
  };
}

test('with the counts of each moment, the log takes at most a quarter of the memory, and few restarts', () => {
  const phases = fc.array(fc.tuple(fc.double({ min: 0, max: 1, noNaN: true }), fc.integer({ min: 1, max: 40 })));
  const requestBytes = fc.constantFrom(65_536, 1.5 * mebibyte, 10 * mebibyte);
  const property = fc.property(fc.constantFrom(1, 2, 4, 8, 32), requestBytes, phases, (gibibytes, most, loads) => {
    const member = createMember(gibibytes * gibibyte, [`max-request-bytes=${most}`]);
    const catchUps = new Set<number>();
    for (const [share, count] of loads)
      for (let left = count; left > 0; left--) {
        member.fill(100 * (most / 100) ** share);
        const { snapshot, catchUp } = member.counts();
        catchUps.add(catchUp);
        expect(member.measureLast(snapshot + catchUp)).toBeLessThanOrEqual((gibibytes * gibibyte) / 4);
      }
    expect(catchUps.size).toBeLessThanOrEqual(6);
  });
  fc.assert(property);
});

test('each start fits into the memory and the least volume, even if all requests are the largest ones', () => {
  const sizes = fc.tuple(fc.integer({ min: 1, max: 256 }), fc.integer({ min: 64, max: 8_192 }));
  const property = fc.property(
    sizes,
    fc.integer({ min: 65_536, max: 10 * mebibyte }),
    ([gibibytes, quotaMiB], most) => {
      const volumeBytes = leastVolume(quotaMiB * mebibyte);
      const bound = { ...usual, memoryBytes: gibibytes * gibibyte, quotaMiB, volumeBytes };
      const bytes =
        most * Number(buildLogVariables('3.7.4', [], [`max-request-bytes=${most}`], bound).ETCD_SNAPSHOT_COUNT);
      expect(bytes).toBeGreaterThan(0);
      expect(bytes).toBeLessThanOrEqual(bound.memoryBytes / 4);
      expect(bytes + 3 * fileBytes).toBeLessThanOrEqual(volumeBytes - 3 * quotaMiB * mebibyte);
    },
  );
  fc.assert(property);
});

test("small writes, and a burst that fits, keep etcd's own catch-up entries", () => {
  const member = createMember(8 * gibibyte);
  const before = member.counts();
  member.fill(10_000, 30);
  member.fill(1_000_000, 5);
  member.fill(1_000, 30);
  expect(member.counts()).toEqual({ ...before, catchUp: 5_000 });
});

test('one load after small writes causes one restart, and a daily job no further one', () => {
  const member = createMember(2 * gibibyte);
  const seen = new Set<number>();
  for (let day = 0; day < 3; day++) {
    for (const entryBytes of [1_000, 50_000, 1_000_000, 1_000_000, 1_000_000, 1_000_000, 1_000]) {
      member.fill(entryBytes);
      seen.add(member.counts().catchUp);
    }
    member.wait(24);
    expect(member.counts().catchUp).toBeLessThan(5_000);
  }
  expect(seen.size).toBe(2);
  member.wait(calmHours - 24);
  expect(member.counts().catchUp).toBe(5_000);
});

test('an agent that has missed the load judges by the files that are left', () => {
  const member = createMember(32 * gibibyte);
  member.fill(1_000, 3);
  for (let left = 50; left > 0; left--) member.fillUnseen(1_000_000);
  member.look();
  expect(member.counts().catchUp).toBeLessThan(5_000);
});

test('a large v2 store is not written more often than without the bound', () => {
  const member = createMember(2 * gibibyte);
  member.look(20 * mebibyte);
  expect(member.counts().snapshot).toBe(10_000);
  member.wait(calmHours);
  expect(member.counts().snapshot).toBeLessThan(1_000);
});

test('the size of the log includes files that etcd has deleted, while it keeps their entries', () => {
  const member = createMember(2 * gibibyte);
  member.fill(1_000_000, 10);
  expect(member.measure(8 * 64)).toEqual({ toLoadBytes: 2 * fileBytes, keptBytes: 10 * fileBytes });
});

test.each([
  ['2.3.8', []],
  ['3.4.15', ['ETCD_SNAPSHOT_COUNT']],
  ['3.5.13', ['ETCD_SNAPSHOT_COUNT']],
  ['3.5.36', ['ETCD_SNAPSHOT_COUNT', 'ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES']],
  ['3.7.4', ['ETCD_SNAPSHOT_COUNT', 'ETCD_SNAPSHOT_CATCHUP_ENTRIES']],
])('etcd %s gets only variables that it knows', (version, names) => {
  expect(Object.keys(buildLogVariables(version, [], [], large))).toEqual(names);
});

test("a hop's count wins over the operator's, and the operator's over the bound", () => {
  const own = ['snapshot-count=777'];
  const catchUp = ['--experimental-snapshot-catchup-entries=9'];
  for (const bound of [large, null]) {
    expect(buildLogVariables('3.5.36', catchUp, own, bound)).toEqual({ ETCD_SNAPSHOT_COUNT: '777' });
    expect(buildLogVariables('3.5.36', [...catchUp, '--snapshot-count=100'], own, bound)).toEqual({});
  }
  expect(findCatchUpEntries(catchUp)).toBe(9);
});
