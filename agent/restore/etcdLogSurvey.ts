/** Reads a whole write-ahead log, and finds the snapshot that etcd would start from. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32c } from '#etcd/formats/crc32c.ts';
import { bytesIn, decode, fieldsOf, message, numberIn } from '#etcd/formats/protobuf.ts';
import { type Configuration, type LoggedChange, membershipChangeIn } from '#etcd/formats/soleMember.ts';
import {
  type EntryPlace,
  entryPlace,
  hardStateIn,
  type LogRecord,
  metadataIn,
  recordKinds,
  recordsIn,
  snapshotPlace,
} from '#etcd/formats/wal.ts';
import { snapshotFiles } from '../host/etcdFiles.ts';

export interface LogSurvey {
  readonly memberId: string;
  readonly term: number;
  readonly commit: number;
  readonly snapshots: readonly (EntryPlace & { readonly record: Buffer })[];
  readonly changes: readonly LoggedChange[];
  /** Number of the first record whose entries count. Earlier ones were replaced by the leader's snapshot. */
  readonly from: number;
}

export async function surveyLog(folder: string, names: readonly string[]): Promise<LogSurvey> {
  let memberId = '';
  let hard = { term: 0, commit: 0 };
  const snapshots: (EntryPlace & { record: Buffer })[] = [];
  let changes: LoggedChange[] = [];
  /** First entry of each term. An entry that replaces others removes their terms. */
  let terms: EntryPlace[] = [];
  let last = 0;
  let from = 0;
  let number = 0;
  for await (const record of allRecords(folder, names)) {
    number++;
    if (record.kind === recordKinds.metadata) memberId = metadataIn(record).memberId;
    if (record.kind === recordKinds.hardState) hard = hardStateIn(record);
    if (record.kind === recordKinds.entry) {
      const place = entryPlace(record);
      if (place.index <= last) {
        changes = changes.filter(({ index }) => index < place.index);
        terms = terms.filter(({ index }) => index < place.index);
      }
      if (terms.at(-1)?.term !== place.term) terms.push(place);
      const change = membershipChangeIn(record);
      if (change !== null) changes.push(change);
      last = place.index;
    }
    if (record.kind === recordKinds.snapshot) {
      const snapshot = snapshotPlace(record);
      snapshots.push({ ...snapshot, record: record.data });
      const term = terms.findLast(({ index }) => index <= snapshot.index)?.term ?? snapshot.term;
      // A snapshot of an entry that the log contains replaces nothing (raft: restore).
      if (snapshot.index <= last && term === snapshot.term) continue;
      from = number;
      last = snapshot.index;
      changes = [];
      terms = [];
    }
  }
  return { memberId, ...hard, snapshots, changes, from };
}

export interface RaftSnapshot extends EntryPlace {
  readonly configuration: Configuration;
  /** Data of the snapshot's record in the log. */
  readonly record: Buffer;
}

const confState = {
  voters: { number: 1, kind: 'integer', repeated: true },
  learners: { number: 2, kind: 'integer', repeated: true },
} as const;

/**
 * Returns the snapshot that etcd would start from: the newest committed one with a record in the log and an intact
 * file.
 */
export async function newestSnapshot(dataDir: string, { snapshots, commit }: LogSurvey): Promise<RaftSnapshot> {
  for (const path of snapshotFiles(dataDir).toReversed()) {
    const found = snapshotIn(await readFile(path));
    if (found === null || found.index > commit) continue;
    const recorded = snapshots.find(({ index, term }) => index === found.index && term === found.term);
    if (recorded !== undefined) return { ...found, record: recorded.record };
  }
  const configuration = { voters: new Set<bigint>(), learners: new Set<bigint>() };
  return { index: 0, term: 0, record: message([0, 0]), configuration };
}

/**
 * Returns where a raft snapshot belongs, with a new record for the log; null if the file is damaged. snappb.snapshot: 1
 * checksum, 2 data; raftpb.Snapshot: 2 metadata; raftpb.SnapshotMetadata: 1 configuration, 2 index, 3 term;
 * walpb.Snapshot: 1 index, 2 term, 3 configuration.
 */
function snapshotIn(content: Buffer): RaftSnapshot | null {
  const file = fieldsOf(content);
  const data = bytesIn(file, 2);
  if (crc32c(0, data) !== numberIn(file, 1)) return null;
  const metadata = fieldsOf(bytesIn(fieldsOf(data), 2));
  const [index, term] = [numberIn(metadata, 2), numberIn(metadata, 3)];
  const { voters = [], learners = [] } = decode(confState, bytesIn(metadata, 1)) as Record<string, string[]>;
  const ids = (texts: readonly string[]) => new Set(texts.map(BigInt));
  const configuration = { voters: ids(voters), learners: ids(learners) };
  return { index, term, record: message([index, term, bytesIn(metadata, 1)]), configuration };
}

/**
 * Returns the entries after the snapshot in batches, including entries that were replaced later, as etcd reads them.
 */
export async function* entriesAfter(
  snapshot: EntryPlace,
  folder: string,
  names: readonly string[],
  from: number,
): AsyncGenerator<readonly LogRecord[]> {
  let number = 0;
  let batch: LogRecord[] = [];
  for await (const record of allRecords(folder, names)) {
    if (++number <= from || record.kind !== recordKinds.entry || entryPlace(record).index <= snapshot.index) continue;
    batch.push(record);
    if (batch.length < 1_000) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

async function* allRecords(folder: string, names: readonly string[]): AsyncGenerator<LogRecord> {
  for (const name of names) yield* recordsIn(await readFile(join(folder, name)), name === names.at(-1));
}
