import { describeError, fallBackTo } from '../../agent/host/errors.ts';
import { readAuthority } from '../aws/authorityRecord.ts';
import { findGroup } from '../aws/group.ts';
import { deleteKey } from '../aws/keys.ts';
import { hasBucket } from '../aws/names.ts';
import { copyObject, deleteBucket, emptyBucket } from '../aws/objects.ts';
import {
  deleteTable,
  forgetWorkingRelease,
  isNeverCreated,
  protectTable,
  putDeletion,
  readActiveRegions,
  readItem,
} from '../aws/record.ts';
import { isBeingDeleted, stackStatus } from '../aws/stacks.ts';
import { handler as storeRelease } from '../steps/storeRelease.ts';
import { releaseLock } from '../steps/underLock.ts';
import { unusedKeys } from './decide/authorityDeployment.ts';
import { unusedFolders } from './decide/unusedFolders.ts';
import type { CustomResourceEvent, Outcome } from './respond.ts';

/**
 * Custom resource that copies the agent's bundle from the CDK assets bucket to the cluster's bucket, which instances
 * can read. The key contains the hash of the bundle. Older bundles stay, for instances that boot from an older launch
 * template. CloudFormation deletes the resource after all instances. It then removes what a cluster that was never
 * created would leave behind, and records the deletion of any other cluster.
 */
export async function handler(event: CustomResourceEvent): Promise<Outcome> {
  const { SourceBucket = '', SourceKey = '', Bucket = '', Key = '', AuthorityKeys = '' } = event.ResourceProperties;
  if (event.RequestType !== 'Delete') await copyObject(SourceBucket, SourceKey, Bucket, Key);
  else await endCluster(Bucket, AuthorityKeys.split(','), await stackStatus(event.StackId));
  if (event.RequestType !== 'Delete' && (await hasNoInstance().catch(fallBackTo(false)))) await forgetWorkingRelease();
  if (event.RequestType === 'Update') await storeRunningRelease();
  return { physicalId: `s3://${Bucket}/${Key}` };
}

/** The release that worked before the cluster was switched off or deleted can be too old as a new instance's fallback. */
async function hasNoInstance(): Promise<boolean> {
  const groups = await Promise.all((await readActiveRegions()).map((region) => findGroup(region)));
  return groups.every((group) => group === null || group.instances.length === 0);
}

/** ClusterBootstrap can end without having stored the release. New members would then depend on GitHub. */
async function storeRunningRelease(): Promise<void> {
  try {
    const [bootstrap, upgrade] = await Promise.all([readItem('bootstrap'), readItem('upgrade')]);
    const version = upgrade?.done.at(-1)?.to ?? upgrade?.from ?? bootstrap?.etcdVersion;
    if (version !== undefined) await storeRelease({ version });
  } catch (error) {
    console.warn(`The deployment continues: ${describeError(error)}`);
  }
}

/** @param keys of the certificate authority, which CloudFormation retains */
async function endCluster(bucket: string, keys: readonly string[], status: string): Promise<void> {
  if (!isBeingDeleted(status)) return;
  const unused = await readAuthority().then(
    (authority) => unusedKeys(keys, authority?.certificates ?? []),
    () => [],
  );
  const wasCreated = !(await isNeverCreated());
  if (wasCreated) await recordDeletion().catch((error: Error) => console.warn(`Not recorded: ${describeError(error)}`));
  const isRemoved = !wasCreated && (await removeUnused(bucket, status));
  // CloudFormation itself deletes the keys of a failed creation.
  if (status === 'DELETE_IN_PROGRESS') for (const arn of isRemoved ? keys : unused) await deleteKey(arn);
}

async function recordDeletion(): Promise<void> {
  // An operation that was under way has been stopped, and would prevent new instances from joining.
  const { holder, token } = (await readItem('lock')) ?? {};
  if (holder !== undefined && token !== undefined) await releaseLock({ execution: holder, token });
  await putDeletion({ dormantToken: (await readItem('dormant'))?.token ?? 0 });
  // The rollback of a creation deletes the table next, and only ClusterBootstrap's last step protects it.
  if ((await readItem('bootstrap'))?.isUnfinished) await protectTable();
}

/**
 * Removes the table and the bucket, which CloudFormation retains and which would prevent the next deployment. A cluster
 * with a backup or other data in the bucket keeps both. CloudFormation itself deletes them after a failed creation, but
 * only an empty bucket.
 * @returns whether nothing stays
 */
async function removeUnused(bucket: string, status: string): Promise<boolean> {
  const isRetained = status === 'DELETE_IN_PROGRESS';
  // An earlier attempt may have deleted the bucket.
  if (await hasBucket(bucket)) {
    if (
      !(await emptyBucket(
        bucket,
        unusedFolders.map((folder) => `${folder}/`),
      ))
    )
      return false;
    if (isRetained) await deleteBucket(bucket);
  }
  if (isRetained) await deleteTable();
  return true;
}
