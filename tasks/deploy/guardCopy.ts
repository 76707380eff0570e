import { Fault } from '#model/reports/faults.ts';
import { environment } from '../aws/environment.ts';
import { listKeys } from '../aws/objects.ts';
import { stackStatus } from '../aws/stacks.ts';
import type { CustomResourceEvent, Outcome } from './respond.ts';

/**
 * Custom resource that records the home region of the copy's stack. A cluster of the same name in another region has the
 * same stack, and its `archiveReaders` could read the first one's values. Clusters that share the copy already still
 * deploy, because they need that to separate (docs/runbook.md#copy-incomplete).
 * @throws Fault `PreflightFailed` if the copy is that of another cluster
 */
export async function handler(event: CustomResourceEvent): Promise<Outcome> {
  const { HomeRegion, CopyBucket = '' } = event.ResourceProperties;
  const recorded = event.OldResourceProperties?.HomeRegion;
  const accepted = { physicalId: CopyBucket };
  if (event.RequestType === 'Delete' || recorded === HomeRegion) return accepted;
  if ((await stackStatus(event.StackId)) === 'UPDATE_ROLLBACK_IN_PROGRESS') return accepted;

  const copied = await listFolders(CopyBucket);
  // A stack of 2.0 has no record, and a deleted stack has left only its bucket.
  if (recorded === undefined && copied.length === 0) return accepted;
  const own = await listFolders(environment('BUCKET'));
  if (own.some((folder) => copied.includes(folder))) return accepted;
  const owner = recorded === undefined ? 'another cluster of this name' : `the cluster of this name in ${recorded}`;
  throw new Fault(
    'PreflightFailed',
    `the bucket ${CopyBucket} is the copy of ${owner}, so the cluster in ${HomeRegion} cannot use it; allowed: another copyRegion, or another name. If that cluster no longer exists, first delete this stack and its bucket (docs/deleting.md#what-stays)`,
  );
}

/** Returns the cluster tokens of the archives in a bucket. */
async function listFolders(bucket: string): Promise<readonly string[]> {
  const keys = await listKeys('base/', { bucket }).catch((error: Error) => {
    if (error.name === 'NoSuchBucket') return [];
    throw error;
  });
  return [...new Set(keys.map((key) => key.split('/')[1] ?? ''))];
}
