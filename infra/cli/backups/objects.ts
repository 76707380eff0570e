/** Reads the archive in the cluster's bucket. */
import { GetObjectCommand, paginateListObjectsV2, type S3Client } from '@aws-sdk/client-s3';
import { pMapIterable } from 'p-map';
import { logPartsAfter } from '#model/formats/archive.ts';
import { parseBackupKeys } from '../../../tasks/recovery/decide/archivedState.ts';
import { findRestorablePeriods } from './periods.ts';
import { backupsText, type StoredObject } from './text.ts';

/** Returns the output of `etcd-appliance backups`. */
export async function describeArchive(client: S3Client, bucket: string, format = backupsText): Promise<string> {
  const backups = await listRange(client, bucket, 'base/');
  const backupKeys = backups.map(({ key }) => key);
  const log = { key: 'log/', bytes: 0 };
  // Only all keys show that the log has no gap. A busy cluster has hundreds of pages, which are listed at the same time.
  async function* listLog(): AsyncGenerator<readonly string[]> {
    const list = (range: Range) => listRange(client, bucket, log.key, range);
    for await (const parts of pMapIterable(divideLog(backupKeys), list, { concurrency: listsAtOnce })) {
      for (const { bytes } of parts) log.bytes += bytes;
      yield parts.map(({ key }) => key);
    }
  }
  const restorable = await findRestorablePeriods(backupKeys, listLog(), (key) => download(client, bucket, key));
  return format([...backups, log], restorable);
}

const listsAtOnce = 16;
/** A range is in memory as a whole, and most of its last page is wasted. A busy cluster has 11 pages in this time. */
const usualRangeMs = 6 * 3_600_000;

/** Keys after the first one, up to the second one. */
type Range = readonly [after?: string | undefined, upTo?: string | undefined];

/** Returns ranges that cover all keys, with borders at some of the backups. */
function divideLog(backupKeys: readonly string[]): readonly Range[] {
  const backups = parseBackupKeys(backupKeys);
  const spanMs = (backups.at(-1)?.atMs ?? 0) - (backups[0]?.atMs ?? 0);
  const rangeMs = Math.min(usualRangeMs, spanMs / listsAtOnce);
  const oneInEach = new Map(backups.map((backup) => [Math.floor(backup.atMs / rangeMs), backup]));
  const borders = [...oneInEach.values()].map((backup) => logPartsAfter(backup.key.split('/')[1] ?? '', backup));
  return [undefined, ...new Set(borders.sort())].map((after, at, all) => [after, all[at + 1]]);
}

async function listRange(
  client: S3Client,
  Bucket: string,
  Prefix: string,
  [StartAfter, upTo]: Range = [],
): Promise<readonly StoredObject[]> {
  const found: StoredObject[] = [];
  for await (const { Contents = [] } of paginateListObjectsV2({ client }, { Bucket, Prefix, StartAfter }))
    for (const { Key: key = '', Size: bytes = 0 } of Contents) {
      if (upTo !== undefined && key > upTo) return found;
      found.push({ key, bytes });
    }
  return found;
}

async function download(client: S3Client, Bucket: string, Key: string): Promise<Buffer> {
  const { Body } = await client.send(new GetObjectCommand({ Bucket, Key }));
  return Buffer.from((await Body?.transformToByteArray()) ?? []);
}
