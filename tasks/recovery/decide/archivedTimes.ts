/** Decides which times of the archive can be restored. Reads as few parts of the log as possible. Pure. */

import {
  type End,
  exactMs,
  farApartMs,
  findUntimedStretches,
  joinTimelines,
  type PlaceInLog,
  placeOf,
  type Timeline,
  type UntimedStretch,
} from '#model/data/timeline.ts';
import type { ArchiveRecord, LogPartKey } from '#model/formats/archive.ts';
import {
  type ArchivedState,
  followLog,
  getLastArchivedIndex,
  parseBackupKeys,
  parsePartKeys,
  type RestorablePeriod,
} from './archivedState.ts';

export type ReadTimeline = (part: LogPartKey) => Promise<Timeline>;

/** Returns the timeline of the last parts, back to a mark of this time or before, with all entries after it. */
async function readTimelineBack(parts: readonly LogPartKey[], toMs: number, read: ReadTimeline): Promise<Timeline> {
  const timelines: Timeline[] = [];
  for (const part of parts.toReversed()) {
    const timeline = await read(part);
    timelines.push(timeline);
    if (timeline.marks.some(({ index, atMs }) => atMs <= toMs && index >= part.first - 1)) break;
  }
  return joinTimelines(timelines);
}

/** @param state as returned by `followLog` for the same time */
export async function placeIn({ backup, parts }: ArchivedState, toMs: number, read: ReadTimeline): Promise<PlaceInLog> {
  return placeOf(toMs, await readTimelineBack(parts, toMs, read), backup);
}

/** The nearest times that can be restored: epoch milliseconds. `toMs` is null if the log has no later one. */
export interface Refusal {
  readonly fromMs: number;
  readonly toMs: number | null;
}

/**
 * Returns the end of the restore to a time, or why there is none. That the archive ends does not prove that clients
 * have stopped writing: uploads can fail, and objects can be deleted.
 * @param known the item `archive`, read before the parts were listed; null for the archive of another cluster
 */
export function endOrRefusal(
  place: PlaceInLog,
  state: ArchivedState,
  toMs: number,
  known: ArchiveRecord | null,
): End | Refusal {
  if (place.kind !== 'open') return place;
  const isWhole = known?.id === state.backup.archive && known.last.index <= getLastArchivedIndex(state);
  const quietMs = isWhole && known.quietUntil !== undefined ? Date.parse(known.quietUntil) : 0;
  return toMs - quietMs <= exactMs ? place : { fromMs: Math.max(place.atMs, state.backup.atMs, quietMs), toMs: null };
}

/** A part whose key does not tell whether all of its times can be restored, with the parts from its backup on. */
export interface UncertainPart extends UntimedStretch {
  readonly state: ArchivedState;
  /** Place of the part in `state.parts`. */
  readonly at: number;
}

/** @param keys of objects in the bucket, in their order */
export function listUncertainParts(keys: readonly string[]): readonly UncertainPart[] {
  const [backups, log] = [parseBackupKeys(keys), parsePartKeys(keys)];
  return backups.flatMap((backup, number) => {
    const endMs = backups[number + 1]?.atMs ?? Number.POSITIVE_INFINITY;
    const state = followLog(backup, log, endMs);
    return state.parts.flatMap((part, at) => {
      const fromMs = Math.max(backup.atMs, state.parts[at - 1]?.atMs ?? 0);
      const isSure = part.isTimed || part.atMs - fromMs <= farApartMs;
      return isSure ? [] : [{ state, at, fromMs, toMs: Math.min(part.atMs, endMs) }];
    });
  });
}

/** Returns the stretches of a part that a restore refuses. */
export async function readUntimedStretches(
  { state, at, fromMs, toMs }: UncertainPart,
  read: ReadTimeline,
): Promise<readonly UntimedStretch[]> {
  const { backup, parts } = state;
  const timeline = await readTimelineBack(parts.slice(0, at + 1), fromMs, read);
  const marks = [{ index: backup.upTo, atMs: backup.atMs }, ...timeline.marks.filter(({ atMs }) => atMs > backup.atMs)];
  const writes = timeline.writes.filter((index) => index > backup.upTo);
  return findUntimedStretches({ ...timeline, marks, writes })
    .map((one) => ({ fromMs: Math.max(one.fromMs, fromMs), toMs: Math.min(one.toMs, toMs) }))
    .filter((one) => one.fromMs < one.toMs);
}

/**
 * Splits periods at stretches.
 * @param keys of objects in the bucket
 * @param stretches in the order of time
 */
export function splitPeriods(
  periods: readonly RestorablePeriod[],
  stretches: readonly UntimedStretch[],
  keys: readonly string[],
): readonly RestorablePeriod[] {
  const backups = parseBackupKeys(keys);
  const period = (fromMs: number, toMs: number) => ({
    fromMs,
    toMs,
    backups: backups.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs).length,
  });
  return periods.flatMap(({ fromMs, toMs }) => {
    const inside = stretches.filter((one) => one.fromMs >= fromMs && one.toMs <= toMs);
    return [fromMs, ...inside.map((one) => one.toMs)].map((begin, at) => period(begin, inside[at]?.fromMs ?? toMs));
  });
}
