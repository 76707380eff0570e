/** Publishes the objects that stacks need in buckets: the file assets of the assembly and the etcd release. */

import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { ownArch } from '../../../../agent/clients/officialReleases.ts';
import { bucketKeys } from '../../../../agent/protocol.ts';
import type { FileAsset } from '../cloudformation/assembly.ts';
import type { ObjectStore } from '../s3/store.ts';

type Place = { readonly account: string; readonly region: string };

/** Returns the bucket of `cdk bootstrap` with the default qualifier. */
export function assetsBucket({ account, region }: Place): string {
  return `cdk-hnb659fds-assets-${account}-${region}`;
}

/** Zip assets stay folders, because bundles run from there. */
export async function publishAssets(objects: ObjectStore, assets: readonly FileAsset[], place: Place): Promise<void> {
  const bucket = assetsBucket(place);
  objects.createBucket(bucket, place.region);
  for (const { key, path, packaging } of assets) {
    if (packaging === 'file' && objects.get(bucket, key) === null)
      await objects.put(bucket, key, createReadStream(path));
  }
}

/**
 * Uploads an etcd release to the place where agents look for it. The checksum is uploaded last, so that it never
 * belongs to a partial archive.
 */
export async function publishRelease(
  objects: ObjectStore,
  bucket: string,
  version: string,
  path: string,
  sha256: string,
): Promise<void> {
  const key = bucketKeys.etcdRelease(version, ownArch);
  const sum = objects.get(bucket, `${key}.sha256`);
  const whole = sum !== null && objects.get(bucket, key) !== null;
  if (whole && (await text(objects.read(sum))).trim() === sha256) return;
  await objects.put(bucket, key, createReadStream(path), { contentType: 'application/gzip' });
  await objects.put(bucket, `${key}.sha256`, Readable.from([Buffer.from(sha256)]), { contentType: 'text/plain' });
}
