/**
 * Moves a stopped member's raft log to higher indexes. A simple auth token contains the index of its login, and etcd
 * does not answer before it has applied that index (etcd: server/auth/simple_token.go, isValidSimpleToken). Above all
 * indexes of the old cluster, it rejects an old token at once, and the client logs in again.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32c } from '#etcd/formats/crc32c.ts';
import { bytesIn, fieldsOf, message, numberIn } from '#etcd/formats/protobuf.ts';
import type { LogRecord } from '#etcd/formats/wal.ts';
import { snapshotName } from '../host/etcdFiles.ts';
import { sync } from '../host/files.ts';
import { databaseIn, raiseAppliedIndex } from './database.ts';
import type { RaftSnapshot } from './etcdLogSurvey.ts';

/**
 * Returns an index above that of every cluster so far: the time in microseconds. No record has the last index of a lost
 * cluster, or of the source of a clone. But none commits a million entries a second, also if it began at its own time.
 * It is exact as a number until the year 2255.
 */
export const indexAboveAll = (nowMs: number) => Math.floor(nowMs) * 1_000;

/**
 * Moves the database and the raft snapshot from which etcd starts. The caller moves the entries after it.
 * @param to new index of the snapshot
 * @returns the new snapshot; the old one if it is as high already, or the database has no index that could be raised
 */
export async function raiseSnapshot(dataDir: string, snapshot: RaftSnapshot, to: number): Promise<RaftSnapshot> {
  if (to <= snapshot.index || !raiseAppliedIndex(databaseIn(dataDir), snapshot.index, to - snapshot.index))
    return snapshot;
  const folder = join(dataDir, 'member', 'snap');
  const { store, configuration } =
    snapshot.index === 0 ? empty : contentOf(await readFile(join(folder, snapshotName(snapshot))));
  const raised = { ...snapshot, index: to, term: Math.max(1, snapshot.term) };
  // etcdLogSurvey.ts describes the formats.
  const content = message([store, message([configuration, to, raised.term])]);
  const path = join(folder, snapshotName(raised));
  await writeFile(path, message([crc32c(0, content), content]), { mode: 0o600 });
  for (const written of [path, folder]) sync(written);
  return { ...raised, record: message([to, raised.term, configuration]) };
}

/** A log without a snapshot has all membership changes. With `{}`, etcd keeps its empty v2 store (v2store: Recovery). */
const empty = { store: Buffer.from('{}'), configuration: Buffer.alloc(0) };

/** Before 3.5, only the file has the configuration, and its record in the log does not. */
function contentOf(file: Buffer): { readonly store: Buffer; readonly configuration: Buffer } {
  const snapshot = fieldsOf(bytesIn(fieldsOf(file), 2));
  return { store: bytesIn(snapshot, 1), configuration: bytesIn(fieldsOf(bytesIn(snapshot, 2)), 1) };
}

/** raftpb.Entry: 1 type, 2 term, 3 index, 4 data. */
export function raisedEntry(record: LogRecord, by: number): LogRecord {
  if (by === 0) return record;
  const entry = fieldsOf(record.data);
  const data = (entry[4] as Buffer | undefined) ?? null;
  return { ...record, data: message([numberIn(entry, 1), numberIn(entry, 2), numberIn(entry, 3) + by, data]) };
}
