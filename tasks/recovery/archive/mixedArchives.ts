/**
 * Two clusters with the same name and `copyRegion` share the bucket of their copies, whatever their home regions. Each
 * has a folder in it, named by its cluster token, and nothing shows which of them a clone is meant to replace.
 */
import type { ArchivedBackupKey } from '#model/formats/archive.ts';
import { listKeys } from '../../aws/objects.ts';
import { parseBackupKeys } from '../decide/archivedState.ts';
import { findNewestPart } from './archive.ts';

/** When a cluster wrote the objects that the bucket still has, in epoch milliseconds. */
interface Period {
  readonly folder: string;
  readonly fromMs: number;
  readonly untilMs: number;
}

/**
 * Returns why the newest backup in a bucket can be that of the wrong cluster, or null. Folders that were written one
 * after the other are accepted, because a cluster that is adopted or created again gets a new token.
 */
export async function whyArchivesAreMixed(bucket: string): Promise<string | null> {
  const backups = parseBackupKeys(await listKeys('base/', { bucket }));
  const byFolder = Map.groupBy(backups, ({ key }) => key.split('/')[1] ?? '');
  if (byFolder.size < 2) return null;
  const periods = await Promise.all([...byFolder].map(([folder, own]) => readPeriod(folder, own, bucket)));
  const mixed = periods.filter((one) => periods.some((other) => other !== one && overlap(one, other)));
  if (mixed.length === 0) return null;
  const folders = mixed.map(({ folder, untilMs }) => `${folder} (until ${new Date(untilMs).toISOString()})`);
  return `the bucket ${bucket} has the archives of several clusters, in the folders ${folders.join(' and ')}, so a clone could get the wrong data`;
}

/** @param backups the oldest first */
async function readPeriod(folder: string, backups: readonly ArchivedBackupKey[], bucket: string): Promise<Period> {
  const newest = backups.at(-1) as ArchivedBackupKey;
  const lastPart = await findNewestPart(newest, bucket);
  const fromMs = Math.min(...backups.map(({ beganMs }) => beganMs));
  return { folder, fromMs, untilMs: Math.max(newest.atMs, lastPart?.atMs ?? 0) };
}

function overlap(one: Period, other: Period): boolean {
  return one.fromMs < other.untilMs && other.fromMs < one.untilMs;
}
