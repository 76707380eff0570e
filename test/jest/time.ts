/** Waits in real time. */
import { poll } from './poll.ts';

interface Patience {
  /** In milliseconds, as is the interval. */
  readonly timeout?: number;
  readonly interval?: number;
}

/** Repeats the work until it no longer throws. */
export async function waitFor<Result>(
  work: () => Result | Promise<Result>,
  { timeout = 60_000, interval = 50 }: Patience = {},
): Promise<Result> {
  const polling = { what: String(work), limitMs: timeout, intervalMs: interval };
  const { result } = await poll(async () => ({ result: await work() }), polling);
  return result;
}

/** Repeats the read until it returns a truthy value. */
export function waitUntil<Result>(
  read: () => Result,
  { timeout = 60_000, interval = 50 }: Patience = {},
): Promise<NonNullable<Exclude<Result, false>>> {
  const polling = { what: String(read), limitMs: timeout, intervalMs: interval };
  return poll(read as () => NonNullable<Exclude<Result, false>>, polling);
}
