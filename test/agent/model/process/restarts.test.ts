import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { type EtcdExit, keepsFailing, listFailedRuns, planNextStart, stableRunMs } from '#model/process/restarts.ts';
import { forAll } from '../../../forAll.ts';

/** Exits after consecutive runs of these lengths, in milliseconds. */
function runs(...lengths: number[]): EtcdExit[] {
  let at = 1_000_000;
  return lengths.map((length) => {
    const startedAtMs = at;
    at += length;
    return { startedAtMs, exitedAtMs: at };
  });
}
const short = fc.nat({ max: stableRunMs - 1 });

describe('the next start', () => {
  test('comes at once, then with back-off up to 30 s', () => {
    const delays = [0, 1, 2, 3, 4, 5, 9, 10, 50].map(
      (count) => planNextStart(runs(...Array<number>(count).fill(10))).delayMs,
    );
    expect(delays).toEqual([0, 0, 250, 500, 1000, 2000, 30_000, 30_000, 30_000]);
  });

  test('never comes earlier after one more short run', () => {
    forAll(fc.array(short, { maxLength: 40 }), short, (lengths, last) => {
      const before = planNextStart(runs(...lengths));
      const after = planNextStart(runs(...lengths, last));
      expect(after.delayMs).toBeGreaterThanOrEqual(before.delayMs);
      expect(after.delayMs).toBeLessThanOrEqual(30_000);
      expect(after.crashLooping || !before.crashLooping).toBe(true);
    });
  });

  test('comes at once after a long run', () => {
    forAll(fc.array(fc.nat({ max: 2 * stableRunMs })), (lengths) => {
      expect(planNextStart(runs(...lengths, stableRunMs))).toEqual({ delayMs: 0, crashLooping: false });
    });
  });

  test('is called a crash loop from five short runs on', () => {
    const looping = (count: number) => planNextStart(runs(...Array<number>(count).fill(10))).crashLooping;
    expect(looping(4)).toBe(false);
    expect(looping(5)).toBe(true);
  });
});

describe('failures', () => {
  const failing = (...lengths: number[]) => runs(...lengths).map((exit) => ({ ...exit, failed: true }));
  const hourMs = 3_600_000;
  test.each([
    ['are counted in a row', failing(100, 100, 100), 3],
    ['do not include one that was killed', [...failing(100, 100), ...runs(100)], 0],
    ['include short runs of any order', failing(100, 200, 59_000), 3],
    ['begin again with a run of a minute that is longer than all before', failing(100, 100, 60_000, 100), 2],
    ['include those of a large database, which etcd reads for a minute first', failing(65_000, 61_000, 70_000), 3],
    ['include a run as long as all before', failing(40_000, 40_000, 80_000), 3],
    ['begin again with a run that is a millisecond longer', failing(40_000, 40_000, 80_001), 1],
    ['include those at each compaction', failing(hourMs, 100, hourMs - 100, hourMs, hourMs + 50), 5],
  ])('%s', (_, exits, count) => expect(listFailedRuns(exits)).toHaveLength(count));

  test('are reported from five in a row on, until etcd has run for twice as long', () => {
    const exits = failing(...Array<number>(5).fill(hourMs));
    const sinceMs = (ms: number) => keepsFailing(exits, (exits.at(-1)?.exitedAtMs ?? 0) + ms);
    expect([sinceMs(0), sinceMs(2 * hourMs), sinceMs(2 * hourMs + 1)]).toEqual([true, true, false]);
    expect(keepsFailing(exits.slice(1), exits.at(-1)?.exitedAtMs ?? 0)).toBe(false);
  });
});
