/** Reads and describes the recent times that the archive cannot restore. */

import { S3Client } from '@aws-sdk/client-s3';
import { listGaps, listUnrestorablePeriods, type UnrestorablePeriod } from '#model/data/archiveGaps.ts';
import type { ArchiveRecord } from '#model/formats/archive.ts';
import { ownProgram, toRun } from '#model/reports/wayOut.ts';
import { listBackups } from '../../../../tasks/recovery/history/bucket.ts';
import { openListing } from '../../archive/bucket.ts';
import { type StatusFacts, toWarning, type Warning } from '../facts.ts';

/** Lists the bucket only if the record has a gap. */
export async function readUnrestorable(
  archive: ArchiveRecord | null,
  getBucket: () => string,
): Promise<Pick<StatusFacts, 'unrestorable'>> {
  const gaps = listGaps(archive, Date.now());
  if (gaps.length === 0) return {};
  // Without the list, each period stays open.
  const backups = await listBackups(openListing(new S3Client({}), getBucket())).catch(() => []);
  return { unrestorable: listUnrestorablePeriods(gaps, backups) };
}

export function warnOfGaps({ unrestorable = [] }: StatusFacts): readonly Warning[] {
  if (unrestorable.length === 0) return [];
  const describe = ({ since, until }: UnrestorablePeriod) => `from ${since} to ${until ?? 'the next backup'}`;
  const text = `the archive has restarted after a gap, so the times ${unrestorable.map(describe).join(', and ')} cannot be restored`;
  const ways = [toRun('list the times that can be restored', ownProgram, 'backups')];
  return [toWarning('times-not-restorable', { text, ways })];
}
