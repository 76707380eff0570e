/** The file of a raft snapshot, `member/snap/TERM-INDEX.snap`, and its record in the write-ahead log. Pure. */

import { crc32c } from '../crc32c.ts';
import { ConfState, Snapshot, SnapshotMetadata, snappb, walpb } from '../protobuf/messages.ts';
import { bytesIn, decode, fieldsOf, messageOf, numberIn, peekField } from '../protobuf/wire.ts';
import type { Configuration } from '../rewrite/soleMember.ts';
import type { EntryPlace } from '../wal/records.ts';

const confStateFields = {
  voters: { number: ConfState.voters, kind: 'integer', repeated: true },
  learners: { number: ConfState.learners, kind: 'integer', repeated: true },
} as const;

export interface SnapshotContent extends EntryPlace {
  /** The v2 store as JSON. */
  readonly store: Buffer;
  /** The members. Before 3.5, only the file has them, and its record in the log does not. */
  readonly confState: Buffer;
}

export function hasRightChecksum(file: Buffer): boolean {
  const fields = fieldsOf(file);
  return crc32c(0, bytesIn(fields, snappb.Snapshot.data)) === numberIn(fields, snappb.Snapshot.crc);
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
  const checksum = peekField(beginning, 0, snappb.Snapshot.crc, 'integer');
  if (checksum === null) return null;
  const data = peekField(beginning, checksum.end, snappb.Snapshot.data, 'bytes');
  return data && { bytes: data.end, dataBytes: data.value, checksum: checksum.value };
}

/** Returns the content of a snapshot file. It does not verify the checksum. */
export function parseSnapshotFile(file: Buffer): SnapshotContent {
  const snapshot = fieldsOf(bytesIn(fieldsOf(file), snappb.Snapshot.data));
  const metadata = fieldsOf(bytesIn(snapshot, Snapshot.metadata));
  return {
    store: bytesIn(snapshot, Snapshot.data),
    confState: bytesIn(metadata, SnapshotMetadata.confState),
    index: numberIn(metadata, SnapshotMetadata.index),
    term: numberIn(metadata, SnapshotMetadata.term),
  };
}

export function encodeSnapshotFile(content: SnapshotContent): Buffer {
  const data = messageOf(Snapshot, { data: content.store, metadata: messageOf(SnapshotMetadata, content) });
  return messageOf(snappb.Snapshot, { crc: crc32c(0, data), data });
}

/** Returns the data of the snapshot's record in the log. */
export function encodeSnapshotRecord(content: EntryPlace & Partial<SnapshotContent>): Buffer {
  return messageOf(walpb.Snapshot, content);
}

export function parseConfiguration({ confState }: SnapshotContent): Configuration {
  const { voters = [], learners = [] } = decode(confStateFields, confState) as Record<string, string[]>;
  return { voters: new Set(voters.map(BigInt)), learners: new Set(learners.map(BigInt)) };
}
