import { fail } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, jest, test } from '@jest/globals';
import type { Observation } from '../../../../../agent/duties/runtime/view/observe.ts';
import { shareObservations } from '../../../../../agent/duties/runtime/view/shareObservations.ts';
import { systemClock } from '../../../../../agent/host/clock.ts';
import { resultAfter, useTimersWithSleep } from '../../../../fakes/time.ts';

beforeEach(useTimersWithSleep);

/** The date of the machine may jump, so it must not be used. */
const clock = { ...systemClock, epochMs: () => fail('not monotonic') };

const seenOf = (pid: number | null) => ({ pid }) as Observation;

describe('an observation', () => {
  test('is shared by concurrent callers', async () => {
    let looks = 0;
    const shared = shareObservations(
      async () => seenOf(++looks),
      () => 1,
      clock,
    );
    expect(await Promise.all([shared.fresh(), shared.fresh(), shared.within(10)])).toEqual([1, 1, 1].map(seenOf));
    expect(looks).toBe(1);
  });

  test('of a process that has ended is never returned for the current one', async () => {
    let pid: number | null = 1;
    const shared = shareObservations(
      async () => {
        const before = pid;
        if (before === 2) await sleep(50);
        return seenOf(before);
      },
      () => pid,
      clock,
    );
    expect(await shared.within(1_000)).toEqual(seenOf(1));
    pid = null;
    expect(await shared.within(0)).toEqual(seenOf(null));
    pid = 2;
    expect(await resultAfter(50, shared.within(0))).toEqual(seenOf(2));
  });

  test('that takes long leaves the last one to callers that cannot wait', async () => {
    let looks = 0;
    const shared = shareObservations(
      async () => {
        if (++looks > 1) await sleep(5_000, undefined, { ref: false });
        return seenOf(1);
      },
      () => 1,
      clock,
    );
    await shared.fresh();
    jest.advanceTimersByTime(1_100);
    expect(await resultAfter(0, shared.within(0))).toEqual(seenOf(1));
    expect(looks).toBe(2);
  });

  test.each([
    ['duties', 'fresh', 500],
    ['the status', 'within', 1_000],
  ] as const)('serves %s (%s) for %i ms', async (_, how, ms) => {
    const observe = jest.fn(async () => seenOf(1));
    const shared = shareObservations(observe, () => 1, clock);
    const counts: number[] = [];
    for (const waitMs of [7_000, ms, 1]) {
      jest.advanceTimersByTime(waitMs);
      await shared[how](10);
      counts.push(observe.mock.calls.length);
    }
    expect(counts).toEqual([1, 1, 2]);
  });

  test('that fails rejects its callers, and the next call observes again', async () => {
    let looks = 0;
    const shared = shareObservations(
      async () => {
        if (++looks === 1) throw new Error('etcd is gone');
        return seenOf(1);
      },
      () => 1,
      clock,
    );
    await expect(shared.fresh()).rejects.toThrow('etcd is gone');
    jest.advanceTimersByTime(600);
    expect(await shared.fresh()).toEqual(seenOf(1));
  });
});
