/**
 * How far the newest restorable state reaches. The archive's lag follows from that: it is the age of the oldest
 * acknowledged write that this state lacks. A coverage stays true, so an old one only overstates the lag. Pure.
 */

import { changesData } from '#storage/wal/entries.ts';
import type { LogRecord } from '#storage/wal/records.ts';
import { type ArchiveRecord, parseArchiveTime } from '../formats/archive.ts';
import type { Coverage } from '../record/presence.ts';
import type { LastBackup } from './backups.ts';
import type { MarkBook, Sample } from './markBook.ts';

/** An acknowledged write may wait this long for the archive. */
export const currentForMs = 5_000;

export function isCurrent(coverage: Coverage | null, nowMs: number): boolean {
  return coverage !== null && nowMs - coverage.untilMs < currentForMs;
}

/**
 * Returns the archive's lag in milliseconds; null if it is unknown.
 * @param commit the last index that the leader has reported
 */
export function measureLagMs({ index, untilMs, next }: Coverage, commit: number, nowMs: number): number | null {
  const ageMs = Math.max(0, nowMs - untilMs);
  if (next !== 'nothing') return ageMs;
  if (ageMs < currentForMs) return 0;
  return commit > index ? ageMs : null;
}

/** Returns what the parts of an archive cover, provided that it has a backup. */
export function getCoverageOfParts(archive: Pick<ArchiveRecord, 'clusterId' | 'last' | 'at' | 'quietUntil'>): Coverage {
  const { clusterId, last, at, quietUntil = at } = archive;
  return { clusterId, index: last.index, untilMs: Date.parse(quietUntil), next: 'unread' };
}

/** Returns what the items `archive` and `backup` prove. The parts of an archive without a backup restore nothing. */
export function getRecordedCoverage(archive: ArchiveRecord, backup: LastBackup | undefined): Coverage {
  const { id, clusterId, gapSince } = archive;
  const lackingSince = (untilMs: number): Coverage => ({ clusterId, index: 0, untilMs, next: 'write' });
  const beforeGap = gapSince === undefined ? null : lackingSince(Date.parse(gapSince));
  if (backup?.clusterId !== clusterId) return beforeGap ?? lackingSince(parseArchiveTime(id));
  const ofBackup: Coverage = { clusterId, index: backup.raftIndex, untilMs: Date.parse(backup.at), next: 'unread' };
  return selectFurther(backup.archive === id ? getCoverageOfParts(archive) : beforeGap, ofBackup);
}

/** Returns the coverage that reaches further. One of another cluster is replaced. */
export function selectFurther(known: Coverage | null, found: Coverage): Coverage {
  if (known?.clusterId !== found.clusterId) return found;
  if (known.untilMs !== found.untilMs) return known.untilMs > found.untilMs ? known : found;
  return known.next === 'write' || known.index > found.index ? known : found;
}

export interface FollowingLog {
  /** The committed entries right after the coverage's index, as far as they were read. */
  readonly entries: readonly LogRecord[];
  /** What the leader reported before they were read. */
  readonly progress: Pick<Sample, 'commit' | 'atMs'>;
  readonly markBook: Pick<MarkBook, 'after'>;
  readonly healthKeys: readonly string[];
}

/** Extends a coverage up to the next write of a client. A restore needs no health check, election or compaction. */
export function extendCoverage(coverage: Coverage, log: FollowingLog): Coverage {
  if (coverage.next === 'write') return coverage;
  const { entries, progress, markBook, healthKeys } = log;
  const firstWrite = entries.findIndex((entry) => changesData(entry, healthKeys));
  const hasWrite = firstWrite >= 0;
  const index = coverage.index + (hasWrite ? firstWrite : entries.length);
  // A smaller commit index proves nothing: this member no longer leads, or the disks were set back.
  if (index === progress.commit) return { ...coverage, index, untilMs: progress.atMs, next: 'nothing' };
  const lastMark = markBook.after({ index: coverage.index, atMs: coverage.untilMs }, index).at(-1);
  const untilMs = Math.max(coverage.untilMs, lastMark?.atMs ?? 0);
  return { ...coverage, index, untilMs, next: hasWrite ? 'write' : 'unread' };
}
