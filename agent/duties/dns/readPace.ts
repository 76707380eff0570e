/**
 * Decides when a zone is read again although the facts are the same. New facts never wait for this. Route 53 allows an
 * account 10 requests per second, with bursts of 50 (its guide: Throttling of API requests).
 */
import type { Clock } from '../../host/clock.ts';

/** Around a change, when another agent may write the names from an outdated view. */
export const lookAgainMs = 10_000;
/** Otherwise a read only finds manual changes. */
const idleLookAgainMs = 45_000;
/** Longer than another agent repeats a write that fails. */
const idleAfterMs = 120_000;
/** After so long without a round, another agent may have led. */
const longestRoundMs = 10_000;

export interface ReadPace {
  /** To be called in each round. Returns the time between two reads. */
  intervalMs(facts: string): number;
  /** The zone was wrong or unreadable, or has to change soon. */
  noteTrouble(): void;
}

export function createReadPace(clock: Pick<Clock, 'monotonicMs'>): ReadPace {
  let last: { readonly facts: string; readonly atMs: number } | null = null;
  let calmSinceMs = 0;
  return {
    intervalMs(facts) {
      const atMs = clock.monotonicMs();
      if (last?.facts !== facts || atMs - last.atMs > longestRoundMs) calmSinceMs = atMs;
      last = { facts, atMs };
      return atMs - calmSinceMs < idleAfterMs ? lookAgainMs : idleLookAgainMs;
    },
    noteTrouble() {
      last = null;
    },
  };
}
