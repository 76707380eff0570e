/** Finds the state of a time or of a revision in the archive. */

import { exactMs } from '#model/data/timeline.ts';
import type { ArchivedBackupKey, LogPartKey } from '#model/formats/archive.ts';
import type { RestorePoint } from '#model/record/recoveryRecord.ts';
import { Fault } from '#model/reports/faults.ts';
import { listKeys } from '../aws/objects.ts';
import {
  DamagedLog,
  endAt,
  isIntact,
  listPartsSince,
  readClusterToken,
  readDescription,
  readPart,
  stateAt,
  verifyParts,
} from './archive.ts';
import {
  type ArchivedState,
  cutStateBefore,
  followLog,
  getLastArchivedIndex,
  parseBackupKeys,
} from './decide/archivedState.ts';
import { searchIndexOfRevision } from './decide/revisionSearch.ts';
import { readRestoredRevision, withRestoredEtcd } from './restored.ts';

/**
 * @param to null: the newest state
 * @param isOptional returns null if no backup is usable, because members have the data
 * @returns null if the archive does not have it
 * @throws Fault as stateAt
 */
export async function findState(to: RestorePoint | null, isOptional = false): Promise<ArchivedState | null> {
  const isRevision = to !== null && typeof to === 'object';
  return optional(isOptional, isRevision ? findStateOfRevision(to.revision) : stateAt(to));
}

interface IntactState {
  readonly state: ArchivedState | null;
  /** Key of the first object without which the state ends earlier. */
  readonly damagedObject?: string;
}

/**
 * Returns the newest state that can be restored. Reads all of its objects.
 * @param newest as returned by `findState` for the newest state
 * @param isOptional as in `findState`
 * @throws Fault as stateAt
 */
export async function findIntactState(newest: ArchivedState | null, isOptional = false): Promise<IntactState> {
  const state = await optional(isOptional, stateAt(null, undefined, isIntact));
  const isShorter = newest !== null && (state === null || getLastArchivedIndex(state) < getLastArchivedIndex(newest));
  if (state === null) return { state, ...(isShorter && { damagedObject: newest.backup.key }) };
  try {
    await verifyParts(state.parts);
    return { state, ...(isShorter && { damagedObject: newest.backup.key }) };
  } catch (error) {
    if (!(error instanceof DamagedLog)) throw error;
    return { state: cutStateBefore(state, error.part), damagedObject: error.part.key };
  }
}

async function optional<Result>(isOptional: boolean, result: Promise<Result>): Promise<Result | null> {
  try {
    return await result;
  } catch (error) {
    if (isOptional && error instanceof Fault) return null;
    throw error;
  }
}

/**
 * Returns the raft index of the last entry that a restore to this time includes.
 * @param state as returned by `stateAt` for the same time
 * @param bucket as in `stateAt`
 * @returns null: all entries
 */
export async function lastEntryAt(state: ArchivedState, to: string, bucket?: string): Promise<number | null> {
  return state.parts.length === 0 ? null : (await endAt(state, Date.parse(to), bucket)).index;
}

/**
 * Returns the raft index of an entry after which the store has this revision. Restores some states to find it.
 * @param state as returned by `findState` for the same revision
 * @throws Fault `PreflightFailed` if there is none
 */
export async function findEntryOfRevision({ backup, parts }: ArchivedState, revision: number): Promise<number> {
  const near = await Promise.all(parts.slice(-3).map((part) => readPart(part)));
  const before = near
    .flatMap(({ marks }) => marks)
    .flatMap(({ revision: reported = 0, ...mark }) => (reported < revision ? [{ ...mark, revision: reported }] : []));
  // The revision of a mark can lag behind its index, while etcd still applies entries.
  const { index: last = 0, atMs: lastMs = 0 } = before.at(-1) ?? {};
  const earlier = before.findLast(({ index, atMs }) => index < last && atMs <= lastMs - exactMs);
  const { lastRevision } = await readDescription(backup.key);
  const begin = earlier ?? { index: backup.upTo - 1, revision: (lastRevision ?? 0) - 1 };
  const index = await searchIndexOfRevision(revision, begin, parts.at(-1)?.last ?? backup.upTo, async (until) =>
    Number(await withRestoredEtcd({ backup, parts }, until, readRestoredRevision)),
  );
  if (index === null) throw new Fault('PreflightFailed', `the archive does not contain revision ${revision}`);
  return index;
}

/**
 * Returns the raft index of the last entry to restore; null: all entries.
 * @throws Fault as findEntryOfRevision
 */
export async function findLastEntry(state: ArchivedState, to: RestorePoint | null): Promise<number | null> {
  if (to === null) return null;
  return typeof to === 'string' ? lastEntryAt(state, to) : findEntryOfRevision(state, to.revision);
}

/** Returns the state until shortly after a revision. etcd reports revisions with its log from 3.4 on. */
async function findStateOfRevision(revision: number): Promise<ArchivedState | null> {
  const backups = parseBackupKeys(await listKeys(`base/${await readClusterToken()}/`));
  const isBefore = async ({ key }: ArchivedBackupKey) => ((await readDescription(key)).lastRevision ?? 0) <= revision;
  const backup = backups[await searchLastMatch(backups, isBefore)];
  if (backup === undefined) return null;
  const { parts } = followLog(backup, await listPartsSince(backup, null), null);
  const revisionOf = async (part: LogPartKey) => (await readPart(part)).marks.at(-1)?.revision;
  const before = await searchLastMatch(parts, async (part) => ((await revisionOf(part)) ?? revision) < revision);
  const reaches = parts[before + 1];
  if (reaches === undefined || (await revisionOf(reaches)) === undefined) return null;
  // After failed uploads, one part can span a long time.
  const { marks } = await readPart(reaches);
  const { atMs } = marks.find((mark) => (mark.revision ?? 0) >= revision) ?? reaches;
  // As in `findEntryOfRevision`, the revision may only be reached in the next part.
  return { backup, parts: parts.slice(0, before + 3), atMs, endsAtGap: false };
}

/**
 * Returns the index of the last item that satisfies `holds`, or -1. Binary search: all items before it must satisfy it.
 */
async function searchLastMatch<Item>(items: readonly Item[], holds: (item: Item) => Promise<boolean>): Promise<number> {
  let [last, end] = [-1, items.length];
  while (end - last > 1) {
    const middle = Math.floor((last + end) / 2);
    if (await holds(items[middle] as Item)) last = middle;
    else end = middle;
  }
  return last;
}
