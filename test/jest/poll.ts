/** The loop of all waits in tests. It also works outside jest, and in a simulation. */
import { availableParallelism, loadavg } from 'node:os';

/** Taken before a test can replace them. */
const realSetTimeout = setTimeout;
const realNow = Date.now;

export interface Polling {
  /** What is awaited, for the error. */
  readonly what: string;
  /** On an idle machine. With more runnable processes than cores, time counts for less. */
  readonly limitMs: number;
  readonly intervalMs: number;
  /** Default: every error means "not yet", unless it is a mistake in the code. */
  readonly isFatal?: (error: unknown) => boolean;
}

/**
 * Repeats `ask` until it returns a truthy value, and returns that.
 * @throws Error with the time that has really passed, and the last answer
 */
export async function poll<Answer>(
  ask: () => Answer | null | false | undefined | Promise<Answer | null | false | undefined>,
  { what, limitMs, intervalMs, isFatal = isProgrammingError }: Polling,
): Promise<Answer> {
  const startedAtMs = realNow();
  let countedMs = 0;
  let last: unknown;
  while (countedMs <= limitMs) {
    const askedAtMs = realNow();
    try {
      const answer = await ask();
      if (answer) return answer;
      last = answer;
    } catch (error) {
      if (isFatal(error)) throw error;
      last = error;
    }
    await new Promise((resolve) => realSetTimeout(resolve, intervalMs));
    countedMs += (realNow() - askedAtMs) / Math.max(1, (loadavg()[0] ?? 0) / availableParallelism());
  }
  const seconds = ((realNow() - startedAtMs) / 1_000).toFixed(1);
  throw new Error(`${what}: not after ${seconds} s; last seen: ${last}`, { cause: last });
}

/**
 * Compares names, since a simulation has its own classes. `fetch` reports a failed connection as a TypeError with a
 * cause. A SyntaxError comes from the JSON of a file or an answer that is not complete yet.
 */
function isProgrammingError(error: unknown): boolean {
  const { name, cause } = Object(error) as Partial<Error>;
  return name === 'ReferenceError' || name === 'RangeError' || (name === 'TypeError' && cause === undefined);
}
