import type { LogRecord } from '#storage/wal/records.ts';
import { createLogWriter } from '#storage/wal/writer.ts';

/** Encodes the first file of a log. @param padded as createLogWriter */
export function logFile(records: Iterable<LogRecord>, padded: boolean): Buffer {
  const { begin, add } = createLogWriter(padded);
  return Buffer.concat([begin, ...[...records].map(add)]);
}

/** Returns a copy in which the bit with this number is inverted. */
export function withWrongBit(file: Buffer, bit: number): Buffer {
  const copy = Buffer.from(file);
  copy.writeUInt8(file.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
  return copy;
}
