/** Explains why the archive does not have a requested state. */
import { type ArchivedBackupKey, parsePartKey } from '#model/formats/archive.ts';
import { Fault } from '#model/reports/faults.ts';
import { type ArchiveSource, openUsableArchive, type UsableArchive } from '../archive/usableArchive.ts';
import { type ArchivedState, followLog, getLastArchivedIndex, parseBackupKeys } from '../decide/archivedState.ts';
import { describeDamage } from '../decide/backupChoice.ts';
import { toRestoreEarlier, toRestoreFile } from '../decide/refusalWays.ts';

export class NoUsableBackup extends Fault {
  /** Of the backup that the state would have used. */
  readonly key: string;
  readonly problem: string;
  /** ISO 8601: the newest state of an earlier archive; null: there is none. */
  readonly earlierAt: string | null;

  constructor(key: string, problem: string, earlierAt: string | null) {
    const ways = [earlierAt === null ? toRestoreFile : toRestoreEarlier(earlierAt)];
    super('PreflightFailed', `${problem}. Restore the previous version of a deleted or replaced object`, { ways });
    this.key = key;
    this.problem = problem;
    this.earlierAt = earlierAt;
  }
}

/**
 * Refuses a state whose archive has no usable backup. One of an earlier archive would give another state.
 * @param newest the backup that the state would have used
 * @throws NoUsableBackup
 */
export async function refuseWithoutBackup(newest: ArchivedBackupKey, archive: UsableArchive): Promise<never> {
  const earlier = parseBackupKeys(await archive.listBackupKeys()).findLast(
    (backup) => backup.archive !== newest.archive && backup.atMs < newest.atMs,
  );
  const earlierAt = earlier === undefined ? null : await readReachedTime(earlier, archive);
  const problem = `each backup for this state is missing or damaged in the bucket: ${describeDamage(archive.listSkipped())}`;
  throw new NoUsableBackup(newest.key, problem, earlierAt);
}

/** Returns the newest time that a sound backup from before this one restores, in ISO 8601; null if there is none. */
export async function findLastSoundTime(beforeMs: number, source: ArchiveSource): Promise<string | null> {
  const archive = await openUsableArchive(source, { usesDoubtful: false });
  for (const backup of parseBackupKeys(await archive.listBackupKeys()).toReversed())
    if (backup.atMs < beforeMs && (await archive.isUsable(backup))) return readReachedTime(backup, archive);
  return null;
}

async function readReachedTime(backup: ArchivedBackupKey, archive: UsableArchive): Promise<string> {
  const reached = followLog(backup, await archive.listPartsSince(backup, null), null);
  return new Date(Math.max(reached.atMs, backup.atMs)).toISOString();
}

/** Returns a sentence for each cause that ends a state early; none if nothing later was archived. */
export async function describeEndOfLog(state: ArchivedState, archive: UsableArchive): Promise<readonly string[]> {
  const lastIndex = getLastArchivedIndex(state);
  const record = await archive.readRecord();
  const hasGap = state.endsAtGap || (record?.id === state.backup.archive && record.last.index > lastIndex);
  const damagedParts = archive.damaged?.filter(({ key }) => parsePartKey(key) !== null) ?? [];
  const unusable = [...archive.listSkipped(), ...damagedParts];
  return [
    ...(hasGap ? [`The archived WAL lacks the entry ${lastIndex + 1}`] : []),
    ...(unusable.length > 0 ? [`The restore cannot use ${describeDamage(unusable)}`] : []),
  ];
}
