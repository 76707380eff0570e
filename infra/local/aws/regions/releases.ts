/**
 * Offers all etcd releases that this machine can provide in the cluster's bucket, as if an operator had uploaded them.
 * They are listed at once, and built or downloaded when an instance first requests them. Releases that are only
 * available on the internet are not offered: instances download them from the etcd project.
 */

import { ownArch } from '../../../../agent/clients/officialReleases.ts';
import { bucketKeys } from '../../../../agent/protocol.ts';
import { releaseArchive } from '../../etcd/archive.ts';
import { obtainableVersions } from '../../etcd/obtainable.ts';
import type { ObjectStore, Offer } from '../s3/store.ts';
import { AwsError, type LocalContext } from '../wire/service.ts';
import { publishRelease } from './publish.ts';

/** Offers the releases in this bucket until the store closes. */
export function offerReleases({ log }: Pick<LocalContext, 'log'>, objects: ObjectStore, bucket: string): void {
  objects.offer(bucket, releaseOffer(objects, bucket, log));
}

function releaseOffer(objects: ObjectStore, bucket: string, log: (line: string) => void): Offer {
  const making = new Map<string, Promise<void>>();

  async function make(version: string): Promise<void> {
    log(`s3: preparing the etcd release ${version} for ${bucket}`);
    try {
      const { path, sha256 } = await releaseArchive(version);
      await publishRelease(objects, bucket, version, path, sha256);
    } catch (error) {
      log(`s3: ${(error as Error).message}`);
      throw new AwsError('InternalError', (error as Error).message, 500);
    }
  }

  return {
    keys: () =>
      obtainableVersions().flatMap((version) => {
        const key = bucketKeys.etcdRelease(version, ownArch);
        return [key, `${key}.sha256`];
      }),
    /** Creates an archive and its checksum together, so that they always match. */
    produce(key) {
      const version = obtainableVersions().find((one) => key.startsWith(bucketKeys.etcdRelease(one, ownArch))) ?? '';
      return making.getOrInsertComputed(version, () => make(version).finally(() => making.delete(version)));
    },
  };
}
