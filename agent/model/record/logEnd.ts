/** How far the log of a member reaches. */
import type { EntryPlace } from '#storage/wal/records.ts';

/** raft compares the term first, then the index. */
export interface LogEnd {
  readonly lastTerm: number;
  readonly lastIndex: number;
}

export interface DataEnd extends LogEnd {
  /** As `writes` in the item `archive`, with the end of this log. Absent: not counted. */
  readonly writes?: number | undefined;
}

/**
 * Returns whether data lacks a committed entry. A leader that was cut off has entries of its own term in its place.
 * @param end null: the data is from before the cluster's log began
 */
export function lacksEntry(end: LogEnd | null, { term, index }: EntryPlace): boolean {
  return end === null || index > end.lastIndex || term > end.lastTerm;
}
