/**
 * Checks what the checksums of etcd's write-ahead log do not cover: the length and the kind of a record, and whether
 * records are missing. `records.ts` describes the format. Pure.
 */
import { Entry, HardState, Metadata, walpb } from '../protobuf/messages.ts';
import { fieldsOf, numberIn, peekField } from '../protobuf/wire.ts';
import {
  type EntryPlace,
  type LogRecord,
  lengthBytes,
  parseEntryPlace,
  parseHardState,
  parseRecordAt,
  parseSnapshotPlace,
  recordKinds,
} from './records.ts';

/** A record begins with its kind, its checksum and the length of its data. Each is a tag and at most five bytes. */
const headBytes = 18;
const mostPaddingBytes = 7;
/** raftpb.EntryType: EntryConfChangeV2 */
const lastEntryType = 2;

/**
 * As `parseRecordAt`, and also rejects a wrong kind or length. `end` is beyond `bytes` only if reading more can help, so
 * a damaged length takes no memory.
 */
export function parseCheckedRecord(bytes: Buffer, at: number, checksum: number): ReturnType<typeof parseRecordAt> {
  const record = parseRecordAt(bytes, at, checksum);
  if (record === null) return null;
  if ('kind' in record) return fitsItsKind(record) ? record : { end: record.end };
  const begin = at + lengthBytes;
  const head = bytes.subarray(begin, begin + headBytes);
  const longestEnd = begin + headBytes + (head.length < headBytes ? 0 : parseDataLength(head) + mostPaddingBytes);
  return { end: Math.min(record.end, longestEnd) };
}

/** Returns the length of the data that the beginning of a record declares; 0 if it declares none. */
function parseDataLength(head: Buffer): number {
  const kind = peekField(head, 0, walpb.Record.type, 'integer');
  const checksum = kind && peekField(head, kind.end, walpb.Record.crc, 'integer');
  const data = checksum && peekField(head, checksum.end, walpb.Record.data, 'bytes');
  return data?.value ?? 0;
}

/** One wrong bit turns a hard state into an entry, which would replace the last committed one. */
function fitsItsKind({ kind, data }: LogRecord): boolean {
  if (kind === recordKinds.checksum) return data.length === 0;
  const fields = fieldsOf(data);
  switch (kind) {
    case recordKinds.entry: {
      // A hard state has the vote in place of the term: 0, or an id of 64 bits.
      const term = numberIn(fields, Entry.term);
      const hasTerm = Number.isSafeInteger(term) && (term > 0 || numberIn(fields, Entry.index) === 0);
      return hasTerm && numberIn(fields, Entry.type) <= lastEntryType;
    }
    case recordKinds.hardState:
      return fields.length <= HardState.commit + 1;
    case recordKinds.snapshot:
      return typeof fields[walpb.Snapshot.confState] !== 'number';
    case recordKinds.metadata:
      return fields.length <= Metadata.clusterId + 1;
    default:
      return false;
  }
}

/** Which entries the records of a log contain. */
export class LogCoverage {
  /** Index of the last entry, or of a later snapshot from the leader. */
  lastIndex = 0;
  /** The log has every entry after this index. A raft snapshot has to supply the others. */
  unbrokenAfter = 0;
  /** Whether a record names the member and its cluster. */
  hasMetadata = false;
  #commit = 0;
  readonly #snapshots: EntryPlace[] = [];

  /** Records have to come in their order. */
  add(record: LogRecord): void {
    if (record.kind === recordKinds.metadata) this.hasMetadata = true;
    if (record.kind === recordKinds.entry) this.#addEntry(parseEntryPlace(record));
    if (record.kind === recordKinds.hardState) this.#commit = parseHardState(record).commit;
    if (record.kind === recordKinds.snapshot) this.#addSnapshot(parseSnapshotPlace(record));
  }

  /** Returns whether a restore would accept this raft snapshot (etcd: wal.go, ValidSnapshotEntries). */
  hasCommitted(snapshot: EntryPlace): boolean {
    const isRecorded = this.#snapshots.some(({ index, term }) => index === snapshot.index && term === snapshot.term);
    return isRecorded && snapshot.index <= this.#commit;
  }

  #addEntry({ index }: EntryPlace): void {
    if (index > this.lastIndex + 1 || index <= this.unbrokenAfter) this.unbrokenAfter = index - 1;
    this.lastIndex = index;
  }

  #addSnapshot(snapshot: EntryPlace): void {
    this.#snapshots.push(snapshot);
    if (snapshot.index <= this.lastIndex) return;
    this.unbrokenAfter = snapshot.index;
    this.lastIndex = snapshot.index;
  }
}
