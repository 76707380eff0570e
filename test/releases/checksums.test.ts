import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { newFolder } from '../folders.ts';
import { onTestFinished } from '../jest/lifecycle.ts';
import { listUnpinned, pinChecksums } from './checksums.ts';

const [first, second] = ['a'.repeat(64), 'b'.repeat(64)];
const amd64 = `${first}  etcd-v3.6.9-linux-amd64.tar.gz\n`;
const arm64 = `${second}  etcd-v3.6.9-linux-arm64.tar.gz\n`;
const before = { amd64: { '3.6.10': 'c' }, arm64: { '3.6.10': 'd' } };

/** Returns a file with checksums. GitHub has the given answer. */
function prepare(body: string, status = 200): string {
  const fetching = jest.spyOn(globalThis, 'fetch').mockResolvedValue(new Response(body, { status }));
  onTestFinished(() => fetching.mockRestore());
  const file = join(newFolder(), 'checksums.json');
  writeFileSync(file, JSON.stringify(before));
  return file;
}

test('a release gets its published checksums, in the order of the releases', async () => {
  const file = prepare(arm64 + amd64);
  expect(listUnpinned(file, ['3.6.9', '3.6.10'])).toEqual(['3.6.9']);
  await pinChecksums(file, '3.6.9');
  const pinned = JSON.parse(readFileSync(file, 'utf8'));
  expect(Object.values(pinned.amd64)).toEqual([first, 'c']);
  expect(Object.values(pinned.arm64)).toEqual([second, 'd']);
  expect(listUnpinned(file, ['3.6.9', '3.6.10'])).toEqual([]);
});

test.each([
  ['is missing', '', 404],
  ['lacks an architecture', amd64, 200],
  ["is a proxy's page", '<html>', 200],
])('nothing is pinned if the list %s', async (_, body, status) => {
  const file = prepare(body, status);
  await expect(pinChecksums(file, '3.6.9')).rejects.toThrow('v3.6.9/SHA256SUMS');
  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual(before);
});
