/** Repeats an attempt until a deadline, for the agent, the tasks and the commands. */

import { type Clock, systemClock } from './clock.ts';

export interface Patience {
  /** Pause between two attempts. A function gets the number of pauses so far, and the time until the deadline. */
  readonly everyMs: number | ((pauses: number, leftMs: number) => number);
  /** A function is called after each attempt. */
  readonly withinMs: number | (() => number);
  /** When the wait began, in milliseconds of `clock`. Default: now. */
  readonly sinceMs?: number;
  /** Default: this machine's monotonic clock. */
  readonly clock?: Pick<Clock, 'monotonicMs' | 'sleep'>;
  /** No attempt begins after the deadline, not even the first. Otherwise, the last attempt is the one that ends late. */
  readonly isStrict?: boolean;
  /** The millisecond of the deadline is still in time. */
  readonly isInclusive?: boolean;
}

/** For the tasks, whose deadlines are in epoch milliseconds. */
export const epochClock = { monotonicMs: systemClock.epochMs, sleep: systemClock.sleep };

/** Yields once for each attempt, pauses between two of them, and ends at the deadline. */
export async function* attempts(patience: Patience): AsyncGenerator<void> {
  const { everyMs, withinMs, clock = systemClock, sinceMs = clock.monotonicMs(), isStrict, isInclusive } = patience;
  const getLeftMs = () => (typeof withinMs === 'number' ? withinMs : withinMs()) - (clock.monotonicMs() - sinceMs);
  const isLate = (leftMs: number) => (isInclusive ? leftMs < 0 : leftMs <= 0);
  for (let pauses = 0; !isStrict || !isLate(getLeftMs()); pauses++) {
    yield;
    const leftMs = getLeftMs();
    if (!isStrict && isLate(leftMs)) return;
    await clock.sleep(typeof everyMs === 'number' ? everyMs : everyMs(pauses, leftMs));
  }
}

/** Repeats a read until its answer is final, and returns the last answer. */
export async function pollUntil<Answer>(
  patience: Omit<Patience, 'isStrict'>,
  read: () => Answer | Promise<Answer>,
  isFinal: (answer: Answer) => boolean,
): Promise<Answer> {
  let answer: Answer | undefined;
  for await (const _ of attempts(patience)) {
    answer = await read();
    if (isFinal(answer)) break;
  }
  return answer as Answer;
}

/**
 * Repeats an attempt until it returns a result instead of a reason to wait.
 * @param failure returns the error for the last reason, which is thrown at the deadline
 */
export async function poll<Result extends object | null>(
  patience: Patience,
  attempt: () => Promise<Result | string>,
  failure = (reason: string) => new Error(reason),
): Promise<Result> {
  let reason = '';
  for await (const _ of attempts(patience)) {
    const outcome = await attempt();
    if (typeof outcome !== 'string') return outcome;
    reason = outcome;
  }
  throw failure(reason);
}
