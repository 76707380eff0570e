/** A small file that unpacks far beyond the limit is refused by a process whose memory is below that limit. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { constants, deflateRawSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { expect, test } from '@jest/globals';
import { Zip, type ZipInputFile, zipSync } from 'fflate';
import { mebibyte } from '#model/data/volumeSpace.ts';
import { newFolder } from '../../folders.ts';
import { databaseOf } from '../../simulation/etcd/etcdDatabase.ts';
import { noKeys } from '../../simulation/etcd/etcdV3Store.ts';

const memoryBytes = 256 * mebibyte;
const limitBytes = 512 * mebibyte;
const program = fileURLToPath(new URL('./receiveCapped.ts', import.meta.url));

/** The first page of a database, and then 16 GiB of zeros. */
function repeated(pack: (part: Buffer) => Buffer): Buffer {
  const zeros = pack(Buffer.alloc(16 * mebibyte));
  return Buffer.concat([pack(databaseOf(noKeys, 10).subarray(0, 4_096)), ...Array(1_024).fill(zeros)]);
}

const deflated = () => repeated((part) => deflateRawSync(part, { finishFlush: constants.Z_FULL_FLUSH }));

/** @param size that the directory declares */
function zipOf(size: number): Buffer {
  const parts: Uint8Array[] = [];
  const zip = new Zip((_, part) => parts.push(part));
  const entry: ZipInputFile = { filename: 'db', compression: 8, size, crc: 0 };
  zip.add(entry);
  entry.ondata?.(null, new Uint8Array(deflated()), true);
  zip.end();
  return Buffer.concat(parts);
}

test.each<[string, () => Uint8Array, RegExp]>([
  ['gzip', () => repeated(gzipSync), /too large/],
  ['zlib', () => Buffer.concat([Buffer.from('789c', 'hex'), deflated()]), /too large/],
  ['zstd', () => repeated(zstdCompressSync), /too large/],
  ['zip', () => zipOf(4_000 * mebibyte), /too large/],
  ['zip that declares less', () => zipOf(limitBytes), /damaged/],
  ['gzip in zip', () => zipSync({ db: repeated(gzipSync) }, { level: 0 }), /too large/],
])('%s is refused before its end is read', async (_, make, cause) => {
  const [file, content] = [join(newFolder(), 'file'), make()];
  writeFileSync(file, content);
  const command = [program, file, String(limitBytes), String(memoryBytes)];
  const { refusal, readBytes } = JSON.parse((await promisify(execFile)(process.execPath, command)).stdout);
  expect(refusal).toMatch(cause);
  expect(readBytes).toBeLessThan(content.length / 2);
});
