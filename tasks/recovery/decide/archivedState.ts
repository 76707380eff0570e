/** Finds the backup and the parts of the log that restore a state from the archive. Pure. */
import { type ArchivedBackupKey, type LogPartKey, parseBackupKey, parsePartKey } from '#model/formats/archive.ts';

export interface ArchivedState {
  readonly backup: ArchivedBackupKey;
  /** In order, without a gap. The last one contains the time, or is the newest. */
  readonly parts: readonly LogPartKey[];
  /** Epoch milliseconds. All writes that were acknowledged a second before can be restored. */
  readonly atMs: number;
  /** Whether the next part is missing, although there are later ones. */
  readonly endsAtGap: boolean;
}

/**
 * Returns the newest backup that was complete at a time; null if there is none.
 * @param keys of objects in the bucket
 * @param toMs epoch milliseconds; null: now
 */
export function findNewestBackup(keys: readonly string[], toMs: number | null): ArchivedBackupKey | null {
  return parseBackupKeys(keys).findLast(({ atMs }) => toMs === null || atMs <= toMs) ?? null;
}

/**
 * Returns a backup with the parts of the log that continue it, up to the part that reaches a time or up to a gap.
 * @param log parts in the order of their keys
 * @param toMs as `findNewestBackup`
 */
export function followLog(backup: ArchivedBackupKey, log: readonly LogPartKey[], toMs: number | null): ArchivedState {
  const parts: LogPartKey[] = [];
  let nextIndex = backup.from + 1;
  let reachedMs = backup.beganMs;
  let endsAtGap = false;
  for (const part of log) {
    // A new leader repeats what its predecessor has stored in the last minute.
    if (part.archive !== backup.archive || part.last < nextIndex) continue;
    if (toMs !== null && reachedMs >= toMs) break;
    endsAtGap = part.first > nextIndex;
    if (endsAtGap) continue;
    parts.push(part);
    nextIndex = part.last + 1;
    reachedMs = Math.max(reachedMs, part.atMs);
  }
  return { backup, parts, atMs: toMs === null ? reachedMs : Math.min(reachedMs, toMs), endsAtGap };
}

/** Returns the raft index of the last entry of an archived state. */
export function getLastArchivedIndex({ backup, parts }: Pick<ArchivedState, 'backup' | 'parts'>): number {
  return parts.at(-1)?.last ?? backup.from;
}

export function parsePartKeys(keys: readonly string[]): readonly LogPartKey[] {
  return keys.flatMap((key) => parsePartKey(key) ?? []);
}

/** Returns the backups of the archive, the oldest first. */
export function parseBackupKeys(keys: readonly string[]): readonly ArchivedBackupKey[] {
  return keys.flatMap((key) => parseBackupKey(key) ?? []).sort((one, other) => one.atMs - other.atMs);
}
