/** Tells damage in a file of the write-ahead log from the end at which a running etcd is writing. */
import type { FileHandle } from 'node:fs/promises';
import { parseCheckedRecord } from './checks.ts';
import { lengthBytes } from './records.ts';

/** A member's write-ahead log or raft snapshot is damaged. The message says where. */
export class LogDamage extends Error {
  override readonly name = 'LogDamage';
}

/** Where a reader expects the next record. */
export interface LogPosition {
  /** Of the file. */
  readonly name: string;
  readonly at: number;
  /** Of all data before. */
  readonly checksum: number;
}

/** Read at a time. The agent's other duties run between two reads. */
export const chunkBytes = 256 * 1024;

export const zeros = Buffer.alloc(chunkBytes);

export function toLogDamage({ name, at }: LogPosition): LogDamage {
  return new LogDamage(`the record at byte ${at} of member/wal/${name} is damaged`);
}

/** Returns fewer bytes if the file ends before. */
export async function readBytes(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, position);
  return buffer.subarray(0, bytesRead);
}

/**
 * Examines a position at which a reader has found no intact record. etcd writes a file from front to back, so a record
 * is complete once anything follows it. The record is therefore read after the rest of the file.
 * @returns `written` if etcd has completed the record meanwhile, and `end` if nothing follows it
 */
export async function examineStop(file: FileHandle, position: LogPosition): Promise<'written' | 'end' | 'damaged'> {
  if ((await readEndOfBrokenRecord(file, position)) === null) return 'written';
  const writtenEnd = await readEndOfWritten(file, position.at);
  const recordEnd = await readEndOfBrokenRecord(file, position);
  if (recordEnd === null) return 'written';
  return writtenEnd > recordEnd ? 'damaged' : 'end';
}

/** Returns the byte after the record at a position, as far as its length is known; null if the record is intact. */
async function readEndOfBrokenRecord(file: FileHandle, { at, checksum }: LogPosition): Promise<number | null> {
  for (let length = chunkBytes; ;) {
    const bytes = await readBytes(file, at, length);
    const record = parseCheckedRecord(bytes, 0, checksum) ?? { end: lengthBytes };
    if ('kind' in record) return null;
    if (record.end <= length || at + record.end > (await file.stat()).size) return at + record.end;
    length = record.end;
  }
}

/** Returns the byte after the last one that is not 0. */
async function readEndOfWritten(file: FileHandle, from: number): Promise<number> {
  const chunk = Buffer.allocUnsafe(chunkBytes);
  let end = from;
  for (let position = from; ;) {
    const { bytesRead } = await file.read(chunk, 0, chunkBytes, position);
    if (bytesRead === 0) return end;
    const bytes = chunk.subarray(0, bytesRead);
    if (!bytes.equals(zeros.subarray(0, bytesRead))) end = position + bytes.findLastIndex((byte) => byte !== 0) + 1;
    position += bytesRead;
  }
}
