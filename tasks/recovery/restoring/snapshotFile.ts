/** Reads files in the format of `etcdctl snapshot save`. */
import { createReadStream, createWriteStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { hasBucket, parseDeclaredBytes, readBucketValues, readDeclaredBytes } from '#storage/bbolt/database.ts';
import { hashStream } from '../../../agent/host/checksums.ts';
import { describeOtherKind, detectFileKind, toolsHint } from '../decide/fileKinds.ts';
import {
  checksumBytes,
  cutShort,
  findFormRefusal,
  type SnapshotFacts,
  wrongChecksum,
} from '../decide/snapshotRules.ts';
import { type Chunks, peek } from './decompress.ts';
import { type OpenStream, type SizeCheck, withUnpacked } from './unpackSnapshot.ts';
import { throwIfRefused, UnusableFile } from './unusableFile.ts';

/**
 * Writes a snapshot to a file, unpacked, and verifies it. Its kind and the size that it declares are checked before
 * anything is written, and its real size while it is written.
 * @throws UnusableFile with the reason if it is not a whole snapshot, or too large
 */
export async function receiveSnapshot(
  open: OpenStream,
  file: string,
  checks: { readonly declared: SizeCheck; readonly unpacked: SizeCheck },
  acceptsDatabaseFile = false,
): Promise<Pick<SnapshotFacts, 'checksum' | 'isDatabaseFile'>> {
  let size = 0;
  async function* checkChunks(content: Chunks): AsyncGenerator<Buffer> {
    const { head, whole } = await peek(content);
    if (head.length === 0) throw new UnusableFile('it is empty, with 0 bytes. Upload it again, or use another file');
    const kind = detectFileKind(head);
    if (kind !== 'database') throw new UnusableFile(describeOtherKind(kind));
    throwIfRefused(checks.declared(parseDeclaredBytes(head) ?? 0));
    for await (const chunk of whole) {
      size += chunk.length;
      throwIfRefused(checks.unpacked(size));
      yield chunk;
    }
  }
  await withUnpacked(open, checks.unpacked, (content) =>
    pipeline(checkChunks(content), createWriteStream(file, { mode: 0o600 })),
  );
  throwIfRefused(findFormRefusal(size, acceptsDatabaseFile));
  if (size % 512 === 0) {
    if (size < readDeclaredBytes(file)) throw new UnusableFile(cutShort);
    return { checksum: await hashStream(createReadStream(file)), isDatabaseFile: true };
  }
  const end = size - checksumBytes;
  const checksum = (await buffer(createReadStream(file, { start: end }))).toString('hex');
  if (checksum !== (await hashStream(createReadStream(file, { end: end - 1 })))) throw new UnusableFile(wrongChecksum);
  return { checksum, isDatabaseFile: false };
}

/** etcd: server/etcdserver/version/downgrade.go */
interface DowngradeInfo {
  readonly enabled?: boolean;
  readonly 'target-version'?: string;
}

/**
 * Reads the versions and the state of auth. The names of buckets and keys are those of etcd's server/storage/schema.
 * @throws UnusableFile for a database of another program
 */
export function readDatabaseFacts(database: string): Pick<SnapshotFacts, 'version' | 'downgradeTo' | 'hasAuth'> {
  const entry = (bucket: string, name: string) =>
    readBucketValues(database, bucket).find(({ key }) => String(key) === name);
  // Before 3.5, both are empty until the first write to the v3 API.
  if (!hasBucket(database, 'meta') || !hasBucket(database, 'key'))
    throw new UnusableFile(`it is a database, but not one of etcd. ${toolsHint}`);
  // During a downgrade, the cluster version is lowered before the storage is converted.
  const version = entry('meta', 'storageVersion') ?? entry('cluster', 'clusterVersion');
  const downgrade = JSON.parse(String(entry('cluster', 'downgrade')?.value ?? '{}')) as DowngradeInfo;
  return {
    version: version ? String(version.value) : null,
    downgradeTo: (downgrade.enabled && downgrade['target-version']) || null,
    hasAuth: entry('auth', 'authEnabled')?.value[0] === 1,
  };
}
