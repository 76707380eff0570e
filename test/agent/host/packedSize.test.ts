import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { readDatabaseBytes } from '../../../agent/host/packedSize.ts';
import { newFolder } from '../../folders.ts';

function packFile(name: string, bytes: number): Buffer {
  const folder = newFolder();
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  writeFileSync(join(folder, name), Buffer.alloc(bytes, 'x'));
  return execFileSync('tar', ['-czf', '-', '-C', folder, name]);
}

// The rest of a small archive arrives after the reader has stopped. An unhandled error would end the function.
test.each([100, 12_000, 20_000, 40_000, 70_000, 300_000])('the reader stops cleanly before %d bytes', async (bytes) => {
  expect(await readDatabaseBytes(Readable.from([packFile('member/snap/db', bytes)]))).toBe(bytes);
  expect(await readDatabaseBytes(Readable.from([packFile('member/wal/0.wal', bytes)]))).toBe(0);
  await sleep(20);
});

test('a damaged archive is an error', async () => {
  await expect(readDatabaseBytes(Readable.from([Buffer.from('no archive')]))).rejects.toThrow('header');
});

test('a broken download is an error', async () => {
  const download: Readable = new Readable({ read: () => download.destroy(new Error('reset')) });
  await expect(readDatabaseBytes(download)).rejects.toThrow('reset');
});
