/** Writes a file of etcd's write-ahead log. `records.ts` describes the format. */

import { crc32c } from '../crc32c.ts';
import { HardState, Metadata, walpb } from '../protobuf/messages.ts';
import { messageOf } from '../protobuf/wire.ts';
import { type LogRecord, recordKinds } from './records.ts';

/**
 * Returns functions that encode the frames of a log's first file in order. Checksums start at 0.
 * @param padded the format from 3.0 on, which earlier releases cannot read
 */
export function createLogWriter(padded: boolean): {
  readonly begin: Buffer;
  readonly add: (record: LogRecord) => Buffer;
} {
  let checksum = 0;
  return {
    begin: encodeFrame(recordKinds.checksum, 0, undefined, padded),
    add({ kind, data }) {
      checksum = crc32c(checksum, data);
      return encodeFrame(kind, checksum, data, padded);
    },
  };
}

export function buildMetadataRecord(member: bigint, cluster: bigint): LogRecord {
  return { kind: recordKinds.metadata, data: messageOf(Metadata, { nodeId: member, clusterId: cluster }) };
}

export function buildHardStateRecord(term: number, commit: number): LogRecord {
  return { kind: recordKinds.hardState, data: messageOf(HardState, { term, vote: 0, commit }) };
}

export function logName(sequence: number, index: number): string {
  return `${[sequence, index].map((number) => number.toString(16).padStart(16, '0')).join('-')}.wal`;
}

function encodeFrame(kind: number, checksum: number, data: Buffer | undefined, padded: boolean): Buffer {
  const record = messageOf(walpb.Record, { type: kind, crc: checksum, data });
  const padding = padded ? -record.length & 7 : 0;
  const length = Buffer.alloc(8);
  length.writeUInt32LE(record.length);
  if (padding > 0) length[7] = 0x80 | padding;
  return Buffer.concat([length, record, Buffer.alloc(padding)]);
}
