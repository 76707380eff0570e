/** Finds the entry of the archived log that belongs to a time, and the times for which none can be found. Pure. */

import { type ArchivedBackupKey, changesData, type LogPart, type Mark } from '../formats/archive.ts';
import { bytesIn, fieldsOf } from '../formats/protobuf.ts';
import { entryPlace, ofEntry } from '../formats/wal.ts';

/** A restore has every write acknowledged this long before its time, and none sent this long after it. */
export const exactMs = 1_000;
/** Between marks that are further apart, the times of writes are unknown. */
export const farApartMs = 3_000;

/** What consecutive parts of the log say about time. */
export interface Timeline {
  /** In the order of the log. */
  readonly marks: readonly Mark[];
  /** Indexes of the entries that change the clients' data, and of those with which a new leader began. */
  readonly writes: readonly number[];
  readonly elections: readonly number[];
}

/** @param first index of the first entry of the part */
export function buildTimeline(
  { marks, entries }: Pick<LogPart, 'marks' | 'entries'>,
  first: number,
  healthKeys: readonly string[],
): Timeline {
  const indexes = (found: LogPart['entries']) => found.map((entry) => entryPlace(entry).index);
  return {
    // A new leader begins with index and time from the record, and that time can belong to an earlier entry.
    marks: marks.filter(({ index, tookMs }) => index >= first || tookMs !== undefined),
    writes: indexes(entries.filter((entry) => changesData(entry, healthKeys))),
    elections: indexes(entries.filter(({ data }) => bytesIn(fieldsOf(data), ofEntry.data).length === 0)),
  };
}

/** The parts of two leaders can overlap. */
export function joinTimelines(timelines: readonly Timeline[]): Timeline {
  const sorted = (indexes: readonly number[]) => [...new Set(indexes)].sort((one, other) => one - other);
  return {
    marks: timelines.flatMap(({ marks }) => marks).sort((a, b) => a.index - b.index || a.atMs - b.atMs),
    writes: sorted(timelines.flatMap(({ writes }) => writes)),
    elections: sorted(timelines.flatMap(({ elections }) => elections)),
  };
}

/** Clients wrote at unknown times between these two, which can both be restored: epoch milliseconds. */
export interface UntimedStretch {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Returns the stretches between marks, of which `placeOf` refuses the times. */
export function findUntimedStretches({ marks, writes }: Timeline): readonly UntimedStretch[] {
  return marks.slice(1).flatMap((after, at) => {
    const before = marks[at] as Mark;
    const isUnknown =
      after.atMs - before.atMs > farApartMs && writes.some((index) => index > before.index && index <= after.index);
    return isUnknown ? [{ fromMs: before.atMs, toMs: after.atMs }] : [];
  });
}

/** The last entry of a restore. */
export interface End {
  readonly index: number;
  /** Epoch milliseconds of the restored state. */
  readonly atMs: number;
}

export type PlaceInLog =
  | ({ readonly kind: 'found' } & End)
  /** The archive has no write after this end, and does not tell whether there was one. */
  | ({ readonly kind: 'open' } & End)
  /** `toMs` is null if the archive has no later mark. */
  | { readonly kind: 'unknown'; readonly fromMs: number; readonly toMs: number | null };

/**
 * Returns where a restore to a time ends.
 * @param timeline from the last mark before the time to the first one after it, as far as they exist
 * @param backup complete before the time
 */
export function placeOf(toMs: number, timeline: Timeline, backup: ArchivedBackupKey): PlaceInLog {
  const at = timeline.marks.findLastIndex(({ atMs }) => atMs <= toMs);
  const [{ index = 0, atMs = 0, tookMs = 0 } = {}, after] = [timeline.marks[at], timeline.marks[at + 1]];
  // The backup can have entries up to `upTo`, and has all from before its beginning.
  const before = { index: Math.max(index, backup.upTo), atMs: Math.max(atMs, backup.beganMs) };
  const fromMs = Math.max(atMs, backup.atMs);
  const isBetween = (one: number) => one > before.index && one <= (after?.index ?? one);
  const writes = timeline.writes.filter(isBetween);
  if (toMs - Math.max(atMs - tookMs, backup.beganMs) <= exactMs) return { kind: 'found', ...before };
  if (after !== undefined) {
    if (writes.length === 0) return { kind: 'found', ...before };
    if (after.atMs - toMs <= exactMs) return { kind: 'found', index: after.index, atMs: after.atMs };
    if (after.atMs - fromMs <= farApartMs) {
      // Neither mark is near enough. No entry is committed during an election; otherwise, assume a steady rate.
      const elected = timeline.elections.findLast(isBetween);
      const done = Math.floor((writes.length * (toMs - fromMs)) / (after.atMs - fromMs));
      return { kind: 'found', ...before, index: elected ? elected - 1 : (writes[done - 1] ?? before.index) };
    }
  }
  // People write the time of a backup in whole seconds. Its log expires before it.
  if (toMs - backup.atMs < exactMs) return { kind: 'found', ...before };
  return writes.length === 0 ? { kind: 'open', ...before } : { kind: 'unknown', fromMs, toMs: after?.atMs ?? null };
}
