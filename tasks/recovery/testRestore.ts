import type { ArchiveRecord, Checkpoint } from '#model/formats/archive.ts';
import { isDormant } from '#model/record/dormant.ts';
import { Fault } from '#model/reports/faults.ts';
import { createEtcdClient } from '../../agent/clients/etcd/etcdClient.ts';
import { environment } from '../aws/environment.ts';
import { listKeys } from '../aws/objects.ts';
import { putRestoreTest, readArchive, readBackupRequest, readDormant } from '../aws/record.ts';
import type { Handler } from '../operations.ts';
import { DamagedLog, hasData, listPartsSince, readClusterToken, verifyParts } from './archive.ts';
import { findReplayDifference } from './compareReplay.ts';
import { findNewestBackup, followLog } from './decide/archivedState.ts';
import { describeDifference } from './decide/replay.ts';
import { type RestoredEtcd, withRestoredEtcd } from './restored.ts';
import { readRestoredHash } from './restoredHash.ts';
import { findStateAt } from './restorePoints.ts';
import { readFlaw } from './trustedState.ts';

/**
 * Restores the newest state that the members have compared, with the etcd release that wrote it, and compares it with
 * the members' data: by their hash, or otherwise by their revisions.
 * @throws Fault `RestoreTestFailed`
 */
export const handler: Handler<'testRestore'> = async () => {
  const cluster = environment('CLUSTER');
  const beganMs = Date.now();
  const [archiveRecord, dormant, backupRequest] = await Promise.all([
    readArchive(),
    readDormant(),
    readBackupRequest(),
  ]);
  if (archiveRecord !== null && !isDormant(dormant) && Date.now() - Date.parse(archiveRecord.at) > stoppedAfterMs)
    throw new Fault('RestoreTestFailed', `the archive of cluster ${cluster} has no writes since ${archiveRecord.at}`);
  const backups = await listKeys(`base/${await readClusterToken()}/`);
  const checkpoint = archiveRecord === null ? null : findUsableCheckpoint(archiveRecord, backups, backupRequest?.at);
  const archived = await findStateAt(checkpoint?.at ?? null).catch((error: Error) => {
    throw error instanceof DamagedLog || error instanceof Fault ? new Fault('RestoreTestFailed', error.message) : error;
  });
  const newestBackup = findNewestBackup(backups, null);
  // A recovery would fall back to an older backup. The test fails, so that the log of that one is not deleted.
  if (newestBackup !== null && !(await hasData(newestBackup)))
    throw new Fault('RestoreTestFailed', `the data of the backup ${newestBackup.key} is missing in the bucket`);
  if (archived === null) throw new Fault('RestoreTestFailed', `the archive of cluster ${cluster} has no backup yet`);
  const { key, upTo } = archived.backup;
  const newestState = followLog(archived.backup, await listPartsSince(archived.backup, null), null);
  const flaw = await readFlaw(newestState, archiveRecord);
  // The archive from before a recovery is tested until the new cluster has a backup.
  if (flaw?.kind === 'incomplete') throw new Fault('RestoreTestFailed', `after the backup ${key}, ${flaw.problem}`);
  const until = checkpoint && Math.max(checkpoint.index, upTo);
  const failTest = (error: Error) => {
    const at = new Date(newestState.atMs).toISOString();
    const text = `restoring the backup ${key} with the log until ${at} failed: ${error.message}`;
    throw new Fault('RestoreTestFailed', text);
  };
  const comparison = await withRestoredEtcd(archived, until, (etcd) => compareWithMembers(etcd, checkpoint)).catch(
    failTest,
  );
  if (!comparison.hashIsEqual) {
    const difference = await findReplayDifference(archived, until, comparison.revision).catch(failTest);
    if (difference !== null) failTest(new Error(describeDifference(difference)));
  }
  // The log after the compared state is only checked for damage.
  await verifyParts(newestState.parts.slice(archived.parts.length)).catch(failTest);
  const test = { cluster, item: 'restore-test', at: new Date().toISOString() } as const;
  const state = new Date(isDormant(dormant) ? beganMs : archived.atMs).toISOString();
  const record = { ...test, state, base: key, ...comparison };
  await putRestoreTest(record);
  return record;
};

/** An archive that is this old has stopped: the agents archive their own health checks every ten minutes. */
const stoppedAfterMs = 3_600_000;
/**
 * A cluster with one member, and one whose members run different releases, cannot be compared. After this time without
 * a comparison, the newest state is tested. With the time until the next test, the alarm does not start.
 */
const staleAfterMs = 8 * 3_600_000;

/**
 * Returns the members' last comparison of their data if the test should restore that state; otherwise null. A new
 * cluster can compare its data before its first backup, and that state cannot be restored.
 * @param requestedAt ISO 8601: when a backup was last requested. It is tested instead of an earlier one
 */
function findUsableCheckpoint(
  { id, at, checkpoint }: ArchiveRecord,
  backups: readonly string[],
  requestedAt?: string,
): Checkpoint | null {
  if (checkpoint === undefined) return null;
  const comparedAtMs = Date.parse(checkpoint.at);
  const isFresh = Date.parse(at) - comparedAtMs < staleAfterMs;
  const backup = findNewestBackup(backups, comparedAtMs);
  if (!isFresh || backup?.archive !== id) return null;
  const isReplaced =
    requestedAt !== undefined &&
    backup.beganMs < Date.parse(requestedAt) &&
    backup.key !== findNewestBackup(backups, null)?.key;
  return isReplaced ? null : checkpoint;
}

const callMs = 120_000;

/**
 * Compares the revision and the hash of the restored data with those of the members.
 * @throws Error if they differ
 */
async function compareWithMembers(
  { address, version, folder, description }: RestoredEtcd,
  checkpoint: Checkpoint | null,
) {
  const revision = await createEtcdClient({ address, version, timeoutMs: callMs }).revision();
  const leastRevision = checkpoint?.revision ?? description.revision;
  if (revision !== null && leastRevision !== null && revision < leastRevision)
    throw new Error(`its revision is ${revision}, but the members had ${leastRevision}`);
  if (checkpoint === null) return { revision, hashIsEqual: false };
  const restored = await readRestoredHash({ address, version, folder }, checkpoint.revision, callMs);
  if (restored === null) return { revision, hashIsEqual: false };
  const { hash, compactRevision } = restored;
  if (compactRevision < checkpoint.compactRevision)
    throw new Error(`it was compacted at ${compactRevision}, but the members at ${checkpoint.compactRevision}`);
  // Hashes differ if the members were compacted right after the comparison.
  if (compactRevision > checkpoint.compactRevision) return { revision, hashIsEqual: false };
  if (hash !== checkpoint.hash)
    throw new Error(
      `its hash at revision ${checkpoint.revision} is ${hash}, but that of the members was ${checkpoint.hash}`,
    );
  return { revision, hashIsEqual: true };
}
