/** SHA-256 of files and streams, hex. */
import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { type Readable, Transform, type Writable } from 'node:stream';
import { finished, pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { unpackTar } from 'modern-tar/fs';
import { awaitAll } from './awaitAll.ts';
import { noteBulkTransfer } from './bulkHeap.ts';

/** Each chunk is a round trip to a thread, for zlib and again for the file. */
const chunkBytes = 1024 ** 2;

export async function hashStream(content: Readable): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(content, hash);
  return hash.digest('hex');
}

export function hashFileContent(file: string): Promise<string> {
  return hashStream(createReadStream(file));
}

/** Writes the content to a file. Throws if its SHA-256 differs. */
export function saveVerified(content: Readable, file: string, sha256: string): Promise<void> {
  return pipeVerified(content, sha256, [createWriteStream(file, { mode: 0o600 })]);
}

/**
 * Unpacks a `tar.gz` archive into a folder, without a copy of the archive on the disk.
 * @param options `strip` is the number of leading folders to remove from each path, and `fmode` the mode of all files
 * @throws Error if the archive is damaged or its SHA-256 differs. The folder then has a part of its files
 */
export async function unpackVerified(
  content: Readable,
  folder: string,
  sha256: string,
  options: { readonly strip?: number; readonly fmode?: number } = {},
): Promise<void> {
  const gunzip = createGunzip({ chunkSize: chunkBytes });
  const tar = unpackTar(folder, { ...options, dmode: 0o700 });
  // The unpacker is ended also after an error. Destroyed, it would not wait for its calls, and could create the folder
  // again after the caller has deleted it.
  const piped = pipeVerified(content, sha256, [gunzip, tar], { end: false }).finally(() => tar.end());
  await awaitAll([piped, finished(tar)]);
}

async function pipeVerified(
  content: Readable,
  sha256: string,
  to: readonly [...Transform[], Writable],
  options = { end: true },
): Promise<void> {
  const hash = createHash('sha256');
  const hashing = new Transform({
    // The download and its hash continue while another thread unpacks.
    highWaterMark: 4 * chunkBytes,
    transform(chunk: Buffer, _encoding, done) {
      hash.update(chunk);
      done(null, chunk);
    },
  });
  await pipeline([content, createChunkJoiner(), hashing, ...to], options);
  const actual = hash.digest('hex');
  if (actual !== sha256) throw new Error(`its SHA-256 is ${actual}, expected ${sha256}`);
}

/** A socket yields at most 64 KiB at a time. */
function createChunkJoiner(): Transform {
  const held: Buffer[] = [];
  let heldBytes = 0;
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      held.push(chunk);
      heldBytes += chunk.length;
      if (heldBytes < chunkBytes) return done();
      noteBulkTransfer();
      heldBytes = 0;
      done(null, Buffer.concat(held.splice(0)));
    },
    flush: (done) => done(null, Buffer.concat(held)),
  });
}
