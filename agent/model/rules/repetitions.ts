/** The back-off of a remedy that a lasting fault calls for again and again: a restart, or a move of the leadership. Pure. */

export interface Repetitions {
  readonly count: number;
  /** Milliseconds since the last one. */
  readonly sinceMs: number;
}

export const longestPauseMs = 3_600_000;
/** By the number of times that the remedy was applied. Two faults in a row can be chance. */
const pausesMs = [0, 0, 60_000, 300_000, 1_200_000];

/** Returns how many still count. The fault has ended if the remedy was allowed for an hour, and not needed. */
export function countRepetitions({ count, sinceMs }: Repetitions): number {
  return sinceMs >= 2 * longestPauseMs ? 0 : count;
}

export function mayRepeat({ count, sinceMs }: Repetitions): boolean {
  return sinceMs >= (pausesMs[count] ?? longestPauseMs);
}
