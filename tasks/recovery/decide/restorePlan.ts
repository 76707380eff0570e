/**
 * Decides which backup, which parts of the log and which last entry restore the state of a time. Pure: the caller
 * passes the functions that read.
 *
 * etcd's log has no times. The agents add marks to it, each of which says that an entry was committed by a certain
 * time. All times here are epoch milliseconds.
 */
import { exactMs, farApartMs, joinTimelines, type Timeline } from '#model/data/timeline.ts';
import type { ArchivedBackupKey, ArchiveRecord, LogPartKey, Mark } from '#model/formats/archive.ts';
import {
  type ArchivedState,
  findNewestBackup,
  followLog,
  getLastArchivedIndex,
  parseBackupKeys,
} from './archivedState.ts';

export interface ArchiveReader {
  /** Returns the item `archive`; null if there is none, or the archive is that of another cluster. */
  readonly readRecord: () => Promise<ArchiveRecord | null>;
  /** Returns the keys in the bucket of all backups. */
  readonly listBackupKeys: () => Promise<readonly string[]>;
  /** Returns whether a restore may begin with this backup. */
  readonly isUsable: (backup: ArchivedBackupKey) => Promise<boolean>;
  /** Returns the parts of the log after a backup in the order of their keys, at least those that reach the time. */
  readonly listPartsSince: (backup: ArchivedBackupKey, toMs: number | null) => Promise<readonly LogPartKey[]>;
  readonly readTimeline: (part: LogPartKey) => Promise<Timeline>;
}

export interface PlannedState extends ArchivedState {
  /** Raft index of the last entry to restore; null: all entries of the backup and the parts. */
  readonly until: number | null;
}

/** A time that cannot be restored to the second. */
export interface RefusedTime {
  /**
   * `untimed`: clients wrote between two marks that are far apart.
   * `notReached`: the log has no mark after the time. It can still get one if the time is recent.
   */
  readonly kind: 'untimed' | 'notReached';
  readonly toMs: number;
  /** The nearest times that can be restored. `laterMs` is null if there is no later one. */
  readonly earlierMs: number;
  readonly laterMs: number | null;
}

export type RestorePlan =
  | { readonly kind: 'restorable'; readonly state: PlannedState }
  /** No backup was complete by that time. */
  | { readonly kind: 'noBackup' }
  /** The newest backup of that time is not usable, and no earlier one can replace it. */
  | { readonly kind: 'damagedBackup'; readonly backup: ArchivedBackupKey }
  /** `reached` is the backup with as much of the log as there is. */
  | (RefusedTime & { readonly reached: ArchivedState });

/**
 * Returns what a restore to a time consists of, or why there is none.
 * @param toMs null: the newest state, which has all entries up to the first gap in the log
 */
export async function planRestore(toMs: number | null, archive: ArchiveReader): Promise<RestorePlan> {
  // The record is read first. Otherwise, a part that is stored in between would count as missing.
  const record = toMs === null ? null : await archive.readRecord();

  const backupKeys = await archive.listBackupKeys();
  const newestBackup = findNewestBackup(backupKeys, toMs);
  if (newestBackup === null) return { kind: 'noBackup' };
  const backup = await findUsableBackup(newestBackup, backupKeys, archive);
  if (backup === null) return { kind: 'damagedBackup', backup: newestBackup };

  const state = followLog(backup, await archive.listPartsSince(backup, toMs), toMs);
  if (toMs === null) return { kind: 'restorable', state: { ...state, until: null } };

  const timeline = await readTimelineBack(state.parts, toMs, archive.readTimeline);
  const end = chooseLastEntry(toMs, backup, timeline, getQuietUntilMs(record, state));
  if (end.kind === 'entry') {
    const until = state.parts.length === 0 ? null : end.index;
    return { kind: 'restorable', state: { ...state, atMs: end.atMs, until } };
  }

  // The time of the next backup can be restored without any log.
  const nextBackup = parseBackupKeys(backupKeys).find(({ atMs }) => atMs > toMs);
  const laterMs = Math.min(end.laterMs ?? Infinity, nextBackup?.atMs ?? Infinity);
  return { ...end, laterMs: laterMs === Infinity ? null : laterMs, reached: state };
}

interface LastEntry {
  readonly kind: 'entry';
  readonly index: number;
  /** The time that is reported for the restored state. */
  readonly atMs: number;
}

/**
 * Returns the entry that ends a restore to a time. The first rule that applies decides.
 * @param timeline from the last mark before the time to the first one after it, as far as they exist
 * @param quietUntilMs until when no client has written after the last entry of the log
 */
function chooseLastEntry(
  toMs: number,
  backup: ArchivedBackupKey,
  timeline: Timeline,
  quietUntilMs: number,
): LastEntry | RefusedTime {
  const position = timeline.marks.findLastIndex(({ atMs }) => atMs <= toMs);
  const markBefore: Mark = timeline.marks[position] ?? { index: 0, atMs: 0 };
  const markAfter: Mark | undefined = timeline.marks[position + 1];
  // A restore cannot end inside its backup. That has all writes from before its start, and maybe entries up to `upTo`.
  const endBefore: LastEntry = {
    kind: 'entry',
    index: Math.max(markBefore.index, backup.upTo),
    atMs: Math.max(markBefore.atMs, backup.beganMs),
  };
  const earlierMs = Math.max(markBefore.atMs, backup.atMs);
  const isBetweenMarks = (index: number) => index > endBefore.index && index <= (markAfter?.index ?? Infinity);
  const writesBetween = timeline.writes.filter(isBetweenMarks);

  // 1. The mark before the time, or the backup, lacks at most a second of writes.
  const completeUntilMs = Math.max(markBefore.atMs - (markBefore.tookMs ?? 0), backup.beganMs);
  if (toMs - completeUntilMs <= exactMs) return endBefore;

  if (markAfter !== undefined) {
    // 2. No client wrote between the two marks.
    if (writesBetween.length === 0) return endBefore;

    // 3. The mark after the time has at most a second of later writes.
    if (markAfter.atMs - toMs <= exactMs) return { kind: 'entry', index: markAfter.index, atMs: markAfter.atMs };

    const betweenMarksMs = markAfter.atMs - earlierMs;
    if (betweenMarksMs <= farApartMs) {
      // 4. The marks are close, with an election between them. No entry is committed during an election.
      const election = timeline.elections.findLast(isBetweenMarks);
      if (election !== undefined) return { ...endBefore, index: election - 1 };

      // 5. The marks are close, and the writes between them are assumed to have a steady rate.
      const writesByThen = Math.floor((writesBetween.length * (toMs - earlierMs)) / betweenMarksMs);
      return { ...endBefore, index: writesBetween[writesByThen - 1] ?? endBefore.index };
    }
  }

  // 6. The time is that of the backup in whole seconds, as operators write it. A daily backup outlives its log.
  if (toMs - backup.atMs < exactMs) return endBefore;

  // 7. Clients wrote at unknown times, before or after the requested one.
  if (markAfter !== undefined) return { kind: 'untimed', toMs, earlierMs, laterMs: markAfter.atMs };
  if (writesBetween.length > 0) return { kind: 'notReached', toMs, earlierMs, laterMs: null };

  // 8. The log ends before the time, and the leader's agent has recorded that no client wrote until then.
  if (toMs - quietUntilMs <= exactMs) return endBefore;

  // 9. The end of the log alone does not prove that: uploads can fail, and objects can be deleted.
  return { kind: 'notReached', toMs, earlierMs: Math.max(earlierMs, endBefore.atMs, quietUntilMs), laterMs: null };
}

/**
 * Returns the newest usable backup. An earlier one restores the same state with a longer log, unless the archive has
 * begun again since.
 */
export async function findUsableBackup(
  newest: ArchivedBackupKey,
  backupKeys: readonly string[],
  { isUsable }: ArchiveReader,
): Promise<ArchivedBackupKey | null> {
  const candidates = parseBackupKeys(backupKeys).filter(
    ({ archive, atMs }) => archive === newest.archive && atMs <= newest.atMs,
  );
  for (const backup of candidates.toReversed()) if (await isUsable(backup)) return backup;
  return null;
}

/** Returns the timeline of the last parts, back to a mark of this time or before. Reads as few parts as possible. */
export async function readTimelineBack(
  parts: readonly LogPartKey[],
  toMs: number,
  readTimeline: ArchiveReader['readTimeline'],
): Promise<Timeline> {
  const timelines: Timeline[] = [];
  for (const part of parts.toReversed()) {
    const timeline = await readTimeline(part);
    timelines.push(timeline);
    // With an older index, entries of the part before would follow the mark.
    if (timeline.marks.some(({ index, atMs }) => atMs <= toMs && index >= part.first - 1)) break;
  }
  return joinTimelines(timelines);
}

/** Returns until when no client has written after the last entry of a state; 0 if the record does not prove that. */
export function getQuietUntilMs(record: ArchiveRecord | null, state: ArchivedState): number {
  if (record?.quietUntil === undefined) return 0;
  const hasAllEntries = record.id === state.backup.archive && record.last.index <= getLastArchivedIndex(state);
  return hasAllEntries ? Date.parse(record.quietUntil) : 0;
}
