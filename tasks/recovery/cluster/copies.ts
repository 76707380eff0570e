/** The copies in the bucket of the data of members that a recovery replaces. */
import type { StoredData } from '#model/record/dormant.ts';
import type { RecoveringRecord, StoredMemberData } from '#model/record/recoveryRecord.ts';
import { bucketKeys } from '../../../agent/protocol.ts';
import { environment } from '../../aws/environment.ts';
import { copyFrom, listKeys } from '../../aws/objects.ts';
import { putCopy, read } from '../../aws/record.ts';
import { readClusterToken } from '../archive/archive.ts';

type OldCluster = Pick<RecoveringRecord, 'dormantToken' | 'members'>;

/** As `readCopies`, but also returns those that are no longer in the bucket. */
export async function readRecordedCopies({ members, dormantToken }: OldCluster): Promise<readonly StoredMemberData[]> {
  const records = await Promise.all(members.map((member) => read(`copy#${member}`)));
  return records.flatMap((copy) => (copy?.dormantToken === dormantToken ? [copy.data] : []));
}

/** Returns the copies of the members that a recovery replaces. TestRestore deletes them after some weeks. */
export async function readCopies(recovery: OldCluster): Promise<readonly StoredMemberData[]> {
  const copies = await readRecordedCopies(recovery);
  if (copies.length === 0) return [];
  const clusterToken = await readClusterToken();
  const keys = await listKeys(`backups/${clusterToken}/`);
  return copies.filter(({ key }) => keys.includes(key));
}

/**
 * Copies the stored data of a cluster without members, for an undo. The original is overwritten the next time that the
 * capacity is set to 0.
 */
export async function keepCopy(data: StoredData, dormantToken: number): Promise<void> {
  const { member, key: sourceKey, bytes, sha256, etcdVersion, v2Api } = data;
  const place = { clusterToken: await readClusterToken(), atMs: Date.now(), operation: 'recover-cluster', member };
  const key = bucketKeys.backup(place);
  await copyFrom(environment('BUCKET'), sourceKey, key, bytes);
  const log = { lastTerm: 0, lastIndex: 0 };
  await putCopy(member, { dormantToken, data: { member, key, bytes, sha256, etcdVersion, v2Api, log } });
}
