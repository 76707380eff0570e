/** Writes the log and the raft snapshots of a data directory. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { crc32c } from '#storage/crc32c.ts';
import { type LogRecord, recordKinds } from '#storage/wal/records.ts';
import { message } from '../../../protobuf.ts';

export const metadata: LogRecord = { kind: recordKinds.metadata, data: message([0xa1, 0xc1]) };
export const hardState = (term: number, commit: number) => ({
  kind: recordKinds.hardState,
  data: message([term, 0, commit]),
});
export const entry = (term: number, index: number, data: Buffer = Buffer.from('x')) => ({
  kind: recordKinds.entry,
  data: message([0, term, index, data]),
});
export const snapshot = (term: number, index: number) => ({ kind: recordKinds.snapshot, data: message([index, term]) });

const hex = (...numbers: number[]) => numbers.map((number) => number.toString(16).padStart(16, '0')).join('-');
export const logName = (sequence: number, index = 0) => `${hex(sequence, index)}.wal`;
export const snapName = (term: number, index: number) => `${hex(term, index)}.snap`;

/** Writes a file below `member`. @returns its path */
export function writeIn(dataDir: string, name: string, content: string | Buffer): string {
  const path = join(dataDir, 'member', name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  return path;
}

/** Writes a raft snapshot with the only voter a1. */
export function writeSnapshot(dataDir: string, term: number, index: number, store = '{}'): void {
  const data = message([Buffer.from(store), message([message([0xa1]), index, term])]);
  writeIn(dataDir, `snap/${snapName(term, index)}`, message([crc32c(0, data), data]));
}
