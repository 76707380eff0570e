import { setTimeout as sleep } from 'node:timers/promises';

interface Patience {
  /** Pause between two attempts. */
  readonly everyMs: number;
  readonly withinMs: number;
  /** When the wait began, in milliseconds of the monotonic clock. Default: now. */
  readonly sinceMs?: number;
}

/**
 * Repeats an attempt until it returns a result instead of a reason to wait. It makes at least one attempt.
 * @param failure returns the error for the last reason, which is thrown at the deadline
 */
export async function poll<Result extends object | null>(
  { everyMs, withinMs, sinceMs = performance.now() }: Patience,
  attempt: () => Promise<Result | string>,
  failure = (reason: string) => new Error(reason),
): Promise<Result> {
  for (; ; await sleep(everyMs)) {
    const outcome = await attempt();
    if (typeof outcome !== 'string') return outcome;
    if (performance.now() - sinceMs >= withinMs) throw failure(outcome);
  }
}
