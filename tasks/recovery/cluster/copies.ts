/** The copies in the bucket of the data of members that a recovery replaces. */
import type { StoredData } from '#model/record/dormant.ts';
import type { RecoveringRecord, StoredMemberData } from '#model/record/recoveryRecord.ts';
import { bucketKeys } from '../../../agent/protocol.ts';
import { environment } from '../../aws/environment.ts';
import { copyFrom, listKeys } from '../../aws/objects.ts';
import { putCopy, readItem } from '../../aws/record.ts';
import { readClusterToken } from '../archive/archive.ts';
import { readCompleteness } from '../choosing/completeUntil.ts';
import { convertStoredDataToCopy } from '../decide/recoveryPhase.ts';

type OldCluster = Pick<RecoveringRecord, 'dormantToken' | 'members'>;

/** As `readCopies`, but also returns those that are no longer in the bucket. */
export async function readRecordedCopies({ members, dormantToken }: OldCluster): Promise<readonly StoredMemberData[]> {
  const records = await Promise.all(members.map((member) => readItem(`copy#${member}`)));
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
 * Records up to which time each copy is complete, and returns the copies. An undo could no longer find that out, because
 * the new cluster replaces the records.
 */
export async function dateCopies(recovery: RecoveringRecord): Promise<readonly StoredMemberData[]> {
  const copies = await readCopies(recovery);
  if (copies.every(({ log, completeUntil }) => log === null || completeUntil !== undefined)) return copies;
  const readCompleteMs = await readCompleteness(recovery, copies);
  return Promise.all(
    copies.map(async (copy) => {
      if (copy.log === null || copy.completeUntil !== undefined) return copy;
      const data = { ...copy, completeUntil: new Date(await readCompleteMs(copy.log)).toISOString() };
      await putCopy(copy.member, { dormantToken: recovery.dormantToken, data });
      return data;
    }),
  );
}

/** Returns up to which time stored data is complete, as a field. Without it, nothing shows that. */
export function getCompleteness(data: StoredData): Pick<StoredData, 'completeUntil'> {
  // A last member without a quorum skips revisions, because others can have had later writes.
  const isOfLastMember = data.end !== undefined || data.raftIndex !== null;
  const isWhole = data.member === 'archive' || (isOfLastMember && data.passesRevisions === undefined);
  const completeUntil = data.completeUntil ?? (isWhole ? data.storedAt : undefined);
  return completeUntil === undefined ? {} : { completeUntil };
}

/**
 * Copies the stored data of a cluster without members, for the choice or for an undo. The original can be overwritten
 * the next time that the capacity is set to 0.
 */
export async function keepCopy(data: StoredData, dormantToken: number): Promise<void> {
  const { member, key: sourceKey, bytes } = data;
  const place = { clusterToken: await readClusterToken(), atMs: Date.now(), operation: 'recover-cluster', member };
  const key = bucketKeys.backup(place);
  await copyFrom(environment('BUCKET'), sourceKey, key, bytes);
  const copy = { ...convertStoredDataToCopy(data), key, ...getCompleteness(data) };
  await putCopy(member, { dormantToken, data: { ...copy, log: copy.log ?? { lastTerm: 0, lastIndex: 0 } } });
}
