/**
 * The gaps of the archive. It begins again when the leader's log lacks the next entry, and the times from then until the
 * next backup cannot be restored. Pure.
 */
import { type ArchivedBackupKey, type ArchiveGap, type ArchiveRecord, parseArchiveTime } from '../formats/archive.ts';
import type { Problem } from '../reports/problems.ts';

type GapFields = Pick<ArchiveRecord, 'id' | 'gapSince' | 'gaps'>;

/** How long `status` shows a gap. */
const shownMs = 86_400_000;
/** The item `archive` is written every two seconds, and DynamoDB charges for each KiB of it. */
const mostRecorded = 6;
/** So many gaps within this time have a lasting cause. */
export const repeatedGaps = { count: 2, withinMs: 900_000 } as const;
/** Before a leader that archives nothing begins yet another archive, which costs a full backup. */
const pauseMs = { first: 60_000, longest: 300_000 } as const;

/** Returns the gaps within a time before now, the oldest first. An item from before 1.1 has only the last one. */
export function listGaps(archive: GapFields | null, nowMs: number, withinMs = shownMs): readonly ArchiveGap[] {
  if (archive === null) return [];
  const { id, gapSince, gaps = gapSince === undefined ? [] : [{ next: id, since: gapSince }] } = archive;
  return gaps.filter(({ next }) => nowMs - parseArchiveTime(next) < withinMs);
}

export function addGap(ending: GapFields, gap: ArchiveGap, nowMs: number): readonly ArchiveGap[] {
  return [...listGaps(ending, nowMs), gap].slice(-mostRecorded);
}

export function countRecentGaps(archive: GapFields | null, nowMs: number): number {
  return listGaps(archive, nowMs, repeatedGaps.withinMs).length;
}

/**
 * Returns until when a leader does not begin another archive, in epoch milliseconds. It waits only if its own archives
 * repeatedly end without a part. Another leader, and one whose log is readable, begin at once.
 */
export function findPauseEndMs(
  archive: GapFields & Pick<ArchiveRecord, 'bytes'>,
  member: string,
  nowMs: number,
): number {
  const isOwn = (id: string) => id.endsWith(`-${member}`);
  const own = listGaps(archive, nowMs, 2 * repeatedGaps.withinMs).filter(({ next }) => isOwn(next)).length;
  if (archive.bytes > 0 || !isOwn(archive.id) || own < repeatedGaps.count) return 0;
  return parseArchiveTime(archive.id) + Math.min(pauseMs.first * 2 ** (own - repeatedGaps.count), pauseMs.longest);
}

export function listGapProblems(archive: GapFields | null, nowMs: number): readonly Problem[] {
  const count = countRecentGaps(archive, nowMs);
  if (count < repeatedGaps.count) return [];
  const amount = `${count === mostRecorded ? 'at least ' : ''}${count} times in ${repeatedGaps.withinMs / 60_000} minutes`;
  const text = `the archive has restarted ${amount}, because the leader's WAL lacked entries. Each time leaves a gap that cannot be restored`;
  return [{ text, heading: 'archive-has-gaps' }];
}

export interface UnrestorablePeriod {
  /** ISO 8601. The two ends can be restored. `until` is null while the period lasts. */
  readonly since: string;
  readonly until: string | null;
}

/**
 * Returns the times that the gaps leave out. Each ends when a backup of the next archive, or of a later one, is complete.
 * @param backups the oldest first
 */
export function listUnrestorablePeriods(
  gaps: readonly ArchiveGap[],
  backups: readonly ArchivedBackupKey[],
): readonly UnrestorablePeriod[] {
  const periods: UnrestorablePeriod[] = [];
  for (const { since, next } of gaps) {
    const backup = backups.find(({ archive }) => parseArchiveTime(archive) >= parseArchiveTime(next));
    const until = backup === undefined ? null : new Date(backup.atMs).toISOString();
    const last = periods.at(-1);
    if (last !== undefined && (last.until === null || last.until >= since)) periods.splice(-1, 1, { ...last, until });
    else periods.push({ since, until });
  }
  return periods;
}
