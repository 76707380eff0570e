import { AsyncLocalStorage } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';

/**
 * Calls `during` instead of each pause of the work. Timers that other tests have left running stay real.
 * @param alsoGlobal includes the global `setTimeout`, which real connections need for their timeouts
 */
export async function withPauses<Result>(
  work: () => Promise<Result>,
  during: (ms: number, count: number) => unknown = () => {},
  alsoGlobal = false,
): Promise<[result: Result, pausesMs: number[]]> {
  const [inside, pauses] = [new AsyncLocalStorage<true>(), [] as number[]];
  const [realSleep, realTimer] = [timers.setTimeout, setTimeout];
  function pause(end: () => void, ms = 0) {
    during(ms, pauses.push(ms));
    return setImmediate(end);
  }
  const sleep = (ms: number) => new Promise<void>((end) => pause(end, ms));
  Object.assign(timers, { setTimeout: (...given: [number]) => (inside.getStore() ? sleep : realSleep)(...given) });
  const timer = (...given: [() => void, number]) => (inside.getStore() ? pause : realTimer)(...given);
  if (alsoGlobal) Object.assign(globalThis, { setTimeout: timer });
  syncBuiltinESMExports();
  try {
    return [await inside.run(true, work), pauses];
  } finally {
    [timers.setTimeout, globalThis.setTimeout] = [realSleep, realTimer];
    syncBuiltinESMExports();
    inside.disable();
  }
}
