/** The end of unusual logs. etcdLog.slow.test.ts reads logs of real etcd. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from '@jest/globals';
import type { LogRecord } from '#storage/wal/records.ts';
import { readLogState } from '#storage/wal/state.ts';
import { newFolder } from '../../../folders.ts';
import { logFile } from '../../logFile.ts';
import { entry, hardState, metadata, snapshot, writeIn } from './logRecords.ts';

let folder: string;
beforeEach(() => {
  folder = newFolder();
});

describe('a log', () => {
  const write = (name: string, ...records: LogRecord[]) =>
    writeIn(folder, `wal/${name}`, logFile([metadata, ...records], true));
  const first = '0000000000000000-0000000000000000.wal';
  const second = '0000000000000001-0000000000000004.wal';

  test('that does not exist has no state', () => expect(readLogState(folder)).toBeNull());

  test('ends earlier if a new leader has replaced entries', () => {
    write(first, hardState(2, 1), entry(2, 1), entry(2, 2), entry(2, 3), hardState(3, 1), entry(3, 2));
    const ids = { memberId: 'a1', clusterId: 'c1' };
    expect(readLogState(folder)).toEqual({ ...ids, term: 3, commit: 1, lastIndex: 2, lastTerm: 3 });
  });

  test('whose newest file has no entry ends with the file before', () => {
    write(first, hardState(2, 0), entry(2, 1), entry(2, 2), entry(2, 3));
    write(second, hardState(4, 3));
    expect(readLogState(folder)).toMatchObject({ term: 4, commit: 3, lastIndex: 3, lastTerm: 2 });
  });

  test('ends with its last entry, even if the newest file has an older snapshot of its own', () => {
    write(first, hardState(2, 0), entry(2, 1), entry(2, 2), entry(2, 3));
    write(second, hardState(2, 3), snapshot(2, 2));
    expect(readLogState(folder)).toMatchObject({ lastIndex: 3, lastTerm: 2 });
  });

  test('ends with a snapshot that the leader has sent', () => {
    write(first, hardState(2, 2), entry(2, 1), entry(2, 2), snapshot(5, 90), hardState(5, 90));
    expect(readLogState(folder)).toMatchObject({ term: 5, commit: 90, lastIndex: 90, lastTerm: 5 });
  });

  test('whose newest file is empty ends with the file before, as for etcd', () => {
    write(first, hardState(2, 3), entry(2, 1), entry(2, 2), entry(2, 3));
    writeFileSync(join(folder, 'member/wal', second), '');
    expect(readLogState(folder)).toMatchObject({ memberId: 'a1', clusterId: 'c1', term: 2, lastIndex: 3 });
  });

  test('that is damaged names its file', () => {
    write(first, entry(2, 1));
    write(second, entry(2, 4));
    const path = join(folder, 'member/wal', second);
    const file = readFileSync(path);
    file[30] = 0xff;
    writeFileSync(path, file);
    expect(() => readLogState(folder)).toThrow(/-0000000000000004\.wal: the record at byte 16 is damaged$/);
  });

  test('is read only back to the newest file with an entry, and without temporary files', () => {
    for (const name of [first, '1.tmp']) writeIn(folder, `wal/${name}`, 'damaged content');
    write(second, entry(2, 4));
    expect(readLogState(folder)).toMatchObject({ lastIndex: 4 });
  });

  test('may have a cut record only in its newest file', () => {
    writeIn(folder, `wal/${first}`, logFile([metadata, entry(2, 1), entry(2, 2)], true).subarray(0, -10));
    expect(readLogState(folder)).toMatchObject({ lastIndex: 1 });
    write(second, hardState(2, 1));
    expect(() => readLogState(folder)).toThrow('is damaged');
  });

  test('ends with a snapshot of the leader in a later file than the last entry', () => {
    write(first, snapshot(0, 0), entry(2, 1));
    write(second, snapshot(5, 2));
    expect(readLogState(folder)).toMatchObject({ lastIndex: 2, lastTerm: 5 });
  });

  test('has all records verified, unless the caller requests only the last ones', () => {
    const path = write(first, entry(2, 1, Buffer.from('good')), entry(2, 2), entry(2, 3));
    writeFileSync(path, readFileSync(path, 'latin1').replace('good', 'evil'), 'latin1');
    expect(() => readLogState(folder)).toThrow('is damaged');
    expect(readLogState(folder, false)).toMatchObject({ memberId: 'a1', lastIndex: 3 });
  });

  test.each([
    ['its beginning', [snapshot(0, 0)], 0, 0],
    ['a snapshot', [snapshot(5, 90)], 5, 90],
  ])('without entries and hard state ends with %s', (_, records, lastTerm, lastIndex) => {
    write(first, ...records);
    expect(readLogState(folder)).toMatchObject({ term: 0, commit: 0, lastTerm, lastIndex });
  });

  test('is read beyond its first 4 MiB', () => {
    write(first, entry(2, 1, Buffer.alloc(4_200_000, 1)), entry(2, 2), entry(2, 3));
    expect(readLogState(folder, false)).toMatchObject({ lastIndex: 3 });
  });
});
