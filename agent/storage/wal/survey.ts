/** Reads a whole write-ahead log, and finds the snapshot that etcd would start from. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { snapshotFiles } from '../dataDir.ts';
import {
  type Configuration,
  type LoggedChange,
  parseMembershipChange,
  parseStartedMember,
} from '../rewrite/soleMember.ts';
import { encodeSnapshotRecord, hasRightChecksum, parseConfiguration, parseSnapshotFile } from '../snap/file.ts';
import { isKeyRequest } from './entries.ts';
import {
  type EntryPlace,
  type LogRecord,
  parseEntryPlace,
  parseHardState,
  parseMetadata,
  parseRecords,
  parseSnapshotPlace,
  recordKinds,
} from './records.ts';

interface SizedEntry {
  readonly index: number;
  readonly bytes: number;
}

export interface LogSurvey {
  /** null if the log has no metadata. */
  readonly memberId: string | null;
  readonly term: number;
  readonly commit: number;
  readonly snapshots: readonly (EntryPlace & { readonly record: Buffer })[];
  readonly changes: readonly LoggedChange[];
  /** The entries that only read or change keys of the v3 API. */
  readonly keyRequests: readonly SizedEntry[];
  /** The first entry of each term, and the index of the last entry. Replaced entries do not count. */
  readonly terms: readonly EntryPlace[];
  readonly lastIndex: number;
  /** Ids of the members that have published their URLs in this log. */
  readonly started: ReadonlySet<bigint>;
  /** Number of the first record whose entries count. Earlier ones were replaced by the leader's snapshot. */
  readonly from: number;
}

/** Reads all files of a log, and returns what it has beside the clients' writes. */
export async function surveyLog(folder: string, names: readonly string[]): Promise<LogSurvey> {
  let memberId: string | null = null;
  let hardState = { term: 0, commit: 0 };
  const snapshots: (EntryPlace & { record: Buffer })[] = [];
  let changes: LoggedChange[] = [];
  let keyRequests: SizedEntry[] = [];
  const started = new Set<bigint>();
  /** First entry of each term. An entry that replaces others removes their terms. */
  let terms: EntryPlace[] = [];
  let lastIndex = 0;
  let from = 0;
  let number = 0;

  function addEntry(record: LogRecord): void {
    const place = parseEntryPlace(record);
    if (place.index <= lastIndex) {
      changes = changes.filter(({ index }) => index < place.index);
      keyRequests = keyRequests.filter(({ index }) => index < place.index);
      terms = terms.filter(({ index }) => index < place.index);
    }
    if (terms.at(-1)?.term !== place.term) terms.push(place);
    const change = parseMembershipChange(record);
    if (change !== null) changes.push(change);
    if (isKeyRequest(record)) keyRequests.push({ index: place.index, bytes: record.data.length });
    const member = change === null ? parseStartedMember(record) : null;
    if (member !== null) started.add(member);
    lastIndex = place.index;
  }

  function addSnapshot(record: LogRecord): void {
    const snapshot = parseSnapshotPlace(record);
    snapshots.push({ ...snapshot, record: record.data });
    const term = terms.findLast(({ index }) => index <= snapshot.index)?.term ?? snapshot.term;
    // A snapshot of an entry that the log contains replaces nothing (raft: restore).
    if (snapshot.index <= lastIndex && term === snapshot.term) return;
    from = number;
    lastIndex = snapshot.index;
    changes = [];
    keyRequests = [];
    terms = [];
  }

  for await (const record of readAllRecords(folder, names)) {
    number++;
    if (record.kind === recordKinds.metadata) memberId = parseMetadata(record).memberId;
    if (record.kind === recordKinds.hardState) hardState = parseHardState(record);
    if (record.kind === recordKinds.entry) addEntry(record);
    if (record.kind === recordKinds.snapshot) addSnapshot(record);
  }
  return { memberId, ...hardState, snapshots, changes, keyRequests, terms, lastIndex, started, from };
}

export interface RaftSnapshot extends EntryPlace {
  readonly configuration: Configuration;
  /** Data of the snapshot's record in the log. */
  readonly record: Buffer;
}

/**
 * Returns the snapshot that etcd would start from: the newest committed one with a record in the log and an intact
 * file.
 */
export async function findNewestSnapshot(dataDir: string, { snapshots, commit }: LogSurvey): Promise<RaftSnapshot> {
  for (const path of snapshotFiles(dataDir).toReversed()) {
    const file = await readFile(path);
    if (!hasRightChecksum(file)) continue;
    const found = parseSnapshotFile(file);
    const recorded = snapshots.find(({ index, term }) => index === found.index && term === found.term);
    if (recorded !== undefined && found.index <= commit)
      return { ...recorded, configuration: parseConfiguration(found) };
  }
  const configuration = { voters: new Set<bigint>(), learners: new Set<bigint>() };
  return { index: 0, term: 0, record: encodeSnapshotRecord({ index: 0, term: 0 }), configuration };
}

/** A batch is copied in memory when it is written, and one entry can have 10 MiB. */
const largestBatch = { entries: 1_000, bytes: 8 * 1024 ** 2 };

/**
 * Returns the entries after the snapshot in batches, including entries that were replaced later, as etcd reads them.
 */
export async function* readEntriesAfter(
  snapshot: EntryPlace,
  folder: string,
  names: readonly string[],
  from: number,
): AsyncGenerator<readonly LogRecord[]> {
  let number = 0;
  let batch: LogRecord[] = [];
  let bytes = 0;
  for await (const record of readAllRecords(folder, names)) {
    if (++number <= from || record.kind !== recordKinds.entry || parseEntryPlace(record).index <= snapshot.index)
      continue;
    batch.push(record);
    bytes += record.data.length;
    if (batch.length < largestBatch.entries && bytes < largestBatch.bytes) continue;
    yield batch;
    batch = [];
    bytes = 0;
  }
  if (batch.length > 0) yield batch;
}

async function* readAllRecords(folder: string, names: readonly string[]): AsyncGenerator<LogRecord> {
  for (const name of names) yield* parseRecords(await readFile(join(folder, name)), name === names.at(-1));
}
