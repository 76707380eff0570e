import { spawnSync } from 'node:child_process';
import fs, { mkdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, test } from '@jest/globals';
import { dataSize, logSize, newestSnapshot, newestSnapshotIndex } from '#storage/dataDir.ts';
import {
  freeBytes,
  isThere,
  listFolder,
  measureFolder,
  readIfThere,
  readJson,
  removeDurably,
  renameDurably,
  writeDurably,
} from '../../../agent/host/files.ts';
import { openLog } from '../../../agent/host/log.ts';
import { replace } from '../../fakes/builtins.ts';
import { newFolder } from '../../folders.ts';

test('a file is replaced as a whole or not at all, and only its owner can read it', () => {
  const path = join(newFolder(), 'state/of/member.json');
  for (const content of ['[1, 2]', '[3]']) writeDurably(path, content);
  expect([listFolder(join(path, '..')), statSync(path).mode & 0o777]).toEqual([['member.json'], 0o600]);
  mkdirSync(`${path}.new`);
  expect(() => writeDurably(path, '[4]')).toThrow('EISDIR');
  expect(readJson(path)).toEqual([3]);
});

test('the content is synced before the rename, and the folder after it', () => {
  const folder = newFolder();
  const synced: unknown[] = [];
  const files: number[] = [];
  replace(fs, 'fsyncSync', (file: number) => {
    files.push(file);
    synced.push([fs.fstatSync(file).isFile() ? fs.fstatSync(file).size : 'folder', ...listFolder(folder)]);
  });
  writeDurably(join(folder, 'note'), 'abc');
  expect(synced).toEqual([
    [3, 'note.new'],
    ['folder', 'note'],
  ]);
  for (const file of files) expect(() => fs.fstatSync(file)).toThrow('EBADF');
});

/** Returns the paths that are synced from now on, relative to the folder. */
function syncsBelow(folder: string): string[] {
  const synced: string[] = [];
  replace(fs, 'fsyncSync', (file: number) => synced.push(relative(folder, fs.readlinkSync(`/proc/self/fd/${file}`))));
  return synced;
}

test('new folders, renames and removals are synced in each folder that they change', () => {
  const folder = newFolder();
  const synced = syncsBelow(folder);
  const steps = [
    () => writeDurably(join(folder, 'a/b/note'), 'abc'),
    () => renameDurably(join(folder, 'a/b'), join(folder, 'c')),
    () => removeDurably(join(folder, 'c/note'), join(folder, 'a'), join(folder, 'missing/note')),
  ];
  expect(steps.map((step) => step() ?? synced.splice(0).sort())).toEqual([
    ['', 'a', 'a/b', 'a/b/note.new'],
    ['', 'a'],
    ['', 'c'],
  ]);
});

test('a file is not replaced by the part for which the volume had space', () => {
  const path = join(newFolder(), 'note');
  writeDurably(path, 'old');
  const files = JSON.stringify(join(import.meta.dirname, '../../../agent/host/files.ts'));
  const script = `import(${files}).then((files) => files.writeDurably(${JSON.stringify(path)}, 'x'.repeat(5_000)))`;
  // The limit makes write(2) write less than it was given, as a full volume does.
  const { stderr } = spawnSync('sh', ['-c', 'ulimit -f 1; exec "$0" -e "$1"', process.execPath, script]);
  expect([String(stderr), readIfThere(path)]).toEqual([expect.stringContaining('EFBIG'), 'old']);
});

test('a path that is missing counts as empty, and one that cannot be read is an error', () => {
  const folder = newFolder();
  const readers = [freeBytes, measureFolder, listFolder, readIfThere, readJson, isThere];
  expect(readers.map((read) => read(join(folder, 'missing')))).toEqual([null, 0, [], null, null, false]);
  for (const read of readers) expect(() => read(join(folder, 'x'.repeat(300)))).toThrow('ENAMETOOLONG');
});

test('a file that a power cut has emptied or damaged counts as missing', () => {
  const path = join(newFolder(), 'note');
  writeFileSync(path, '');
  expect([readIfThere(path), listFolder(path)]).toEqual([null, []]);
  writeFileSync(path, '{"half');
  expect(readJson(path)).toBeNull();
});

test('the data of a member is its database, one that it receives, and the newest snapshot', () => {
  const dataDir = newFolder();
  const measured = () => [dataSize, logSize, newestSnapshotIndex, newestSnapshot].map((of) => of(dataDir));
  expect(measured()).toEqual([0, 0, 0, null]);
  const snap = (index: string) => `snap/${'2'.padStart(16, '0')}-${index.padStart(16, '0')}.snap`;
  const sizes = { 'snap/db': 1, 'snap/tmp7': 2, [snap('1f')]: 4, [snap('a')]: 8, [`${snap('ff')}.broken`]: 16 };
  for (const [name, bytes] of Object.entries({ ...sizes, 'wal/0.wal': 32, 'wal/1.wal': 64 }))
    writeDurably(join(dataDir, 'member', name), 'x'.repeat(bytes));
  expect(measureFolder(dataDir)).toBe(127);
  expect(measured()).toEqual([7, 96, 31, join(dataDir, 'member', snap('1f'))]);
});

test('the log of the agent begins a new file above 10 MiB, and reaches the journal if its file fails', () => {
  const folder = join(newFolder(), 'log');
  const file = join(folder, 'agent.log');
  const journal: string[] = [];
  const log = openLog(file, (line) => journal.push(line));
  log('first');
  truncateSync(file, 10_485_760);
  log('second');
  log('third', { pid: 7 }, 'warn');
  expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({ event: 'third', pid: 7, level: 'warn' });
  expect(listFolder(folder).sort()).toEqual(['agent.log', 'agent.log.1']);
  openLog(folder, (line) => journal.push(line))('fourth');
  expect(journal).toHaveLength(4);
});
