/** Reads the end of the write-ahead log in a data directory. etcd may be stopped. */
import { fstatSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { largestRequestBytes } from '#model/process/flags.ts';
import { listFolder, listFolderInThread, openDescriptor } from '../../host/files.ts';
import {
  type EntryPlace,
  findLastRecords,
  type LogRecord,
  parseEntryPlace,
  parseHardState,
  parseLogName,
  parseMetadata,
  parseRecords,
  parseSnapshotPlace,
  recordKinds,
} from './records.ts';

export interface LogState {
  /** Lower-case hex without leading zeros. */
  readonly memberId: string;
  readonly clusterId: string;
  /** From the newest hard state. */
  readonly term: number;
  /** Index of the last entry. It can decrease: a new leader replaces entries that were never committed. */
  readonly lastIndex: number;
  readonly lastTerm: number;
  /**
   * From the newest hard state. etcd writes it with the next entries, so it can be lower than what the member has
   * acknowledged.
   */
  readonly commit: number;
}

/**
 * Reads the newest file, and older ones only until it finds an entry.
 * @param verifiesAll whether to verify all records. A full file takes ten seconds on an instance that release 1.0 booted
 * @returns null if there is no log
 * @throws Error if it cannot be read, or has damage that etcd does not repair
 */
export function readLogState(dataDir: string, verifiesAll = true): LogState | null {
  const folder = join(dataDir, 'member', 'wal');
  let newest: FileState | null = null;
  let snapshot: EntryPlace = { term: 0, index: 0 };
  let entry: EntryPlace | null = null;
  for (const [index, name] of listLogFiles(folder).toReversed().entries()) {
    const state = readFileState(join(folder, name), index === 0, verifiesAll);
    // An empty file has neither ids nor a hard state: etcd continues from the previous file.
    if (newest === null || newest.memberId === '0') newest = state;
    if (state.snapshot.index > snapshot.index) snapshot = state.snapshot;
    entry = state.entry;
    if (entry !== null) break;
  }
  if (newest === null) return null;
  const { memberId, clusterId, term, commit } = newest;
  // A snapshot from the leader replaces the entries up to it. A snapshot of the member itself refers to an entry in its
  // log.
  const last = entry === null || entry.index < snapshot.index ? snapshot : entry;
  return { memberId, clusterId, term, commit, lastIndex: last.index, lastTerm: last.term };
}

/** Returns the names of the log's files, oldest first; empty if there is no such folder. */
export function listLogFiles(folder: string): string[] {
  return selectLogFiles(listFolder(folder));
}

/** Does the same as `listLogFiles`, for long work during which the volume can stall. */
export async function listLogFilesInThread(folder: string): Promise<string[]> {
  return selectLogFiles(await listFolderInThread(folder));
}

function selectLogFiles(names: readonly string[]): string[] {
  return names.filter((name) => parseLogName(name) !== null).sort();
}

const chunkBytes = 4 * 1024 * 1024;

/**
 * Returns the content without most of the zeros with which etcd preallocates a file: each start of etcd waits for this.
 */
export function readWritten(path: string): Buffer {
  const zeros = Buffer.alloc(chunkBytes);
  using file = openDescriptor(path);
  // Only the part that is read takes memory. Joined chunks would take it twice.
  const content = Buffer.allocUnsafe(fstatSync(file.fd).size);
  for (let readBytes = 0, zeroBytes = 0; ;) {
    const chunk = content.subarray(readBytes, readBytes + chunkBytes);
    const bytes = chunk.length === 0 ? 0 : readSync(file.fd, chunk);
    readBytes += bytes;
    zeroBytes = zeros.equals(chunk) ? zeroBytes + bytes : 0;
    // Fewer zeros can be the value of a key.
    if (bytes === 0 || zeroBytes > largestRequestBytes) return content.subarray(0, readBytes);
  }
}

interface FileState extends Pick<LogState, 'memberId' | 'clusterId' | 'term' | 'commit'> {
  /** The last snapshot. */
  readonly snapshot: EntryPlace;
  /** The last entry; null if the file has none. */
  readonly entry: EntryPlace | null;
}

function readFileState(path: string, newest: boolean, verifiesAll: boolean): FileState {
  let ids = { memberId: '0', clusterId: '0' };
  let hard = { term: 0, commit: 0 };
  let snapshot: EntryPlace = { term: 0, index: 0 };
  /** Only the last of several hundred thousand entries is parsed. */
  const last: { entry?: LogRecord } = {};
  try {
    const file = readWritten(path);
    for (const record of (verifiesAll ? null : findLastRecords(file)) ?? parseRecords(file, newest)) {
      if (record.kind === recordKinds.metadata) ids = parseMetadata(record);
      else if (record.kind === recordKinds.hardState) hard = parseHardState(record);
      else if (record.kind === recordKinds.entry) last.entry = record;
      else if (record.kind === recordKinds.snapshot) snapshot = parseSnapshotPlace(record);
    }
  } catch (error) {
    throw new Error(`${path}: ${(error as Error).message}`, { cause: error });
  }
  return { ...ids, ...hard, snapshot, entry: last.entry === undefined ? null : parseEntryPlace(last.entry) };
}
