/** Calculates the free space that a member needs on its data volume. Pure; sizes in bytes. */

export const mebibyte = 1024 ** 2;
/** Size of a file of etcd's log, which is preallocated (etcd: wal.SegmentSizeBytes). */
const logFile = 64 * mebibyte;

/**
 * Returns the space for a join: two log files, and twice the database. etcd writes the leader's snapshot beside the
 * existing one, and the database grows during the transfer. Afterwards a log file must still fit, or the learner is not
 * promoted.
 * @param database size at a healthy member
 */
export function spaceToJoin(database: number): number {
  return 2 * logFile + database + Math.max(database, logFile);
}

/** Returns the space for normal operation: the next log file, and the leader's snapshot if this member falls behind. */
export function spaceToRun(database: number): number {
  return logFile + database;
}

/**
 * Returns the minimum size of a data volume: a full database, the leader's snapshot, a copy that was set aside, and the
 * log. etcd keeps five log files (max-wals) and writes two.
 */
export function leastVolume(quota: number): number {
  return 3 * quota + 8 * logFile;
}

/** Rounds up, so that a message does not change with small changes of the size. */
export function inMebibytes(bytes: number): string {
  const step = bytes < 1024 * mebibyte ? 16 : 256;
  return `${Math.ceil(bytes / mebibyte / step) * step} MiB`;
}
