import timers from 'node:timers/promises';
import { onTestFinished, vi } from 'vitest';
import { replace } from './host/builtins.ts';

/** Uses fake timers until the test ends, also for `setTimeout` of `node:timers/promises`. The time starts at 0. */
export function useTimersWithSleep(): void {
  vi.useFakeTimers({ now: 0 });
  const sleep = (ms: number, value: unknown) => new Promise((resolve) => setTimeout(resolve, ms, value));
  replace(timers, 'setTimeout', sleep);
  onTestFinished(() => void vi.useRealTimers());
}

/** Lets fake time pass, and returns the result of work that ends in this time. */
export async function resultAfter<Result>(ms: number, work: Promise<Result>): Promise<Result> {
  work.catch(() => {});
  await vi.advanceTimersByTimeAsync(ms);
  return Promise.race([work, Promise.reject(new Error(`no result after ${ms} ms`))]);
}
