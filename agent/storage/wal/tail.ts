/** Reads the entries that a running etcd appends to its write-ahead log. */
import type { FileHandle } from 'node:fs/promises';
import { parseCheckedRecord } from './checks.ts';
import { examineStop, type LogPosition, toLogDamage } from './damage.ts';
import { getLogFilesOnDisk, type LogFiles } from './files.ts';
import {
  findRecordBefore,
  type LogRecord,
  lengthBytes,
  parseEntryPlace,
  parseHardState,
  parseLogName,
  recordKinds,
} from './records.ts';

/** The next entry is no longer in the log, or never was: the leader sent a snapshot instead. */
export class LogGap extends Error {
  /** Of the first entry that is missing. */
  readonly index: number;

  constructor(index: number) {
    super(`the WAL lacks the entry ${index}`);
    this.index = index;
  }
}

export interface LogTail {
  /** Index of the first entry that was not returned yet. */
  readonly next: number;
  /**
   * Returns entries from `next` up to this index in order, as far as they are in the log: at least one of them, and
   * about `readBytes` at most.
   * @param commit index of an entry that is committed: later ones can still be replaced
   * @throws LogGap if the log does not have the next entry; LogDamage if the newest file is damaged before it
   */
  read(commit: number): Promise<readonly LogRecord[]>;
  /** As `read`, but the next call returns these entries again. */
  peek(commit: number): Promise<readonly LogRecord[]>;
}

/**
 * The rest stays on the disk until the next call. With the chunk that exceeds this, the entries still fit into one
 * request to S3 (awsObjects.ts), instead of four.
 */
export const readBytes = 6 * 1024 * 1024;
/** Read from the disk at a time. */
const chunkBytes = 1024 * 1024;

/** @param first index of the first entry to return */
export function createLogTail(dataDir: string, first: number, files: LogFiles = getLogFilesOnDisk(dataDir)): LogTail {
  // Reused, since Node frees large buffers late, and a new leader reads a whole file.
  const chunk = Buffer.allocUnsafe(chunkBytes);
  let next = first;
  /** Entries from `next` on. */
  let entries: LogRecord[] = [];
  let file: LogPosition | null = null;
  /** Whether the last read has stopped at something else than zeros or the end of the file. */
  let isAtBrokenRecord = false;

  /** Highest commit index in the part of the log that was read: what follows cannot replace an entry up to it. */
  let settled = 0;

  const isFull = () => settled >= next && entries.reduce((sum, { data }) => sum + data.length, 0) >= readBytes;

  function useFile<Result>(name: string, read: (handle: FileHandle) => Promise<Result>): Promise<Result> {
    return files.use(name, read).catch((error: NodeJS.ErrnoException) => {
      // etcd deletes old files.
      throw error.code === 'ENOENT' ? new LogGap(next + entries.length) : error;
    });
  }

  /** Returns whether the reader has stopped at damage. That reads the rest of the file, so it needs a suspicion. */
  async function isDamagedAt(position: LogPosition, commit: number): Promise<boolean> {
    if (!isAtBrokenRecord && next + entries.length > commit) return false;
    return (await useFile(position.name, (handle) => examineStop(handle, position))) === 'damaged';
  }

  /** Reads what was appended to the current file. Returns whether there was something. */
  async function readFile(handle: FileHandle): Promise<boolean> {
    if (file === null) return false;
    const { at: begin } = file;
    // The file is filled with zeros, and most rounds find a few entries before them.
    for (let bytes = chunkBytes / 16; ;) {
      const { buffer, bytesRead } = await handle.read(
        bytes > chunkBytes ? Buffer.allocUnsafe(bytes) : chunk,
        0,
        bytes,
        file.at,
      );
      const wanted = consume(buffer.subarray(0, bytesRead));
      if (wanted === 0 || bytesRead < bytes || isFull()) return file.at > begin;
      bytes = Math.max(chunkBytes, wanted);
    }
  }

  /**
   * Takes the records in bytes that were read at the current place in the file.
   * @returns how many bytes to read next from the new place; 0: nothing more was written
   */
  function consume(bytes: Buffer): number {
    if (file === null) return 0;
    // A new leader begins in the middle of a file.
    const before = entries.length === 0 ? findRecordBefore(bytes, next) : null;
    let { end: at, checksum } = before ?? { end: 0, checksum: file.checksum };
    let record = parseCheckedRecord(bytes, at, checksum);
    for (; record !== null && 'kind' in record; record = parseCheckedRecord(bytes, at, checksum)) {
      if (record.kind === recordKinds.entry) append(record);
      if (record.kind === recordKinds.hardState) settled = Math.max(settled, parseHardState(record).commit);
      ({ end: at, checksum } = record);
    }
    file = { ...file, at: file.at + at, checksum };
    isAtBrokenRecord = record !== null;
    // A chunk can end within a record, or within its length.
    const end = record?.end ?? at + lengthBytes;
    return end > bytes.length ? end - at : 0;
  }

  function append(record: LogRecord): void {
    const { index } = parseEntryPlace(record);
    if (index < next) return;
    if (index > next + entries.length) throw new LogGap(next + entries.length);
    // A new leader replaces entries that were not committed.
    entries.length = index - next;
    entries.push({ kind: record.kind, data: Buffer.from(record.data) });
  }

  function firstFile(): string {
    const name = files.list().findLast((one) => (parseLogName(one)?.index ?? 0) <= next);
    if (name === undefined) throw new LogGap(next);
    return name;
  }

  /** Reads the new records. Returns the index up to which the entries that were read are committed. */
  async function readUpTo(commit: number): Promise<number> {
    file ??= { name: firstFile(), at: 0, checksum: 0 };
    while (!isFull()) {
      // Listed first: etcd appends to a file until it begins the next one.
      const name: string = file.name;
      const following: string | undefined = files.list().find((one) => one > name);
      if (await useFile(name, readFile)) continue;
      if (await isDamagedAt(file, commit)) {
        // The records behind the damage may have replaced the entries that are not settled.
        entries = entries.slice(0, Math.max(0, settled - next + 1));
        if (entries.length > 0) return commit;
        if (following === undefined) throw toLogDamage(file);
      }
      if (following === undefined) return commit;
      file = { name: following, at: 0, checksum: 0 };
    }
    return Math.min(commit, settled);
  }

  async function peek(commit: number): Promise<readonly LogRecord[]> {
    const last = await readUpTo(commit);
    return entries.slice(0, Math.max(0, last - next + 1));
  }

  return {
    peek,
    get next() {
      return next;
    },
    async read(commit) {
      const committed = await peek(commit);
      entries = entries.slice(committed.length);
      next += committed.length;
      return committed;
    },
  };
}
