/** The file of a raft snapshot, `member/snap/TERM-INDEX.snap`, and its record in the write-ahead log. Pure. */
import { crc32c } from '../crc32c.ts';
import { bytesIn, decode, fieldsOf, messageOf, numberIn, peekField } from '../protobuf/wire.ts';
import type { Configuration } from '../rewrite/soleMember.ts';
import { type EntryPlace, ofSnapshotRecord } from '../wal/records.ts';

/** Field numbers of snappb.snapshot, raftpb.Snapshot and raftpb.SnapshotMetadata. */
const ofFile = { checksum: 1, data: 2 } as const;
const ofSnapshot = { store: 1, metadata: 2 } as const;
const ofMetadata = { confState: 1, index: 2, term: 3 } as const;
/** raftpb.ConfState */
const confStateFields = {
  voters: { number: 1, kind: 'integer', repeated: true },
  learners: { number: 2, kind: 'integer', repeated: true },
} as const;

export interface SnapshotContent extends EntryPlace {
  /** The v2 store as JSON. */
  readonly store: Buffer;
  /** The members. Before 3.5, only the file has them, and its record in the log does not. */
  readonly confState: Buffer;
}

export function hasRightChecksum(file: Buffer): boolean {
  const fields = fieldsOf(file);
  return crc32c(0, bytesIn(fields, ofFile.data)) === numberIn(fields, ofFile.checksum);
}

export interface SnapshotHeader {
  /** Size of the header. The rest of the file is the data. */
  readonly bytes: number;
  readonly dataBytes: number;
  /** Of the data. */
  readonly checksum: number;
}

/**
 * @param beginning the first bytes of the file
 * @returns null if the file does not begin like a snapshot
 */
export function parseSnapshotHeader(beginning: Buffer): SnapshotHeader | null {
  const checksum = peekField(beginning, 0, ofFile.checksum, 'integer');
  if (checksum === null) return null;
  const data = peekField(beginning, checksum.end, ofFile.data, 'bytes');
  return data && { bytes: data.end, dataBytes: data.value, checksum: checksum.value };
}

/** Returns the content of a snapshot file. It does not verify the checksum. */
export function parseSnapshotFile(file: Buffer): SnapshotContent {
  const snapshot = fieldsOf(bytesIn(fieldsOf(file), ofFile.data));
  const metadata = fieldsOf(bytesIn(snapshot, ofSnapshot.metadata));
  return {
    store: bytesIn(snapshot, ofSnapshot.store),
    confState: bytesIn(metadata, ofMetadata.confState),
    index: numberIn(metadata, ofMetadata.index),
    term: numberIn(metadata, ofMetadata.term),
  };
}

export function encodeSnapshotFile(content: SnapshotContent): Buffer {
  const data = messageOf(ofSnapshot, { store: content.store, metadata: messageOf(ofMetadata, content) });
  return messageOf(ofFile, { checksum: crc32c(0, data), data });
}

/** Returns the data of the snapshot's record in the log. */
export function encodeSnapshotRecord(content: EntryPlace & Partial<SnapshotContent>): Buffer {
  return messageOf(ofSnapshotRecord, content);
}

export function parseConfiguration({ confState }: SnapshotContent): Configuration {
  const { voters = [], learners = [] } = decode(confStateFields, confState) as Record<string, string[]>;
  return { voters: new Set(voters.map(BigInt)), learners: new Set(learners.map(BigInt)) };
}
