/** Finds the base and the parts of the log that restore a state from the archive. Pure. */
import { type ArchivedBaseKey, archivedBaseIn, type LogPartKey, logPartIn } from '#etcd/formats/archive.ts';

export interface ArchivedState {
  readonly base: ArchivedBaseKey;
  /** In order, without a gap. The last one contains the time, or is the newest. */
  readonly parts: readonly LogPartKey[];
  /** Epoch milliseconds. All writes that were acknowledged a second before can be restored. */
  readonly atMs: number;
  /** Whether the next part is missing, although there are later ones. */
  readonly endsAtGap: boolean;
}

/**
 * Returns the newest base that was complete at a time; null if there is none.
 * @param keys of objects in the bucket
 * @param toMs epoch milliseconds; null: now
 */
export function newestBase(keys: readonly string[], toMs: number | null): ArchivedBaseKey | null {
  return basesIn(keys).findLast(({ atMs }) => toMs === null || atMs <= toMs) ?? null;
}

/**
 * Returns what a base can be restored to with the log since.
 * @param log parts in the order of their keys
 * @param toMs as `newestBase`
 */
export function stateSince(base: ArchivedBaseKey, log: readonly LogPartKey[], toMs: number | null): ArchivedState {
  const parts: LogPartKey[] = [];
  let [next, atMs, endsAtGap] = [base.from + 1, base.beganMs, false];
  for (const part of log) {
    // A new leader repeats what its predecessor has stored in the last minute.
    if (part.archive !== base.archive || part.last < next) continue;
    if (toMs !== null && atMs >= toMs) break;
    endsAtGap = part.first > next;
    if (endsAtGap) continue;
    parts.push(part);
    [next, atMs] = [part.last + 1, Math.max(atMs, part.atMs)];
  }
  return { base, parts, atMs: toMs === null ? atMs : Math.min(atMs, toMs), endsAtGap };
}

/** Returns the state without a part of the log and those after it. */
export function stateBefore(state: ArchivedState, part: LogPartKey): ArchivedState {
  const parts = state.parts.slice(0, state.parts.indexOf(part));
  return { ...state, parts, atMs: Math.max(state.base.beganMs, ...parts.map(({ atMs }) => atMs)) };
}

/** Returns the raft index of the last entry of an archived state. */
export function lastEntry({ base, parts }: Pick<ArchivedState, 'base' | 'parts'>): number {
  return parts.at(-1)?.last ?? base.from;
}

export interface RestorablePeriod {
  /** Epoch milliseconds. */
  readonly fromMs: number;
  readonly toMs: number;
  /** Number of backups in it. */
  readonly bases: number;
}

/**
 * Returns the periods without a gap in the log, the earliest first.
 * @param keys of objects in the bucket, in their order
 */
export function restorablePeriods(keys: readonly string[]): readonly RestorablePeriod[] {
  const periods: RestorablePeriod[] = [];
  const log = partsIn(keys);
  for (const base of basesIn(keys)) {
    const { atMs } = stateSince(base, log, null);
    const last = periods.at(-1);
    if (last === undefined || last.toMs < base.atMs)
      periods.push({ fromMs: base.atMs, toMs: Math.max(base.atMs, atMs), bases: 1 });
    else periods[periods.length - 1] = { ...last, toMs: Math.max(last.toMs, base.atMs, atMs), bases: last.bases + 1 };
  }
  return periods;
}

export function partsIn(keys: readonly string[]): readonly LogPartKey[] {
  return keys.flatMap((key) => logPartIn(key) ?? []);
}

/** Returns the backups of the archive, the oldest first. */
export function basesIn(keys: readonly string[]): readonly ArchivedBaseKey[] {
  return keys.flatMap((key) => archivedBaseIn(key) ?? []).sort((one, other) => one.atMs - other.atMs);
}
