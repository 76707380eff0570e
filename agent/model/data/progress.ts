/** Detects that a member's disk was reset to an older state: committed entries can never be missing from its log. */

/** Progress that a member's etcd reports. */
export interface RaftProgress {
  /** Lower-case hex. */
  readonly memberId: string;
  readonly clusterId: string;
  /** Term of the last applied entry. */
  readonly term: number;
  /** Index of the last entry that it knows to be committed. */
  readonly commit: number;
}

/** End of the write-ahead log on a disk. */
export interface LogOnDisk {
  readonly memberId: string;
  readonly clusterId: string;
  /** From the newest hard state. */
  readonly term: number;
  readonly lastIndex: number;
  /** Term of the last entry. */
  readonly lastTerm: number;
}

/**
 * Returns what is missing from the log; null if nothing is proven: there is no note, it belongs to another cluster, or
 * the log contains the entry. A lower last index alone is legal, since a new leader replaces uncommitted entries. The
 * note of another member proves an old disk, since it is deleted before a new member starts.
 */
export function describeMissingEntries(log: LogOnDisk, noted: RaftProgress | null): string | null {
  if (noted === null || noted.clusterId !== log.clusterId) return null;
  if (noted.memberId !== log.memberId)
    return `it holds the data of member ${log.memberId}, but this instance has been member ${noted.memberId} since`;
  // etcd writes the hard state after the entries, so it can be lost alone. Then the member has forgotten its vote.
  const term = Math.min(log.term, log.lastTerm);
  if (log.lastIndex >= noted.commit && term >= noted.term) return null;
  return `its WAL ends with entry ${log.lastIndex} in term ${term}, but the member had committed entry ${noted.commit} in term ${noted.term}`;
}

/**
 * Returns the note to write; null if the current one is up to date. The values never decrease: after a restart, etcd
 * reports a lower commit index until a leader sends the current one.
 */
export function updateProgressNote(noted: RaftProgress | null, reported: RaftProgress): RaftProgress | null {
  if (noted === null || noted.memberId !== reported.memberId || noted.clusterId !== reported.clusterId) return reported;
  if (reported.commit <= noted.commit && reported.term <= noted.term) return null;
  return { ...reported, term: Math.max(reported.term, noted.term), commit: Math.max(reported.commit, noted.commit) };
}
