/** Finds the backups and parts of the log that have expired. Pure. */
import { type ArchivedBackupKey, parsePartKey } from '#model/formats/archive.ts';
import { parseDoubtKey } from '#model/formats/doubts.ts';
import { findNewestBackup, parseBackupKeys } from './archivedState.ts';
import { findDoubtfulBackups } from './backupChoice.ts';

export interface Retention {
  /** Days of which every second can be restored. */
  readonly restoreDays: number;
  /** Days of which one backup a day can be restored. */
  readonly backupDays: number;
}

export const dayMs = 86_400_000;

/**
 * Returns the newest backup before the earliest second that can be restored; null if no backup is old enough, so that
 * nothing has expired.
 * @param keys of all backups
 */
export function findFirstNeededBackup(
  keys: readonly string[],
  nowMs: number,
  { restoreDays }: Retention,
): ArchivedBackupKey | null {
  return findNewestBackup(keys, nowMs - restoreDays * dayMs);
}

/**
 * Returns the expired backups before the first needed one. The first backup of each day is kept for longer. If that is
 * doubtful, the day's first sound one is kept too.
 */
export function listExpiredBackups(
  keys: readonly string[],
  first: ArchivedBackupKey,
  nowMs: number,
  { backupDays }: Retention,
): readonly ArchivedBackupKey[] {
  const doubtful = findDoubtfulBackups(keys);
  const days = new Set<number>();
  const daysWithSoundBackup = new Set<number>();
  return parseBackupKeys(keys).filter(({ key, atMs }) => {
    if (atMs >= first.atMs) return false;
    const day = Math.floor(atMs / dayMs);
    const isFirst = doubtful.has(key) ? !days.has(day) : !daysWithSoundBackup.has(day);
    const isKept = isFirst && atMs >= nowMs - backupDays * dayMs;
    days.add(day);
    if (!doubtful.has(key)) daysWithSoundBackup.add(day);
    return !isKept;
  });
}

/** Returns the keys of the marks of doubt that are older than all backups. */
export function listExpiredDoubts(keys: readonly string[]): readonly string[] {
  const backups = parseBackupKeys(keys);
  return keys.filter((key) => {
    const doubt = parseDoubtKey(key);
    return doubt !== null && backups.every(({ beganMs }) => beganMs > doubt.untilMs);
  });
}

/**
 * Returns when a member's data was copied, from the key of the copy: epoch milliseconds; NaN for another kind of key.
 */
export function parseCopyTime(key: string): number {
  const [, date, hours, minutes, seconds] = /\/(\d{4}-\d\d-\d\d)T(\d\d)(\d\d)(\d\d)Z-[^/]+$/.exec(key) ?? [];
  return Date.parse(`${date}T${hours}:${minutes}:${seconds}Z`);
}

/** Returns whether a part of the log ends before the first needed backup. */
export function isPartExpired(key: string, first: ArchivedBackupKey): boolean {
  const part = parsePartKey(key);
  if (part === null) return false;
  return part.archive === first.archive ? part.last <= first.from : part.atMs < first.atMs;
}
