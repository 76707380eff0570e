import fs, { mkdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { dataSize, logSize, newestSnapshot, newestSnapshotIndex } from '../../../agent/host/etcdFiles.ts';
import {
  freeBytes,
  namesIn,
  readIfThere,
  readJson,
  sizeOf,
  writeDurably,
  writeProblem,
} from '../../../agent/host/files.ts';
import { openLog } from '../../../agent/host/log.ts';
import { newFolder } from '../../folders.ts';

test('a file is replaced as a whole or not at all, and only its owner can read it', () => {
  const path = join(newFolder(), 'state/of/member.json');
  for (const content of ['[1, 2]', '[3]']) writeDurably(path, content);
  expect([namesIn(join(path, '..')), statSync(path).mode & 0o777]).toEqual([['member.json'], 0o600]);
  mkdirSync(`${path}.new`);
  expect(() => writeDurably(path, '[4]')).toThrow('EISDIR');
  expect(readJson(path)).toEqual([3]);
});

/** Replaces a function of `node:fs` until the test ends. */
function replace(name: 'fsyncSync' | 'writeFileSync', by: (file: never) => void): void {
  const spy = vi.spyOn(fs, name).mockImplementation(by as never);
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}

test('the content is synced before the rename, and the folder after it', () => {
  const folder = newFolder();
  const synced: unknown[] = [];
  const files: number[] = [];
  replace('fsyncSync', (file) => {
    files.push(file);
    synced.push([fs.fstatSync(file).isFile() ? fs.fstatSync(file).size : 'folder', ...namesIn(folder)]);
  });
  writeDurably(join(folder, 'note'), 'abc');
  expect(synced).toEqual([
    [3, 'note.new'],
    ['folder', 'note'],
  ]);
  for (const file of files) expect(() => fs.fstatSync(file)).toThrow('EBADF');
});

test.each([
  ['EROFS', expect.stringContaining('cannot be written (EROFS): terminate the instance')],
  ['EIO', expect.stringContaining('(EIO)')],
  ['ENOSPC', null],
])('the problem of a volume with %s is reported unless space would fix it', (code, expected) => {
  replace('writeFileSync', () => {
    throw Object.assign(new Error(code), { code });
  });
  expect(writeProblem('/volume')).toEqual(expected);
});

test('a path that is missing counts as empty, and one that cannot be read is an error', () => {
  const folder = newFolder();
  const readers = [freeBytes, sizeOf, namesIn, readIfThere, readJson];
  expect(readers.map((read) => read(join(folder, 'missing')))).toEqual([null, 0, [], null, null]);
  for (const read of readers) expect(() => read(join(folder, 'x'.repeat(300)))).toThrow('ENAMETOOLONG');
});

test('a file that a power cut has emptied or damaged counts as missing', () => {
  const path = join(newFolder(), 'note');
  writeFileSync(path, '');
  expect([readIfThere(path), namesIn(path)]).toEqual([null, []]);
  writeFileSync(path, '{"half');
  expect(readJson(path)).toBeNull();
});

test('the check of a volume leaves no file, and a missing folder is no fault of the volume', () => {
  const folder = newFolder();
  expect([writeProblem(folder), writeProblem(join(folder, 'missing')), namesIn(folder)]).toEqual([null, null, []]);
});

test('the data of a member is its database, one that it receives, and the newest snapshot', () => {
  const dataDir = newFolder();
  const measured = () => [dataSize, logSize, newestSnapshotIndex, newestSnapshot].map((of) => of(dataDir));
  expect(measured()).toEqual([0, 0, 0, null]);
  const snap = (index: string) => `snap/${'2'.padStart(16, '0')}-${index.padStart(16, '0')}.snap`;
  const sizes = { 'snap/db': 1, 'snap/tmp7': 2, [snap('1f')]: 4, [snap('a')]: 8, [`${snap('ff')}.broken`]: 16 };
  for (const [name, bytes] of Object.entries({ ...sizes, 'wal/0.wal': 32, 'wal/1.wal': 64 }))
    writeDurably(join(dataDir, 'member', name), 'x'.repeat(bytes));
  expect(sizeOf(dataDir)).toBe(127);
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
  expect(namesIn(folder).sort()).toEqual(['agent.log', 'agent.log.1']);
  openLog(folder, (line) => journal.push(line))('fourth');
  expect(journal).toHaveLength(4);
});
