/** Finds etcd's revision of an hour ago. etcd stores no times, so the leader's agent records revisions. Pure. */

export interface RevisionMark {
  /** Epoch milliseconds by AWS's clock, taken after the revision was read. */
  readonly atMs: number;
  readonly revision: number;
}

/**
 * Item `revisions`: etcd's revision every few minutes, recorded by the leader's agent. The next leader's agent then
 * also knows how far the history may be compacted.
 */
export interface RevisionsRecord {
  readonly cluster: string;
  readonly item: 'revisions';
  /** Marks of another cluster, for example after a restore, are ignored. */
  readonly clusterId: string;
  readonly marks: readonly RevisionMark[];
}

export const betweenMarksMs = 300_000;
/** History that a compaction because of the quota keeps. */
export const keptHistoryMs = 3_600_000;

/** Returns the newest revision that is at least an hour old; null if there is none. */
export function revisionAnHourAgo(marks: readonly RevisionMark[], nowMs: number): number | null {
  const old = marks.filter(({ atMs }) => atMs <= nowMs - keptHistoryMs);
  return old.length === 0 ? null : Math.max(...old.map(({ revision }) => revision));
}

/**
 * Returns the marks with a new one; null if the last one is recent. Keeps only the newest of those older than an hour.
 */
export function marked(marks: readonly RevisionMark[], mark: RevisionMark): readonly RevisionMark[] | null {
  if (marks.some(({ atMs }) => Math.abs(mark.atMs - atMs) < betweenMarksMs)) return null;
  const hourAgo = revisionAnHourAgo(marks, mark.atMs);
  const kept = marks.filter(({ atMs, revision }) => atMs > mark.atMs - keptHistoryMs || revision === hourAgo);
  return [...kept, mark];
}
