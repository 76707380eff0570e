/**
 * Leaves out of a new cluster's log the requests for keys that its database has applied. etcd would load all of them
 * into memory, only to skip them (etcdserver: applyEntryNormal), and a log of large values can exceed the instance.
 *
 * All other entries stay, because up to 3.5 etcd applies v2 requests and changes of the membership again. They move up
 * to close the gaps, and the raft snapshot with them, so the entries that are not applied keep their indexes. The log
 * then never begins at index 1: a new member gets the database, and cannot be given the incomplete log instead.
 */

import { getDatabasePath } from '../bbolt/database.ts';
import { UnknownBboltVersion } from '../bbolt/meta.ts';
import { readAppliedIndex } from '../schema/consistentIndex.ts';
import { type LogRecord, parseEntryPlace } from '../wal/records.ts';
import type { LogSurvey, RaftSnapshot } from '../wal/survey.ts';
import { raiseEntry } from './raiseIndex.ts';

/** Returns the index of the last entry that the database has applied; 0 if it is missing or cannot be read. */
export function readAppliedIndexOrZero(dataDir: string): number {
  try {
    return readAppliedIndex(getDatabasePath(dataDir));
  } catch (error) {
    if (error instanceof UnknownBboltVersion) throw error;
    // The v2 API has no database, and etcd itself judges one that cannot be read.
    return 0;
  }
}

/** Returns the indexes of the entries after the raft snapshot that the new log leaves out. */
export function selectOmitted(log: LogSurvey, snapshot: RaftSnapshot, appliedIndex: number): ReadonlySet<number> {
  const indexes = log.keyRequests.map(({ index }) => index);
  return new Set(indexes.filter((index) => index > snapshot.index && index <= appliedIndex));
}

/**
 * Returns a function that takes the old log's entries in order, and returns each with its new index. It returns nothing
 * for an omitted entry, and for one that a later leader has replaced.
 * @param snapshots the indexes after which the old and the new log begin
 */
export function createRenumbering(
  log: LogSurvey,
  omitted: ReadonlySet<number>,
  snapshots: { readonly old: number; readonly new: number },
): (record: LogRecord) => readonly LogRecord[] {
  let oldIndex = snapshots.old;
  let newIndex = snapshots.new;
  return (record) => {
    const { index, term } = parseEntryPlace(record);
    // Entries with the same index and term are the same (raft: log matching).
    const isFinal = index <= log.lastIndex && log.terms.findLast((first) => first.index <= index)?.term === term;
    if (!isFinal || index <= oldIndex) return [];
    oldIndex = index;
    if (omitted.has(index)) return [];
    newIndex++;
    return [raiseEntry(record, newIndex - index)];
  };
}
