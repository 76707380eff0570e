/** The files of a new cluster: their format, and the order in which they replace the old ones. */
import fs, { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from '@jest/globals';
import { type NewCluster, prepareNewCluster } from '#storage/rewrite/newCluster.ts';
import { replace } from '../../../fakes/builtins.ts';
import { newFolder } from '../../../folders.ts';
import { logFile } from '../../logFile.ts';
import { entry, hardState, logName, metadata, snapshot, writeIn, writeSnapshot } from '../wal/logRecords.ts';

let dataDir: string;
beforeEach(() => {
  dataDir = newFolder();
  writeIn(dataDir, `wal/${logName(0)}`, logFile([metadata, snapshot(1, 5), hardState(1, 5)], true));
  writeSnapshot(dataDir, 1, 5);
});

const prepare = (more: Partial<NewCluster> = {}) =>
  prepareNewCluster({ dataDir, version: '3.5.36', clusterId: 'c2', peerUrl: 'http://10.0.0.1:2380', ...more });

test('the new log is synced before its rename, and the folder before and after the old log is deleted', async () => {
  const synced: string[][] = [];
  const sync = () => void synced.push(readdirSync(join(dataDir, 'member/wal')).sort());
  const { open } = fs.promises;
  replace(fs, 'fsyncSync', sync);
  replace(fs.promises, 'open', async (...args: Parameters<typeof open>) =>
    Object.assign(await open(...args), { sync }),
  );
  await prepare();
  expect(synced).toEqual([[logName(0), 'new-cluster.tmp'], [logName(0), logName(1, 5)], [logName(1, 5)]]);
});

test.each([
  ['2.3.8', false],
  ['3.0.0', true],
])('the log for etcd %s has padding: %s', async (version, padded) => {
  await prepare({ version });
  const path = join(dataDir, 'member/wal', logName(1, 5));
  expect([readFileSync(path)[7] !== 0, statSync(path).mode & 0o777]).toEqual([padded, 0o600]);
});

test('the entry that disables auth is the last one, and is committed', async () => {
  expect(await prepare({ withoutAuth: true })).toMatchObject({ lastIndex: 7, commit: 7 });
});

test('a single missing entry is an error', async () => {
  writeIn(dataDir, `wal/${logName(1, 6)}`, logFile([metadata, entry(1, 6), entry(1, 8)], true));
  await expect(prepare()).rejects.toThrow('the WAL lacks the entry 7');
});

test('a data directory without a log is an error', async () => {
  await expect(prepare({ dataDir: join(dataDir, 'empty') })).rejects.toThrow('empty/member/wal holds no WAL');
});
