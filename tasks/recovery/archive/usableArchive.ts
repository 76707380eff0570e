/** The archive without its damaged objects, as one search for a state sees it. */
import type { ArchivedBackupKey } from '#model/formats/archive.ts';
import type { Damage } from '#model/record/recoveryRecord.ts';
import { listKeys } from '../../aws/objects.ts';
import { readItem } from '../../aws/record.ts';
import { doubtReason, findDoubtfulBackups } from '../decide/backupChoice.ts';
import type { ArchiveReader } from '../decide/restorePlan.ts';
import { listPartsSince, readClusterToken, readTimeline, requireData } from './archive.ts';
import { DamagedObject } from './damage.ts';

export interface ArchiveSource {
  /** The bucket with the archive of another cluster. Default: the cluster's own archive. */
  readonly bucket?: string | undefined;
  /** Objects that are not used. */
  readonly damaged?: readonly Damage[] | undefined;
}

export interface SkippedBackup extends ArchivedBackupKey, Damage {
  /** False if it is only doubtful. */
  readonly isDamaged: boolean;
}

export interface UsableArchive extends ArchiveReader, ArchiveSource {
  /** Returns the backups that `isUsable` has rejected, the newest first. */
  listSkipped(): readonly SkippedBackup[];
  isDoubtful(backup: ArchivedBackupKey): boolean;
}

export async function openUsableArchive(
  { bucket, damaged = [] }: ArchiveSource,
  { usesDoubtful }: { readonly usesDoubtful: boolean },
): Promise<UsableArchive> {
  const backupKeys = await listKeys(bucket === undefined ? `base/${await readClusterToken()}/` : 'base/', { bucket });
  const doubtful = findDoubtfulBackups(backupKeys);
  const skipped = new Map<string, SkippedBackup>();
  const findKnownDamage = (object: { readonly key: string }) => damaged.find(({ key }) => key === object.key);

  async function findMissingData(backup: ArchivedBackupKey): Promise<Damage | null> {
    try {
      await requireData(backup, bucket);
      return null;
    } catch (error) {
      if (error instanceof DamagedObject) return error.damage;
      throw error;
    }
  }

  return {
    bucket,
    damaged,
    readRecord: async () => (bucket === undefined ? readItem('archive') : null),
    listBackupKeys: async () => backupKeys,
    async isUsable(backup) {
      const damage = findKnownDamage(backup) ?? (await findMissingData(backup));
      if (damage === null && (usesDoubtful || !doubtful.has(backup.key))) return true;
      skipped.set(backup.key, { ...backup, reason: damage?.reason ?? doubtReason, isDamaged: damage !== null });
      return false;
    },
    // Parts of two leaders overlap, so another one can have the entries of a damaged one.
    listPartsSince: async (backup, toMs) =>
      (await listPartsSince(backup, toMs, bucket)).filter((part) => findKnownDamage(part) === undefined),
    readTimeline: (part) => readTimeline(part, bucket),
    listSkipped: () => [...skipped.values()],
    isDoubtful: ({ key }) => doubtful.has(key),
  };
}
