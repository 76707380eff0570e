/** Reads files in the format of `etcdctl snapshot save`. */
import { createReadStream, createWriteStream } from 'node:fs';
import { rename, stat } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { sha256Of } from '../../agent/host/checksums.ts';
import { valuesIn } from '../../agent/restore/database.ts';
import { checksumBytes, type FileKind, formRefusal, kindOfFile, type SnapshotFacts } from './decide/snapshotRules.ts';

/** The file itself is at fault, so another attempt does not help. */
export class UnusableFile extends Error {}

const decompressors: Partial<Record<FileKind, () => NodeJS.ReadWriteStream>> = {
  gzip: createGunzip,
  zstd: createZstdDecompress,
};

/**
 * Writes a snapshot to a file, decompresses it, and verifies it.
 * @throws UnusableFile with a clause if it is not a whole snapshot
 */
export async function receiveSnapshot(content: Readable, file: string): Promise<SnapshotFacts> {
  await pipeline(content, createWriteStream(file, { mode: 0o600 }));
  await decompress(file);
  const { size } = await stat(file);
  const refusal = formRefusal(await kindOf(file), size);
  if (refusal !== null) throw new UnusableFile(refusal);
  const end = size - checksumBytes;
  const checksum = (await buffer(createReadStream(file, { start: end }))).toString('hex');
  if (checksum !== (await sha256Of(createReadStream(file, { end: end - 1 }))))
    throw new UnusableFile('its checksum is wrong: it is damaged or cut short. Save or upload it again');
  return { ...factsOfDatabase(file), checksum };
}

async function decompress(file: string): Promise<void> {
  const kind = await kindOf(file);
  const decompressor = decompressors[kind];
  if (decompressor === undefined) return;
  const plain = `${file}.plain`;
  await pipeline(createReadStream(file), decompressor(), createWriteStream(plain, { mode: 0o600 })).catch(
    (error: NodeJS.ErrnoException) => {
      if (error.syscall !== undefined) throw error;
      throw new UnusableFile(`its ${kind} data is damaged or cut short (${error.message}). Upload it again`);
    },
  );
  await rename(plain, file);
}

async function kindOf(file: string): Promise<FileKind> {
  return kindOfFile(await buffer(createReadStream(file, { end: 511 })));
}

/**
 * The names are those of etcd's server/storage/schema.
 * @throws UnusableFile for a database of another program
 */
function factsOfDatabase(database: string): Omit<SnapshotFacts, 'checksum'> {
  const entry = (bucket: string, name: string) => valuesIn(database, bucket).find(({ key }) => String(key) === name);
  if (valuesIn(database, 'meta').length === 0) throw new UnusableFile('it is a database, but not one of etcd');
  // During a downgrade, the cluster version is lowered before the storage is converted.
  const version = entry('meta', 'storageVersion') ?? entry('cluster', 'clusterVersion');
  return { version: version ? String(version.value) : null, hasAuth: entry('auth', 'authEnabled')?.value[0] === 1 };
}
