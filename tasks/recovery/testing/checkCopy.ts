/** The last step of TestRestore with the setting `copyRegion`. */
import type { CopyCheck } from '#model/data/backups.ts';
import { type ArchivedBackupKey, logPartsAfter, logPrefix } from '#model/formats/archive.ts';
import { Fault } from '#model/reports/faults.ts';
import { environment } from '../../aws/environment.ts';
import { type ListedObject, listObjects } from '../../aws/objects.ts';
import { putRestoreTest, readItem } from '../../aws/record.ts';
import type { Handler } from '../../operations.ts';
import { readClusterToken, readDescription } from '../archive/archive.ts';
import { whyArchivesAreMixed } from '../archive/mixedArchives.ts';
import { openUsableArchive } from '../archive/usableArchive.ts';
import { followLog, parseBackupKeys, parsePartKeys } from '../decide/archivedState.ts';
import { shortenCause } from './requestBackup.ts';

/** S3 replicates most objects within 15 minutes (S3 guide: Troubleshooting replication). */
const copiedWithinMs = 3_600_000;

/**
 * Checks that the copy has each object for the state that the archive had an hour ago, by name and size. The times are
 * those of the uploads, so the parts of a late archive also get their hour.
 * @throws Fault `CopyIncomplete`
 */
export const checkCopy: Handler<'checkCopy'> = async () => {
  const copy = environment('COPY_BUCKET');
  const mixed = await whyArchivesAreMixed(copy);
  if (mixed !== null) throw new Fault('CopyIncomplete', `${mixed}. Give one of them another copyRegion`);

  const untilMs = Date.now() - copiedWithinMs;
  const isDue = ({ storedAtMs }: ListedObject): boolean => storedAtMs <= untilMs;
  const clusterToken = await readClusterToken();
  const listBackups = (bucket?: string) => listAll(`base/${clusterToken}/`, undefined, bucket);
  const [backups, copiedBackups] = await Promise.all([listBackups(), listBackups(copy)]);
  const backup = await findUsableBackup(backups.filter(isDue));
  const description = backup && (await readDescription(backup.key));
  // S3 copies only new objects. The agents make a backup when the setting changes.
  if (backup === null || description?.copyRegion !== environment('COPY_REGION')) return recordCheck({});

  const listLog = (bucket?: string) =>
    listAll(logPrefix(clusterToken, backup.archive), logPartsAfter(clusterToken, backup), bucket);
  const [log, copiedLog] = await Promise.all([listLog(), listLog(copy)]);
  const { parts, atMs } = followLog(backup, parsePartKeys(log.filter(isDue).map(({ key }) => key)), null);
  const state = new Date(atMs).toISOString();
  const needed = new Set([backup, description, ...parts].map(({ key }) => key));
  const copiedBytes = new Map([...copiedBackups, ...copiedLog].map(({ key, bytes }) => [key, bytes]));
  const lacking = [...backups, ...log].filter(({ key, bytes }) => needed.has(key) && copiedBytes.get(key) !== bytes);
  const [first] = lacking;
  if (first === undefined) return recordCheck({ state });
  const found = copiedBytes.get(first.key);
  const flaw = found === undefined ? 'is missing' : `has ${found} bytes instead of ${first.bytes}`;
  throw new Fault(
    'CopyIncomplete',
    `the bucket ${copy} lacks ${lacking.length} of ${needed.size} objects for the state of ${state}: ${first.key} ${flaw}. The archive in the home region has passed its test`,
  );
};

/** Requests no backup: a broken replication would not copy it either. */
export const recordFailedCopy: Handler<'recordFailedCopy'> = ({ failure }) =>
  recordCheck({ failure: shortenCause(failure) });

async function listAll(...listing: Parameters<typeof listObjects>): Promise<readonly ListedObject[]> {
  const objects: ListedObject[] = [];
  for await (const object of listObjects(...listing)) objects.push(object);
  return objects;
}

/** Returns the newest one; null if there is none. */
async function findUsableBackup(objects: readonly ListedObject[]): Promise<ArchivedBackupKey | null> {
  const { isUsable } = await openUsableArchive({}, { usesDoubtful: true });
  for (const backup of parseBackupKeys(objects.map(({ key }) => key)).toReversed())
    if (await isUsable(backup)) return backup;
  return null;
}

async function recordCheck(result: Pick<CopyCheck, 'state' | 'failure'>): Promise<CopyCheck> {
  const copy = { region: environment('COPY_REGION'), at: new Date().toISOString(), ...result };
  await putRestoreTest({ ...(await readItem('restore-test')), copy });
  return copy;
}
