/** How far the log of a member reaches. */

/** raft compares the term first, then the index. */
export interface LogEnd {
  readonly lastTerm: number;
  readonly lastIndex: number;
}

export interface DataEnd extends LogEnd {
  /** As `writes` in the item `archive`, with the end of this log. Absent: not counted. */
  readonly writes?: number | undefined;
}
