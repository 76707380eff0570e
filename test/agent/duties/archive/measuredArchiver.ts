import type { LastBackup } from '#model/data/backups.ts';
import type { ArchiveRecord } from '#model/formats/archive.ts';
import { createArchiveLag } from '../../../../agent/duties/archive/archiveLag.ts';
import { createArchiver } from '../../../../agent/duties/archive/archiver.ts';
import type { LeaderProgress } from '../../../../agent/duties/archive/openArchive.ts';

/** An archiver whose lag is measured after each round. */
export function measuredArchiver(...[context, marks, getAgreedData]: Parameters<typeof createArchiver>) {
  const archiver = createArchiver(context, marks, getAgreedData);
  const lag = createArchiveLag(context, marks, archiver);
  return {
    ...archiver,
    ...lag,
    measureLag: lag.round,
    round: (progress: LeaderProgress | null) => archiver.round(progress).then(() => lag.round(progress)),
  };
}

/** Returns the item `backup` with an old backup that this archive continues. */
export function backupOf(archive: Pick<ArchiveRecord, 'id' | 'clusterId'> | null, more: Partial<LastBackup> = {}) {
  const at = new Date(0).toISOString();
  return archive && { last: { archive: archive.id, clusterId: archive.clusterId, raftIndex: 1, at, ...more } };
}
