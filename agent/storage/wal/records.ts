/**
 * etcd's write-ahead log, 2.0 to 3.7 (etcd: server/storage/wal/{decoder,encoder,wal}.go; before 3.6 server/wal, before
 * 3.5 wal).
 *
 * A log is a series of files `SEQUENCE-INDEX.wal`, both in hex; INDEX is that of the next entry when the file was
 * begun. A file is a series of frames: a length of 8 bytes, little-endian, the record, padding. The low 56 bits of the
 * length are the record's size. From 3.0 on frames are padded to 8 bytes: then the top bit is set, and bits 56 to 58
 * are the size of the padding. From 3.0 on files are preallocated with zeros, so a length of 0 is the end. The last
 * record may be torn.
 *
 * A record has a kind, a checksum and data. The checksum is the CRC-32C of the data of all records before it and its
 * own. Each file begins with a record that carries the checksum over, the metadata, and the hard state.
 */

import { crc32c } from '../crc32c.ts';
import { Entry, HardState, Metadata, walpb } from '../protobuf/messages.ts';
import { bytesIn, fieldsOf, idIn, numberIn } from '../protobuf/wire.ts';

export const recordKinds = { metadata: 1, entry: 2, hardState: 3, checksum: 4, snapshot: 5 } as const;

export interface LogRecord {
  /** One of `recordKinds`. */
  readonly kind: number;
  readonly data: Buffer;
}

/** The data of an `entry` record without its content. */
export interface EntryPlace {
  readonly term: number;
  readonly index: number;
}

/** Sectors are written atomically. A sector of zeros inside a record was never written (etcd: isTornEntry). */
const sectorBytes = 512;
export const lengthBytes = 8;

/** A record in a file. */
export interface PlacedRecord extends LogRecord {
  /** Of all data up to this record. */
  readonly checksum: number;
  /** Byte after the record and its padding. */
  readonly end: number;
}

/** Returns the place of a record, and the byte after its padding. Null: nothing was written there yet. */
function parseFrame(file: Buffer, at: number): { readonly begin: number; readonly size: number; end: number } | null {
  if (at + lengthBytes > file.length) return null;
  const high = file.readUInt32LE(at + 4);
  const size = file.readUInt32LE(at) + (high & 0xffffff) * 2 ** 32;
  if (size === 0 && high === 0) return null;
  const begin = at + lengthBytes;
  return { begin, size, end: begin + size + (high >>> 31 === 1 ? (high >>> 24) & 7 : 0) };
}

/**
 * Returns the record at a byte of a file or of a part of it, or why there is none: nothing was written there yet, or
 * the record is not complete. Its length in bytes is then in `end`, as far as it is known.
 * @param checksum of all data before it; null: the record is not verified
 */
export function parseRecordAt(
  file: Buffer,
  at: number,
  checksum: number | null,
): PlacedRecord | { readonly end: number } | null {
  const frame = parseFrame(file, at);
  if (frame === null) return null;
  const { begin, size, end } = frame;
  if (end > file.length) return { end };
  try {
    const fields = fieldsOf(file.subarray(begin, begin + size));
    const kind = numberIn(fields, walpb.Record.type);
    const sum = numberIn(fields, walpb.Record.crc);
    const data = bytesIn(fields, walpb.Record.data);
    return kind === recordKinds.checksum || checksum === null || crc32c(checksum, data) === sum
      ? { kind, data, checksum: sum, end }
      : { end };
  } catch {
    return { end };
  }
}

/** Returns the kind of a record without parsing it: a record begins with its kind, as field 1. */
const peekKind = (file: Buffer, begin: number) => file[begin + 1] ?? 0;

/**
 * Returns the last record of each kind, and verifies only these: etcd verifies all when it starts. On an instance that
 * release 1.0 booted, Node runs without its compilers, and the checksums of a full file take ten seconds.
 * @returns null if one of them, or a length, is damaged, or a sector may be missing
 */
export function findLastRecords(file: Buffer): readonly LogRecord[] | null {
  /** The byte of the last record of each kind, and that of the record before. */
  const places = new Map<number, readonly [at: number, before: number | null]>();
  let before: number | null = null;
  // etcd ends a log at a record with such a sector.
  const torn = file.indexOf(Buffer.alloc(sectorBytes));
  for (let at = 0; ;) {
    const frame = parseFrame(file, at);
    if (frame === null) break;
    if (torn >= 0 && torn < frame.end - sectorBytes) return null;
    if (frame.end > file.length) return null;
    places.set(peekKind(file, frame.begin), [at, before]);
    before = at;
    at = frame.end;
  }
  const getChecksum = (at: number) => {
    const record = parseRecordAt(file, at, null);
    return record !== null && 'kind' in record ? record.checksum : 0;
  };
  const records = [...places.values()].map(([at, previous]) =>
    parseRecordAt(file, at, previous === null ? 0 : getChecksum(previous)),
  );
  return records.every((record) => record !== null && 'kind' in record) ? records : null;
}

export interface SkimmedRecords {
  readonly snapshots: readonly LogRecord[];
  readonly lastHardState: LogRecord | null;
  /** Distance to the next record, which can be beyond the part. 0: the log ends here. */
  readonly bytes: number;
}

/**
 * Returns the records of snapshots and the last hard state in a part of a file. It skips the entries by their lengths
 * and verifies nothing, so that it takes little time.
 * @param part begins with a record
 */
export function skimRecords(part: Buffer): SkimmedRecords {
  const snapshotsAt: number[] = [];
  let hardStateAt: number | null = null;
  let at = 0;
  for (let frame = parseFrame(part, at); frame !== null; frame = parseFrame(part, at)) {
    const kind = peekKind(part, frame.begin);
    if (kind !== recordKinds.entry && frame.end > part.length) break;
    if (kind === recordKinds.snapshot) snapshotsAt.push(at);
    if (kind === recordKinds.hardState) hardStateAt = at;
    at = frame.end;
  }
  const readRecord = (position: number): LogRecord | null => {
    const record = parseRecordAt(part, position, null);
    return record !== null && 'kind' in record && isMessage(record.data) ? record : null;
  };
  return {
    snapshots: snapshotsAt.flatMap((position) => readRecord(position) ?? []),
    lastHardState: hardStateAt === null ? null : readRecord(hardStateAt),
    bytes: at,
  };
}

function isMessage(data: Buffer): boolean {
  try {
    fieldsOf(data);
    return true;
  } catch {
    return false;
  }
}

/** Number of records between two whose index is read. */
const probedEvery = 256;

/**
 * Returns a record shortly before an entry, so that a reader can skip those before it. They are not verified, which is
 * fifteen times faster on an instance that release 1.0 booted.
 * @param file or a part of it that begins with a record
 * @returns null if there is none
 */
export function findRecordBefore(file: Buffer, index: number): PlacedRecord | null {
  let found: PlacedRecord | null = null;
  let lastEntry = 0;
  let at = 0;
  for (let count = 1; ; count++) {
    const frame = parseFrame(file, at);
    // The last record can be incomplete.
    if (frame === null || frame.end > file.length) return found;
    if (count % probedEvery === 0) {
      const record = parseRecordAt(file, lastEntry, null);
      if (record === null || !('kind' in record) || record.kind !== recordKinds.entry) return found;
      if (parseEntryPlace(record).index >= index) return found;
      found = record;
    }
    if (peekKind(file, frame.begin) === recordKinds.entry) lastEntry = at;
    at = frame.end;
  }
}

/**
 * Yields the records of one file, and verifies their checksums.
 * @param newest whether it is the last file of the log. Its last record may be torn, and is skipped then, as in etcd.
 * @throws Error if a record is damaged
 */
export function* parseRecords(file: Buffer, newest: boolean): Generator<LogRecord, void, void> {
  let checksum = 0;
  for (let at = 0; ;) {
    const record = parseRecordAt(file, at, checksum);
    if (record === null) return;
    if (!('kind' in record)) {
      if (newest && (record.end > file.length || isTorn(file, at + lengthBytes, record.end))) return;
      throw new Error(`the record at byte ${at} is damaged`);
    }
    yield record;
    ({ checksum, end: at } = record);
  }
}

function isTorn(file: Buffer, begin: number, end: number): boolean {
  for (let at = begin; at < end;) {
    const next = Math.min(end, at - (at % sectorBytes) + sectorBytes);
    if (file.subarray(at, next).every((byte) => byte === 0)) return true;
    at = next;
  }
  return false;
}

export function parseEntryPlace({ data }: LogRecord): EntryPlace {
  const fields = fieldsOf(data);
  return { term: numberIn(fields, Entry.term), index: numberIn(fields, Entry.index) };
}

export function parseHardState({ data }: LogRecord): { readonly term: number; readonly commit: number } {
  const fields = fieldsOf(data);
  return { term: numberIn(fields, HardState.term), commit: numberIn(fields, HardState.commit) };
}

export function parseSnapshotPlace({ data }: LogRecord): EntryPlace {
  const fields = fieldsOf(data);
  return { term: numberIn(fields, walpb.Snapshot.term), index: numberIn(fields, walpb.Snapshot.index) };
}

/** Returns ids in lower-case hex without leading zeros. */
export function parseMetadata({ data }: LogRecord): { readonly memberId: string; readonly clusterId: string } {
  const fields = fieldsOf(data);
  return {
    memberId: idIn(fields, Metadata.nodeId).toString(16),
    clusterId: idIn(fields, Metadata.clusterId).toString(16),
  };
}

/** Returns sequence number and index from a file's name; null for other files. */
export function parseLogName(name: string): { readonly sequence: number; readonly index: number } | null {
  const [, sequence, index] = /^([0-9a-f]{16})-([0-9a-f]{16})\.wal$/.exec(name) ?? [];
  if (sequence === undefined || index === undefined) return null;
  return { sequence: Number.parseInt(sequence, 16), index: Number.parseInt(index, 16) };
}
