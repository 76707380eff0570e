/**
 * Reads a member's log for a backup, and yields only bytes that it has verified. A running etcd never reads its log, so
 * it does not notice damage, and the checksum of an upload would only preserve that.
 */
import type { FileHandle } from 'node:fs/promises';
import { crc32c } from '../crc32c.ts';
import { parseSnapshotHeader } from '../snap/file.ts';
import { LogCoverage, parseCheckedRecord } from './checks.ts';
import { chunkBytes, examineStop, LogDamage, type LogPosition, readBytes, toLogDamage, zeros } from './damage.ts';
import { lengthBytes, recordKinds } from './records.ts';

export interface VerifiedLog {
  /**
   * Yields a file of the log. The files have to come in their order. It holds one chunk or one record at a time.
   * @param bytes size of the file. Zeros replace what etcd writes after the reader has reached the end of the log
   * @throws LogDamage
   */
  readFile(file: FileHandle, name: string, bytes: number, isNewest: boolean): AsyncGenerator<Buffer>;
  /** Of the files that were read. */
  readonly coverage: LogCoverage;
}

/** @param appliedIndex an entry that the member has applied. Without it, damage at the very end looks like a torn write */
export function createVerifiedLog(appliedIndex: number): VerifiedLog {
  const coverage = new LogCoverage();
  let position: LogPosition = { name: '', at: 0, checksum: 0 };

  /** Advances over the intact records of a chunk. Returns their bytes, and the end of the next record. */
  function verifyChunk(chunk: Buffer): { readonly intactBytes: number; readonly nextEnd: number } {
    let { checksum } = position;
    let at = 0;
    let record = parseCheckedRecord(chunk, at, checksum);
    for (; record !== null && 'kind' in record; record = parseCheckedRecord(chunk, at, checksum)) {
      if (record.kind === recordKinds.checksum && !continuesChecksum(record.checksum, checksum))
        throw new LogDamage(`member/wal/${position.name} does not continue the file before it`);
      coverage.add(record);
      ({ end: at, checksum } = record);
    }
    position = { ...position, at: position.at + at, checksum };
    return { intactBytes: at, nextEnd: record?.end ?? at + lengthBytes };
  }

  /** Yields the intact records. Returns the rest of the file if that is a record which is cut short. */
  async function* readRecords(file: FileHandle, bytes: number): AsyncGenerator<Buffer, Buffer | null> {
    for (let wantedBytes = chunkBytes; ;) {
      const chunk = await readBytes(file, position.at, Math.min(wantedBytes, bytes - position.at));
      const { intactBytes, nextEnd } = verifyChunk(chunk);
      if (intactBytes > 0) yield chunk.subarray(0, intactBytes);
      if (nextEnd <= chunk.length) return null;
      if (chunk.length < wantedBytes) return chunk.subarray(intactBytes);
      wantedBytes = Math.max(chunkBytes, nextEnd - intactBytes);
    }
  }

  async function requireEndOfLog(file: FileHandle): Promise<void> {
    const stop = await examineStop(file, position);
    const lacksApplied = coverage.lastIndex < appliedIndex;
    if (stop === 'damaged' || (stop === 'end' && lacksApplied)) throw toLogDamage(position);
    if (!coverage.hasMetadata) throw new LogDamage('no record in member/wal names the member');
    if (lacksApplied) throw new Error(`etcd had not written the entry ${appliedIndex} to its WAL yet`);
  }

  /** etcd completes a file before it begins the next one. */
  async function requireEndOfFile(file: FileHandle): Promise<void> {
    const hasRecord = (await readBytes(file, position.at, lengthBytes)).some((byte) => byte !== 0);
    if (hasRecord || (await examineStop(file, position)) !== 'end') throw toLogDamage(position);
  }

  return {
    coverage,
    async *readFile(file, name, bytes, isNewest) {
      position = { ...position, name, at: 0 };
      const cutShort = yield* readRecords(file, bytes);
      await (isNewest ? requireEndOfLog(file) : requireEndOfFile(file));
      // etcd 2.x repairs a record that is cut short, but does not accept zeros.
      if (cutShort === null) yield* generateZeros(bytes - position.at);
      else if (cutShort.length > 0) yield cutShort;
    },
  };
}

/** Nothing precedes the first file, and each file of a restored log begins with 0 (storage/rewrite/archivedData.ts). */
function continuesChecksum(carried: number, before: number): boolean {
  return carried === before || before === 0 || carried === 0;
}

function* generateZeros(bytes: number): Generator<Buffer> {
  for (let left = bytes; left > 0; left -= chunkBytes) yield zeros.subarray(0, left);
}

/**
 * Yields the file of a raft snapshot. It holds the v2 store, so it can be large.
 * @throws LogDamage at the end, unless the bytes have their checksum
 */
export async function* readVerifiedSnapshot(file: FileHandle, name: string): AsyncGenerator<Buffer> {
  let chunk = await readBytes(file, 0, chunkBytes);
  const header = parseSnapshotHeader(chunk);
  let checksum = 0;
  let position = 0;
  for (; header !== null && chunk.length > 0; chunk = await readBytes(file, position, chunkBytes)) {
    checksum = crc32c(checksum, position === 0 ? chunk.subarray(header.bytes) : chunk);
    position += chunk.length;
    yield chunk;
  }
  if (checksum !== header?.checksum || position !== header.bytes + header.dataBytes)
    throw new LogDamage(`the raft snapshot member/snap/${name} is damaged`);
}

/** Reads verified content to its end, and discards it. Returns the damage that it has, if any. */
export async function findDamageIn(content: AsyncIterable<unknown>): Promise<LogDamage | null> {
  try {
    for await (const _ of content);
    return null;
  } catch (error) {
    if (error instanceof LogDamage) return error;
    throw error;
  }
}
