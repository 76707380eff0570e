/**
 * What the archived log says about time: its marks, and the writes between them. `planRestore` in
 * tasks/recovery/decide/restorePlan.ts chooses the entry of a time with it. Pure.
 */

import { Entry } from '#storage/protobuf/messages.ts';
import { bytesIn, fieldsOf } from '#storage/protobuf/wire.ts';
import { changesData } from '#storage/wal/entries.ts';
import { parseEntryPlace } from '#storage/wal/records.ts';
import type { LogPart, Mark } from '../formats/archive.ts';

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

/**
 * Returns the timeline of one part.
 * @param first index of the first entry of the part
 */
export function buildTimeline(
  { marks, entries }: Pick<LogPart, 'marks' | 'entries'>,
  first: number,
  healthKeys: readonly string[],
): Timeline {
  const listIndexes = (some: LogPart['entries']) => some.map((entry) => parseEntryPlace(entry).index);
  return {
    // A new leader begins with index and time from the record, and that time can belong to an earlier entry.
    marks: marks.filter(({ index, tookMs }) => index >= first || tookMs !== undefined),
    writes: listIndexes(entries.filter((entry) => changesData(entry, healthKeys))),
    elections: listIndexes(entries.filter(({ data }) => bytesIn(fieldsOf(data), Entry.data).length === 0)),
  };
}

/** Joins the timelines of several parts, in any order. The parts of two leaders can overlap. */
export function joinTimelines(timelines: readonly Timeline[]): Timeline {
  const sortDistinct = (indexes: readonly number[]) => [...new Set(indexes)].sort((one, other) => one - other);
  return {
    marks: timelines.flatMap(({ marks }) => marks).sort((a, b) => a.index - b.index || a.atMs - b.atMs),
    writes: sortDistinct(timelines.flatMap(({ writes }) => writes)),
    elections: sortDistinct(timelines.flatMap(({ elections }) => elections)),
  };
}

/** Clients wrote at unknown times between these two, which can both be restored: epoch milliseconds. */
export interface UntimedStretch {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Returns the stretches between marks, of which `planRestore` refuses the times. */
export function findUntimedStretches({ marks, writes }: Timeline): readonly UntimedStretch[] {
  return marks.slice(1).flatMap((after, at) => {
    const before = marks[at] as Mark;
    const isUnknown =
      after.atMs - before.atMs > farApartMs && writes.some((index) => index > before.index && index <= after.index);
    return isUnknown ? [{ fromMs: before.atMs, toMs: after.atMs }] : [];
  });
}
