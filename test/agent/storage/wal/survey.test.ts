import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { type LogRecord, parseEntryPlace } from '#storage/wal/records.ts';
import { findNewestSnapshot, readEntriesAfter, surveyLog } from '#storage/wal/survey.ts';
import { newFolder } from '../../../folders.ts';
import { logFile } from '../../logFile.ts';
import { entry, hardState, logName, metadata, snapshot, writeIn, writeSnapshot } from './logRecords.ts';

function logOf(...records: LogRecord[]) {
  const dataDir = newFolder();
  const [folder, names] = [join(dataDir, 'member/wal'), [logName(0)]];
  writeIn(dataDir, `wal/${logName(0)}`, logFile(records, true));
  return { dataDir, folder, names, survey: () => surveyLog(folder, names) };
}

test('term and commit index are those of the last hard state, and 0 without one', async () => {
  const endingWith = (term: number, index: number) => ({ keyRequests: [], terms: [{ term, index }], lastIndex: index });
  const empty = { memberId: 'a1', term: 0, commit: 0, snapshots: [], changes: [], started: new Set(), from: 0 };
  expect(await logOf(metadata, entry(1, 1)).survey()).toEqual({ ...empty, ...endingWith(1, 1) });
  const { survey } = logOf(metadata, hardState(1, 1), hardState(3, 2), entry(4, 5));
  expect(await survey()).toEqual({ ...empty, ...endingWith(4, 5), term: 3, commit: 2 });
});

// The first record of a file is its checksum.
test.each([
  ['of an entry in the log replaces nothing', [entry(1, 1), entry(2, 2), snapshot(1, 1), snapshot(2, 2)], 0],
  ['of a replacing entry replaces nothing', [entry(1, 1), entry(3, 2), entry(2, 2), snapshot(2, 2)], 0],
  ['after the last entry replaces the log', [entry(1, 1), snapshot(1, 2)], 3],
  ['of an empty log replaces it', [snapshot(1, 1)], 2],
  ['of another term replaces the log', [entry(1, 1), entry(1, 2), snapshot(2, 1)], 4],
  ['that is recorded twice replaces the log once', [entry(1, 1), snapshot(2, 5), snapshot(2, 5)], 3],
])('a snapshot %s', async (_, records, from) => {
  expect((await logOf(...records).survey()).from).toBe(from);
});

test('a raft snapshot is not used if the log has its index with another term', async () => {
  const { dataDir, survey } = logOf(snapshot(1, 3), hardState(2, 3));
  writeSnapshot(dataDir, 2, 3);
  const configuration = { voters: new Set(), learners: new Set() };
  const record = Buffer.from('08001000', 'hex');
  expect(await findNewestSnapshot(dataDir, await survey())).toEqual({ index: 0, term: 0, record, configuration });
});

test.each([
  [
    1,
    0,
    [
      [2, 1_001],
      [1_002, 1_002],
    ],
  ],
  [0, 3, [[3, 1_002]]],
])('entries after the index %d and the record %d come in batches of 1,000', async (index, from, expected) => {
  const { folder, names } = logOf(...Array.from({ length: 1_002 }, (_, at) => entry(1, at + 1)), hardState(1, 2_000));
  const batches: LogRecord[][] = await Readable.from(
    readEntriesAfter({ index, term: 1 }, folder, names, from),
  ).toArray();
  const indexes = batches.map((batch) => batch.map((record) => parseEntryPlace(record).index));
  expect(indexes.map((batch) => [batch[0], batch.at(-1)])).toEqual(expected);
});

test('only the newest file may end with a truncated record', async () => {
  const { dataDir, folder } = logOf(metadata);
  writeIn(dataDir, `wal/${logName(1)}`, logFile([hardState(1, 1), hardState(2, 2)], true).subarray(0, -4));
  writeIn(dataDir, `wal/${logName(2)}`, logFile([], true));
  expect(await surveyLog(folder, [logName(0), logName(1)])).toMatchObject({ term: 1, commit: 1 });
  await expect(surveyLog(folder, [logName(1), logName(2)])).rejects.toThrow('is damaged');
});
