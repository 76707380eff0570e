/**
 * Marks the backups of a member whose data was found to differ from that of the majority. A mark is an object in the
 * bucket, so that it outlives the table and is copied with the backups. Its key says all that a restore needs. Pure.
 */
import type { ArchivedBackupKey } from './archive.ts';

export interface Doubt {
  /** Instance id, as in the description of a backup. */
  readonly member: string;
  /** Epoch milliseconds: when the member last agreed with the majority; 0 if that is unknown. */
  readonly sinceMs: number;
  /** Epoch milliseconds. Backups that begin later are not doubtful: the member makes none until it has new data. */
  readonly untilMs: number;
}

export function formatDoubtKey(clusterToken: string, { member, sinceMs, untilMs }: Doubt): string {
  return `base/${clusterToken}/doubts/${Math.floor(sinceMs)}-${Math.ceil(untilMs)}-${member}.doubt`;
}

/** Returns what the key of a mark says; null for a key of another kind of object. */
export function parseDoubtKey(key: string): Doubt | null {
  const [, since, until, member] = /^base\/[^/]+\/doubts\/(\d+)-(\d+)-([^/]+)\.doubt$/.exec(key) ?? [];
  return member === undefined ? null : { member, sinceMs: Number(since), untilMs: Number(until) };
}

/** Returns whether a backup was being made at any time of a doubt. It is doubtful if the doubt's member made it. */
export function isDuringDoubt(backup: Pick<ArchivedBackupKey, 'beganMs' | 'atMs'>, doubt: Doubt): boolean {
  return backup.atMs >= doubt.sinceMs && backup.beganMs <= doubt.untilMs;
}
