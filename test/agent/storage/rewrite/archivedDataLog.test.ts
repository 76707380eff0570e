/** Archived entries are added to the log of a backup. archivedData.slow.test.ts does the same with real etcd. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { beforeEach, expect, test } from '@jest/globals';
import { archiveMember } from '#storage/dataArchive.ts';
import { type ArchivedData, addArchivedLog } from '#storage/rewrite/archivedData.ts';
import { type LogRecord, parseEntryPlace, parseRecords, recordKinds } from '#storage/wal/records.ts';
import { readLogState } from '#storage/wal/state.ts';
import { hashStream } from '../../../../agent/host/checksums.ts';
import { restoreStored } from '../../../../agent/restore/storedData.ts';
import { newFolder } from '../../../folders.ts';
import { logFile } from '../../logFile.ts';
import { entry, hardState, logName, metadata, snapName, snapshot, writeIn, writeSnapshot } from '../wal/logRecords.ts';

let dataDir: string;
beforeEach(() => {
  dataDir = newFolder();
});

/** Entries are written as `TERM.INDEX`, separated by blanks. */
const entries = (places: string) =>
  (places.match(/\S+/g) ?? []).map((place) => entry(...(place.split('.').map(Number) as [number, number])));
const backUp = (...records: LogRecord[]) =>
  writeIn(dataDir, `wal/${logName(7)}`, logFile([metadata, ...records], true));
/** Each entry is a batch of its own. */
const batches = (places: string) => Readable.from(entries(places).map((one) => [one]));
const add = (places: string, more: Partial<ArchivedData> = {}) =>
  addArchivedLog({ dataDir, version: '3.5.36', entries: batches(places), ...more });
const filesIn = (folder: string) => readdirSync(join(dataDir, 'member', folder)).sort();
const contents = () => filesIn('wal').map((name) => readFileSync(join(dataDir, 'member/wal', name)));
const written = () =>
  contents()
    .flatMap((file) => [...parseRecords(file, false)])
    .filter(({ kind }) => kind === recordKinds.entry)
    .map(parseEntryPlace)
    .map(({ term, index }) => `${term}.${index}`)
    .join(' ');

test.each([
  ['follow those of the backup', '1.1 1.2', '1.3 2.4', '1.1 1.2 1.3 2.4'],
  ['that the backup has are not repeated', '1.1 1.2 2.3 2.4', '1.1 1.2 2.3 2.4 2.5', '1.1 1.2 2.3 2.4 2.5'],
  ['that overlap are written once', '1.1', '1.2 2.3 1.2 2.3 2.4', '1.1 1.2 2.3 2.4'],
  ['replace those of another term', '1.1 1.2 1.3', '2.2', '1.1 1.2 1.3 2.2'],
  ['replace those of a later term', '1.1 3.2 3.3', '1.2 1.2 4.3', '1.1 3.2 3.3 1.2 4.3'],
])('archived entries %s', async (_, backup, archive, expected) => {
  backUp(...entries(backup));
  const [lastTerm, lastIndex] = expected.slice(-3).split('.').map(Number);
  expect(await add(archive)).toBe(lastIndex);
  expect(written()).toBe(expected);
  expect(readLogState(dataDir)).toMatchObject({ memberId: '0', term: lastTerm, commit: lastIndex, lastIndex });
});

test('the log ends with the requested entry, also if the backup has later ones', async () => {
  backUp(...entries('1.1 1.2 1.3'));
  expect([await add('1.3 1.4', { until: 2 }), written()]).toEqual([2, '1.1 1.2']);
});

test('a single missing entry is an error', async () => {
  backUp(...entries('1.1'));
  await expect(add('1.2 1.4')).rejects.toThrow('the archive lacks the entry 3');
});

test('the log begins after the newest committed snapshot, and all other snapshots are deleted', async () => {
  backUp(...entries('1.1 2.2 2.3 2.4'), snapshot(1, 1), snapshot(2, 3), snapshot(2, 4), hardState(2, 3));
  writeSnapshot(dataDir, 1, 1);
  for (const index of [3, 4]) writeSnapshot(dataDir, 2, index);
  await add('1.1 2.2 2.3 2.4 2.5');
  expect([written(), filesIn('snap'), filesIn('')]).toEqual(['2.4 2.5', [snapName(2, 3)], ['snap', 'wal']]);
});

test('a full file is followed by the next one, and only the owner can read them', async () => {
  backUp(...entries('1.1'));
  await add('1.2 1.3 1.4 1.5 1.6', { fileBytes: 150 });
  expect([written(), filesIn('wal')]).toEqual(['1.1 1.2 1.3 1.4 1.5 1.6', [logName(0), logName(1)]]);
  const modes = ['', logName(0)].map((name) => statSync(join(dataDir, 'member/wal', name)).mode & 0o777);
  expect(modes).toEqual([0o700, 0o600]);
});

test.each([
  ['2.3.8', false],
  ['3.0.0', true],
])('the log for etcd %s has padding: %s', async (version, padded) => {
  backUp(...entries('1.1'));
  await add('1.2', { version });
  expect(contents().map((file) => file[7] !== 0)).toEqual([padded]);
});

test.each([
  [{}, 4],
  [{ entries: batches('1.3 1.4 1.5') }, 6],
  [{ entries: batches('1.3 1.4 1.5'), until: 4 }, 5],
])('a restored backup is the only voter of a new cluster (%#)', async (more, lastIndex) => {
  backUp(...entries('1.1 1.2 1.3'), snapshot(1, 2), hardState(1, 2));
  writeSnapshot(dataDir, 1, 2);
  const archive = await buffer(archiveMember(dataDir));
  const content = { data: Readable.from([archive]), sha256: await hashStream(Readable.from([archive])), ...more };
  await restoreStored(content, { dataDir, version: '3.5.36', clusterId: 'c2', peerUrl: 'http://10.0.0.1:2380' });
  // The last entry sets the peer URL.
  expect(readLogState(dataDir)).toMatchObject({ memberId: 'a1', clusterId: 'c2', lastIndex, commit: lastIndex });
});
