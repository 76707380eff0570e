/**
 * Reads a zip file by ranges. The sections in the comments are those of PKWARE's APPNOTE.TXT, and all numbers are
 * little-endian. Only the directory at the end says where an entry ends: Go writes the sizes after the data, behind a
 * signature that the data can contain too.
 */
import { buffer } from 'node:stream/consumers';
import { crc32, createInflateRaw } from 'node:zlib';
import { unpackHint } from '../decide/fileKinds.ts';
import { type Chunks, decompressWith, zlibOptions } from './decompress.ts';
import { reportDamage, UnusableFile } from './unusableFile.ts';

/**
 * Opens a file, or a part of it.
 * @param range as in HTTP: `FIRST-LAST`, or `-COUNT` for the last bytes
 */
export type OpenFile = (range?: string) => Promise<Chunks>;

export interface ZipEntry {
  readonly name: string;
  readonly isEncrypted: boolean;
  readonly method: number;
  readonly crc: number;
  readonly bytes: number;
  readonly packedBytes: number;
  /** Position of its local header. */
  readonly at: number;
}

/** The signature of each record, and the bytes of its fixed part (4.3.7, 4.3.12 and 4.3.14 to 4.3.16). */
const records = {
  local: { signature: 0x04034b50, bytes: 30 },
  entry: { signature: 0x02014b50, bytes: 46 },
  end64: { signature: 0x06064b50, bytes: 56 },
  locator: { signature: 0x07064b50, bytes: 20 },
  end: { signature: 0x06054b50, bytes: 22 },
} as const;
type RecordKind = (typeof records)[keyof typeof records];

const methods = { stored: 0, deflate: 8 };
const longestComment = 0xffff;
/** A field with this value is in the zip64 extension. */
const inZip64 = 0xffffffff;
/** Each entry costs two requests, and the directory is read into memory. */
const most = { entries: 100, directoryBytes: 1024 ** 2 };

const damaged = (detail: string) => reportDamage('zip', detail);

/**
 * Returns the entries that have content.
 * @throws UnusableFile if the directory is damaged or too long
 */
export async function listZipEntries(open: OpenFile): Promise<readonly ZipEntry[]> {
  const { at, bytes } = await locateDirectory(open);
  const tooMany = `it is a zip archive with more than ${most.entries} files. ${unpackHint}`;
  if (bytes > most.directoryBytes) throw new UnusableFile(tooMany);
  const entries: ZipEntry[] = [];
  for (let rest = await readRange(open, at, bytes); rest.length > 0;) {
    if (!isRecord(rest, 0, records.entry)) throw damaged('its directory has an invalid entry');
    const extraAt = records.entry.bytes + rest.readUInt16LE(28);
    const commentAt = extraAt + rest.readUInt16LE(30);
    const entry = parseEntry(rest.subarray(0, extraAt), rest.subarray(extraAt, commentAt));
    if (entry.bytes > 0) entries.push(entry);
    rest = rest.subarray(commentAt + rest.readUInt16LE(32));
  }
  if (entries.length > most.entries) throw new UnusableFile(tooMany);
  return entries;
}

async function locateDirectory(open: OpenFile): Promise<{ readonly at: number; readonly bytes: number }> {
  const tail = await buffer(await open(`-${records.locator.bytes + records.end.bytes + longestComment}`));
  const isEnd = (at: number) =>
    isRecord(tail, at, records.end) && at + records.end.bytes + tail.readUInt16LE(at + 20) <= tail.length;
  const end = tail.findLastIndex((_, at) => isEnd(at));
  if (end < 0) throw damaged('it has no directory');
  const locator = end - records.locator.bytes;
  if (!isRecord(tail, locator, records.locator))
    return { bytes: tail.readUInt32LE(end + 12), at: tail.readUInt32LE(end + 16) };
  const end64 = await readRecord(open, readLong(tail, locator + 8), records.end64);
  return { bytes: readLong(end64, 40), at: readLong(end64, 48) };
}

/** @param header with the name */
function parseEntry(header: Buffer, extra: Buffer): ZipEntry {
  const longs = readZip64Fields(extra);
  function readField(at: number): number {
    const value = header.readUInt32LE(at) === inZip64 ? longs.shift() : header.readUInt32LE(at);
    if (value === undefined) throw damaged('an entry lacks its zip64 size');
    return value;
  }
  return {
    name: header.toString('utf8', records.entry.bytes),
    isEncrypted: (header.readUInt16LE(8) & 1) === 1,
    method: header.readUInt16LE(10),
    crc: header.readUInt32LE(16),
    // The extension has them in this order (4.5.3).
    bytes: readField(24),
    packedBytes: readField(20),
    at: readField(42),
  };
}

/** Each extension begins with its id and its length. That of zip64 has the id 1 (4.5.1). */
function readZip64Fields(extra: Buffer): number[] {
  for (let at = 0; at + 4 <= extra.length; at += 4 + extra.readUInt16LE(at + 2)) {
    if (extra.readUInt16LE(at) !== 1) continue;
    const fields = extra.subarray(at + 4, at + 4 + extra.readUInt16LE(at + 2));
    return Array.from({ length: Math.floor(fields.length / 8) }, (_, index) => readLong(fields, index * 8));
  }
  return [];
}

/**
 * Yields the content of an entry, and verifies it at its end.
 * @throws UnusableFile if it is damaged, encrypted, or compressed with another method than deflate
 */
export async function* readZipEntry(open: OpenFile, entry: ZipEntry): AsyncGenerator<Buffer> {
  const { method, packedBytes } = entry;
  if (entry.isEncrypted) throw new UnusableFile(`it is an encrypted zip archive. ${unpackHint}`);
  if (method !== methods.stored && method !== methods.deflate)
    throw new UnusableFile(`it is a zip archive with the compression method ${method}, and not deflate. ${unpackHint}`);
  const local = await readRecord(open, entry.at, records.local);
  const start = entry.at + records.local.bytes + local.readUInt16LE(26) + local.readUInt16LE(28);
  const packed = await openRange(open, start, packedBytes);
  const content = method === methods.stored ? packed : decompressWith(createInflateRaw(zlibOptions), 'zip', packed);
  let [crc, bytes] = [0, 0];
  for await (const chunk of content) {
    [crc, bytes] = [crc32(chunk, crc), bytes + chunk.length];
    if (bytes > entry.bytes) break;
    yield chunk;
  }
  if (crc !== entry.crc || bytes !== entry.bytes) throw damaged('an entry has a wrong checksum or size');
}

async function readRecord(open: OpenFile, at: number, kind: RecordKind): Promise<Buffer> {
  const record = await readRange(open, at, kind.bytes);
  if (!isRecord(record, 0, kind)) throw damaged(`it has no header at byte ${at}`);
  return record;
}

async function readRange(open: OpenFile, at: number, bytes: number): Promise<Buffer> {
  return bytes === 0 ? Buffer.alloc(0) : buffer(await openRange(open, at, bytes));
}

/** S3 answers a range that it cannot parse with the whole object, and one beyond the end with `InvalidRange`. */
async function openRange(open: OpenFile, at: number, bytes: number): Promise<Chunks> {
  const outside = damaged(`it has no data at byte ${at}`);
  if (bytes === 0 || !Number.isSafeInteger(at + bytes)) throw outside;
  return open(`${at}-${at + bytes - 1}`).catch((error: Error) => {
    throw error.name === 'InvalidRange' ? outside : error;
  });
}

function isRecord(bytes: Buffer, at: number, kind: RecordKind): boolean {
  return at >= 0 && at + kind.bytes <= bytes.length && bytes.readUInt32LE(at) === kind.signature;
}

const readLong = (bytes: Buffer, at: number) => Number(bytes.readBigUInt64LE(at));
