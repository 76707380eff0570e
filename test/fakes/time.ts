import timers from 'node:timers/promises';
import { jest } from '@jest/globals';
import { onTestFinished } from '../jest/lifecycle.ts';
import { replace } from './builtins.ts';

/** Uses fake timers until the test ends, also for `setTimeout` of `node:timers/promises`. The time starts at 0. */
export function useTimersWithSleep(): void {
  jest.useFakeTimers({ now: 0 });
  const sleep = (ms: number, value: unknown) => new Promise((resolve) => setTimeout(resolve, ms, value));
  replace(timers, 'setTimeout', sleep);
  onTestFinished(() => void jest.useRealTimers());
}

/** Lets fake time pass, and returns the result of work that ends in this time. */
export async function resultAfter<Result>(ms: number, work: Promise<Result>): Promise<Result> {
  work.catch(() => {});
  await jest.advanceTimersByTimeAsync(ms);
  return Promise.race([work, Promise.reject(new Error(`no result after ${ms} ms`))]);
}
