/** Reads files in the format of `etcdctl snapshot save`. */
import { createReadStream, createWriteStream } from 'node:fs';
import type { Readable, Transform } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { parseDeclaredBytes, readBucketValues, readDeclaredBytes } from '#storage/bbolt/database.ts';
import { hashStream } from '../../../agent/host/checksums.ts';
import {
  checksumBytes,
  cutShort,
  detectFileKind,
  type FileKind,
  findFormRefusal,
  type SnapshotFacts,
  wrongChecksum,
} from '../decide/snapshotRules.ts';

/** The file itself is at fault, so another attempt does not help. */
export class UnusableFile extends Error {}

const decompressors: Partial<Record<FileKind, () => Transform>> = {
  gzip: createGunzip,
  zstd: createZstdDecompress,
};

/** Returns why a database of this size is refused; null if it is not. */
export type SizeCheck = (bytes: number) => string | null;

/**
 * Writes a snapshot to a file, decompressed, and verifies it. Its kind and the size that it declares are checked before
 * anything is written, and its real size while it is written.
 * @throws UnusableFile with the reason if it is not a whole snapshot, or too large
 */
export async function receiveSnapshot(
  content: Readable,
  file: string,
  checks: { readonly declared: SizeCheck; readonly unpacked: SizeCheck },
  acceptsDatabaseFile = false,
): Promise<Pick<SnapshotFacts, 'checksum' | 'isDatabaseFile'>> {
  let size = 0;
  async function* checkChunks(): AsyncGenerator<Buffer> {
    const { head, whole } = await peek(decompress(content));
    const kind = detectFileKind(head);
    throwIfRefused(
      kind === 'database' ? checks.declared(parseDeclaredBytes(head) ?? 0) : findFormRefusal(kind, head.length),
    );
    for await (const chunk of whole) {
      size += chunk.length;
      throwIfRefused(checks.unpacked(size));
      yield chunk;
    }
  }
  await pipeline(checkChunks(), createWriteStream(file, { mode: 0o600 })).finally(() => content.destroy());
  throwIfRefused(findFormRefusal('database', size, acceptsDatabaseFile));
  if (size % 512 === 0) {
    if (size < readDeclaredBytes(file)) throw new UnusableFile(cutShort);
    return { checksum: await hashStream(createReadStream(file)), isDatabaseFile: true };
  }
  const end = size - checksumBytes;
  const checksum = (await buffer(createReadStream(file, { start: end }))).toString('hex');
  if (checksum !== (await hashStream(createReadStream(file, { end: end - 1 })))) throw new UnusableFile(wrongChecksum);
  return { checksum, isDatabaseFile: false };
}

function throwIfRefused(refusal: string | null): void {
  if (refusal !== null) throw new UnusableFile(refusal);
}

async function* decompress(content: Readable): AsyncGenerator<Buffer> {
  const { head, whole } = await peek(content);
  const kind = detectFileKind(head);
  const decompressor = decompressors[kind]?.();
  if (decompressor === undefined) return yield* whole;
  // The pipeline passes its error to the decompressor.
  pipeline(whole, decompressor).catch(() => {});
  try {
    yield* decompressor;
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    if (!/^(Z|ZSTD)_/.test(code)) throw error;
    throw new UnusableFile(`its ${kind} data is damaged or cut short (${message}). Upload it again`);
  }
}

const headBytes = 512;

/** Reads the first bytes of a stream. `whole` begins with them. */
async function peek(stream: AsyncIterable<Buffer>): Promise<{ head: Buffer; whole: AsyncIterable<Buffer> }> {
  const chunks = stream[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < headBytes) {
    const { done, value } = await chunks.next();
    if (done) break;
    head = Buffer.concat([head, value]);
  }
  async function* whole(): AsyncGenerator<Buffer> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => chunks };
  }
  return { head, whole: whole() };
}

/**
 * Reads the version and the state of auth. The names of buckets and keys are those of etcd's server/storage/schema.
 * @throws UnusableFile for a database of another program
 */
export function readDatabaseFacts(database: string): Pick<SnapshotFacts, 'version' | 'hasAuth'> {
  const entry = (bucket: string, name: string) =>
    readBucketValues(database, bucket).find(({ key }) => String(key) === name);
  if (readBucketValues(database, 'meta').length === 0) throw new UnusableFile('it is a database, but not one of etcd');
  // During a downgrade, the cluster version is lowered before the storage is converted.
  const version = entry('meta', 'storageVersion') ?? entry('cluster', 'clusterVersion');
  return { version: version ? String(version.value) : null, hasAuth: entry('auth', 'authEnabled')?.value[0] === 1 };
}
