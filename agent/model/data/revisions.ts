/** Decides how far the history is compacted. etcd stores no times, so the agents note revisions. Pure. */
import { compactsHistory } from '../process/tuning.ts';
import type { ClusterSettings } from '../record/clusterSettings.ts';
import type { DatabaseSize } from '../reports/metrics.ts';
import type { SizeMark } from './growth.ts';

export interface RevisionMark {
  /** Epoch milliseconds by AWS's clock, taken after the revision was read. */
  readonly atMs: number;
  readonly revision: number;
}

/**
 * Item `revisions`: etcd's revision and the size of its data over time, recorded by the leader's agent. The next
 * leader's agent then also knows how far the history may be compacted.
 */
export interface RevisionsRecord {
  readonly cluster: string;
  readonly item: 'revisions';
  /** Marks of another cluster, for example after a restore, are ignored. */
  readonly clusterId: string;
  readonly marks: readonly RevisionMark[];
  /** Oldest first. */
  readonly sizes?: readonly SizeMark[];
}

/** What an early compaction needs of the settings. */
export interface HistorySettings {
  /** Whether the agents may compact. */
  readonly compacts: boolean;
  /** `minimumHistoryMinutes` in milliseconds. */
  readonly keptMs: number;
}

export function pickHistorySettings(settings: ClusterSettings): HistorySettings {
  return { compacts: compactsHistory(settings), keptMs: settings.minimumHistoryMinutes * 60_000 };
}

/** Returns the time between two marks. A compaction keeps up to this much more history than it has to. */
export const getMarkIntervalMs = (keptMs: number) => Math.min(keptMs / 10, 300_000);

/** Returns the newest revision that etcd had at this time or before; null if there is none. */
export function findRevisionAt(marks: readonly RevisionMark[], timeMs: number): number | null {
  const old = marks.filter(({ atMs }) => atMs <= timeMs);
  return old.length === 0 ? null : Math.max(...old.map(({ revision }) => revision));
}

/**
 * Returns the marks with a new one. Of the marks that are older than the kept history, only the newest stays. Marks
 * with a higher revision than the new one are dropped: the volumes were set back, and etcd uses these revisions again.
 */
export function addRevisionMark(
  marks: readonly RevisionMark[],
  mark: RevisionMark,
  keptMs: number,
): readonly RevisionMark[] {
  if (marks.at(-1)?.revision === mark.revision) return marks;
  const earlier = marks.filter(({ revision }) => revision < mark.revision);
  const floor = findRevisionAt(earlier, mark.atMs - keptMs) ?? 0;
  return [...earlier.filter(({ revision }) => revision >= floor), mark];
}

/**
 * Returns a member's own marks with those of another agent. Such a mark counts only if the member had reached its
 * revision at the next own mark. Otherwise it can be from before the volumes were set back.
 */
export function mergeRevisionMarks(
  own: readonly RevisionMark[],
  others: readonly RevisionMark[],
  keptMs: number,
): readonly RevisionMark[] {
  const isReached = ({ atMs, revision }: RevisionMark): boolean =>
    revision <= (own.find((mark) => mark.atMs >= atMs)?.revision ?? Number.NEGATIVE_INFINITY);
  return [...others.filter(isReached), ...own]
    .toSorted((one, other) => one.atMs - other.atMs)
    .reduce<readonly RevisionMark[]>((marks, mark) => addRevisionMark(marks, mark, keptMs), []);
}

export interface Usage {
  /** Bytes of the database without its free pages, which etcd fills before the file grows. */
  readonly usedBytes: number;
  readonly quotaBytes: number;
  /** The lowest `usedBytes` since this agent last compacted; null: it has not. */
  readonly leastBytes: number | null;
}

/** Share of the quota from which the history is compacted early. If writes fill it in ten minutes, three are left. */
const compactFrom = 0.7;
/** Share of the quota from which all history that may go is compacted. The alarm about the quota starts there too. */
const urgentFrom = 0.8;

/**
 * Returns whether the history has to be compacted before its time. Each compaction reads the whole database, so one that
 * freed little is repeated only after a quarter of the remaining space is used.
 */
export function needsCompaction({ usedBytes, quotaBytes, leastBytes }: Usage): boolean {
  const againBytes = leastBytes === null ? 0 : leastBytes + (quotaBytes - leastBytes) / 4;
  return usedBytes >= Math.max(compactFrom * quotaBytes, againBytes);
}

/** Returns whether an open snapshot of this size has to end, because it makes a nearly full file grow. */
export function isSnapshotUrgent(snapshotBytes: number, { bytes, quotaBytes }: DatabaseSize): boolean {
  return bytes >= compactFrom * quotaBytes && bytes - snapshotBytes > Math.max(quotaBytes - snapshotBytes, 0) / 20;
}

export interface History {
  /** The revision of the last compaction; null: unknown. */
  readonly oldest: number | null;
  readonly newest: number;
  /** The newest revision that is old enough to be compacted; null: none is known. */
  readonly floor: number | null;
}

/** Returns the revision that frees the older half of the history, or near the quota all that may go; null: none. */
export function chooseEarlyCompaction(
  { usedBytes, quotaBytes }: Usage,
  { oldest, newest, floor }: History,
): number | null {
  if (floor === null || floor > newest || floor <= (oldest ?? 0)) return null;
  if (oldest === null || usedBytes >= urgentFrom * quotaBytes) return floor;
  return Math.min(floor, Math.ceil((oldest + newest) / 2));
}
