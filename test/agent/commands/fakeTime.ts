/** Runs commands without waiting: a sleep returns at once and advances the monotonic clock. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';

/** The monotonic clock when a command begins. */
export const startMs = 1_000_000;
/** More readings of the clock mean an endless loop. */
const mostReadings = 5_000;

/** Returns the fields of the result, or `fault` and `message` of the error, with the elapsed time as `ms`. */
export async function inFakeTime(command: () => Promise<unknown>): Promise<object> {
  // Work that other tests have left running keeps the real clock.
  const inside = new AsyncLocalStorage<true>();
  const [sleep, now] = [timers.setTimeout, performance.now];
  let [ms, readings] = [0, 0];
  const fakeSleep = async (delayMs: number) => {
    ms += delayMs;
  };
  Object.assign(timers, {
    setTimeout: (...given: [number]) => (inside.getStore() ? fakeSleep(...given) : sleep(...given)),
  });
  performance.now = () => {
    if (!inside.getStore()) return now.call(performance);
    if (++readings > mostReadings) throw new Error('the command does not end');
    return startMs + ms;
  };
  syncBuiltinESMExports();
  try {
    return { ...((await inside.run(true, command)) as object), ms };
  } catch (error) {
    const { name, message } = error as Error;
    return { fault: name, message: message.replace(/ \(runbook: \S+\)$/, ''), ms };
  } finally {
    Object.assign(timers, { setTimeout: sleep });
    Reflect.deleteProperty(performance, 'now');
    syncBuiltinESMExports();
    inside.disable();
  }
}

/** Milliseconds since the command began. */
export const elapsedMs = () => performance.now() - startMs;
