import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from '@jest/globals';
import { LogDamage } from '#storage/wal/damage.ts';
import { type LogRecord, parseEntryPlace, recordKinds } from '#storage/wal/records.ts';
import { createLogTail, LogGap, type LogTail } from '#storage/wal/tail.ts';
import { newFolder } from '../../../folders.ts';
import { message } from '../../../protobuf.ts';
import { openFilesIn } from '../../host/openFiles.ts';
import { logFile, withWrongBit } from '../../logFile.ts';

let dataDir: string;
beforeEach(() => {
  dataDir = newFolder();
  mkdirSync(join(dataDir, 'member/wal'), { recursive: true });
});

const entry = (index: number, term = 1, bytes = 1) => ({
  kind: recordKinds.entry,
  data: message([0, term, index, Buffer.alloc(bytes, 1)]),
});
const commit = (index: number) => ({ kind: recordKinds.hardState, data: message([1, 0, index]) });
/** Of the file that begins with this index. */
const pathOf = (index: number) => {
  const hex = index.toString(16).padStart(16, '0');
  return join(dataDir, 'member/wal', `${hex}-${hex}.wal`);
};
const write = (index: number, ...records: LogRecord[]) => writeFileSync(pathOf(index), logFile(records, true));
/** Returns the entries as `index.term`. */
const read = async (tail: LogTail, upTo: number) =>
  (await tail.read(upTo)).map(parseEntryPlace).map(({ index, term }) => `${index}.${term}`);

test('each committed entry is returned once, across files, and never one that a new leader has replaced', async () => {
  write(0, entry(1), entry(2), entry(3), entry(4));
  const tail = createLogTail(dataDir, 2);
  expect([await read(tail, 0), await read(tail, 2), tail.next]).toEqual([[], ['2.1'], 3]);
  write(0, entry(1), entry(2), entry(3), entry(4), entry(3, 2));
  expect(await read(tail, 9)).toEqual(['3.2']);
  write(4, commit(3), entry(4, 2));
  write(5, commit(4), entry(5, 2));
  expect([await read(tail, 9), await read(tail, 9), tail.next]).toEqual([['4.2', '5.2'], [], 6]);
  expect(openFilesIn(dataDir)).toEqual([]);
});

test('a record that is half written is returned once it is complete', async () => {
  writeFileSync(pathOf(0), logFile([entry(1), entry(2)], true).subarray(0, -4));
  const tail = createLogTail(dataDir, 1);
  expect(await read(tail, 2)).toEqual(['1.1']);
  write(0, entry(1), entry(2));
  expect(await read(tail, 2)).toEqual(['2.1']);
});

test.each([
  ['at the first entry of a file', 5],
  ['in the middle of a long file', 590],
])('reading begins %s', async (_, first) => {
  write(5, ...Array.from({ length: 600 }, (_, at) => entry(5 + at)));
  expect(await read(createLogTail(dataDir, first), first + 1)).toEqual([`${first}.1`, `${first + 1}.1`]);
});

test('entries that are not in the log are a gap', async () => {
  write(5, entry(5));
  const [tail, behind] = [createLogTail(dataDir, 5), createLogTail(dataDir, 5)];
  await expect(createLogTail(dataDir, 4).read(9)).rejects.toEqual(new LogGap(4));
  await behind.read(4);
  write(5, entry(5), entry(7));
  await expect(tail.read(9)).rejects.toEqual(new LogGap(6));
  rmSync(pathOf(5));
  await expect(behind.read(9)).rejects.toEqual(new LogGap(6));
});

test('whichever byte is wrong, only committed entries are returned, and the reader never stops silently', async () => {
  const committed = [entry(1), entry(2, 2), entry(3, 2)];
  const records = [entry(1), commit(1), entry(2, 1), entry(2, 2), commit(2), entry(3, 2)];
  const file = logFile([...records, commit(3), entry(4, 2, 200)], true);
  writeFileSync(pathOf(0), file);
  for (let bit = 0; bit < 8 * logFile(records, true).length; bit += 8) {
    writeFileSync(pathOf(0), withWrongBit(file, bit), { flag: 'r+' });
    const tail = createLogTail(dataDir, 1);
    const returned: LogRecord[] = [];
    try {
      for (let round = 0; round < 3 && tail.next <= 3; round++) returned.push(...(await tail.read(3)));
      expect([bit, tail.next]).toEqual([bit, 4]);
    } catch (error) {
      if (!(error instanceof LogDamage)) throw error;
    }
    expect([bit, returned]).toEqual([bit, committed.slice(0, returned.length)]);
  }
});

test('damage in an older file is a gap after the entries that are known to be committed', async () => {
  const intact = [entry(1), commit(1), entry(2, 1)];
  const at = logFile(intact, true).length;
  writeFileSync(pathOf(0), logFile([...intact, entry(2, 2), commit(2)], true).fill(0, at, at + 16));
  write(3, commit(2), entry(3, 2));
  const tail = createLogTail(dataDir, 1);
  expect(await read(tail, 3)).toEqual(['1.1']);
  await expect(tail.read(3)).rejects.toEqual(new LogGap(2));
});

test('a file that cannot be opened is no gap', async () => {
  symlinkSync(pathOf(0), pathOf(0));
  await expect(createLogTail(dataDir, 1).read(1)).rejects.toMatchObject({ code: 'ELOOP' });
});

test('records long before the first entry are skipped without verification', async () => {
  const file = logFile([entry(1, 1, 20), ...Array.from({ length: 600 }, (_, at) => entry(2 + at))], true);
  file[file.indexOf(Buffer.alloc(20, 1)) + 10] = 2;
  writeFileSync(pathOf(0), file);
  expect(await read(createLogTail(dataDir, 590), 590)).toEqual(['590.1']);
});

test('a call continues beyond 8 MiB until an entry is committed', async () => {
  const large = (...indexes: number[]) => indexes.map((index) => entry(index, 1, 1_100_000));
  write(0, ...large(1, 2, 3, 4, 5, 6, 7, 8, 9), commit(1), ...large(10, 11), commit(11));
  expect(await read(createLogTail(dataDir, 1), 11)).toEqual(['1.1']);
});

test('a call stops after about 8 MiB, and then returns only entries that the rest cannot replace', async () => {
  const large = [1, 2, 3, 4, 5, 6, 7, 8].map((index) => entry(index, 1, 1_100_000));
  write(0, ...large.slice(0, 7), commit(6), commit(0), ...large.slice(7), entry(7, 2));
  const tail = createLogTail(dataDir, 1);
  expect(await read(tail, 7)).toEqual(['1.1', '2.1', '3.1', '4.1', '5.1', '6.1']);
  expect(await read(tail, 7)).toEqual(['7.2']);
});

test('a record is returned whose length lies across two reads of 1 MiB', async () => {
  const overhead = logFile([entry(1, 1, 100_000)], false).length - 100_000;
  // The length of the checksum varies by a byte or two.
  writeFileSync(pathOf(0), logFile([entry(1, 1, 1_048_572 - overhead), entry(2)], false));
  expect(await read(createLogTail(dataDir, 1), 2)).toEqual(['1.1', '2.1']);
});
