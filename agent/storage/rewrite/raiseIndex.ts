/**
 * Moves a stopped member's raft log to higher indexes. A simple auth token contains the index of its login, and etcd
 * does not answer before it has applied that index (etcd: server/auth/simple_token.go, isValidSimpleToken). Above all
 * indexes of the old cluster, it rejects an old token at once, and the client logs in again (etcd issue 11377).
 */

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sync } from '../../host/files.ts';
import { getDatabasePath } from '../bbolt/database.ts';
import { snapshotName } from '../dataDir.ts';
import { Entry } from '../protobuf/messages.ts';
import { fieldsOf, messageOf, numberIn } from '../protobuf/wire.ts';
import { raiseAppliedIndex } from '../schema/consistentIndex.ts';
import { encodeSnapshotFile, encodeSnapshotRecord, parseSnapshotFile } from '../snap/file.ts';
import type { LogRecord } from '../wal/records.ts';
import type { RaftSnapshot } from '../wal/survey.ts';

/**
 * Returns an index above that of every cluster so far: the time in microseconds. No record has the last index of a lost
 * cluster, or of the source of a clone. But none commits a million entries a second, also if it began at its own time.
 * It is exact as a number until the year 2255.
 */
export const chooseIndexAboveAll = (nowMs: number) => Math.floor(nowMs) * 1_000;

/**
 * Moves the database and the raft snapshot from which etcd starts. The caller moves the entries after it.
 * @param to new index of the snapshot
 * @returns the new snapshot; the old one if it is as high already, or the database has no index that could be raised
 */
export async function raiseSnapshot(dataDir: string, snapshot: RaftSnapshot, to: number): Promise<RaftSnapshot> {
  if (to <= snapshot.index || !raiseAppliedIndex(getDatabasePath(dataDir), snapshot.index, to - snapshot.index))
    return snapshot;
  return copySnapshotTo(dataDir, snapshot, to);
}

/** Writes the content of a raft snapshot as that of a higher index, and returns the new snapshot. */
export async function copySnapshotTo(dataDir: string, snapshot: RaftSnapshot, to: number): Promise<RaftSnapshot> {
  if (to === snapshot.index) return snapshot;
  const folder = join(dataDir, 'member', 'snap');
  const content =
    snapshot.index === 0 ? emptySnapshot : parseSnapshotFile(await readFile(join(folder, snapshotName(snapshot))));
  const place = { index: to, term: Math.max(1, snapshot.term) };
  const path = join(folder, snapshotName(place));
  await writeFile(path, encodeSnapshotFile({ ...content, ...place }), { mode: 0o600 });
  for (const written of [path, folder]) sync(written);
  return { ...snapshot, ...place, record: encodeSnapshotRecord({ ...content, ...place }) };
}

/**
 * The content of a first snapshot. It needs no members, because the log has all membership changes. With `{}`, etcd
 * keeps its empty v2 store (v2store: Recovery).
 */
const emptySnapshot = { store: Buffer.from('{}'), confState: Buffer.alloc(0) };

export function raiseEntry(record: LogRecord, by: number): LogRecord {
  if (by === 0) return record;
  const entry = fieldsOf(record.data);
  const type = numberIn(entry, Entry.type);
  const term = numberIn(entry, Entry.term);
  const index = numberIn(entry, Entry.index) + by;
  return { ...record, data: messageOf(Entry, { type, term, index, data: entry[Entry.data] }) };
}
