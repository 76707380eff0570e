/**
 * Finds how far the log of a stopped member reaches beyond the archive. It verifies no checksum, so that a log which
 * etcd would reject still shows which writes a recovery lacks.
 */
import { join } from 'node:path';
import type { ArchiveRecord } from '#model/formats/archive.ts';
import type { DataEnd } from '#model/record/logEnd.ts';
import { isOfClients } from './entries.ts';
import {
  type EntryPlace,
  findRecordBefore,
  type LogRecord,
  parseEntryPlace,
  parseLogName,
  parseMetadata,
  parseRecordAt,
  recordKinds,
} from './records.ts';
import { listLogFiles, readWritten } from './state.ts';

export interface LogSurvey {
  /** Without `writes` if the archive is that of another cluster, or reaches further. */
  readonly end: DataEnd;
  /** Whether the log has each entry after the archive's. Otherwise, there can be more writes. */
  readonly isWhole: boolean;
}

/**
 * @returns null if no entry can be read
 * @throws Error if a file cannot be read
 */
export function surveyLog(
  dataDir: string,
  archive: ArchiveRecord | null,
  healthKeys: readonly string[],
): LogSurvey | null {
  const folder = join(dataDir, 'member', 'wal');
  const archivedIndex = archive?.last.index ?? Number.POSITIVE_INFINITY;
  const names = listLogFiles(folder);
  const firstNeeded = names.findLastIndex((name) => (parseLogName(name)?.index ?? 0) <= archivedIndex);
  /** For each entry after the archive's, whether it is a write. A new leader's entry replaces the one of its index. */
  const later = new Map<number, boolean>();
  let last: EntryPlace | null = null;
  let clusterId: string | null = null;
  for (const name of names.slice(Math.max(firstNeeded, 0))) {
    const file = readWritten(join(folder, name));
    clusterId ??= findClusterId(file);
    for (const { place, entry } of listEntries(file, archivedIndex)) {
      last = place;
      if (place.index > archivedIndex) later.set(place.index, isOfClients(entry, healthKeys));
    }
  }
  if (last === null) return null;
  const { term: lastTerm, index: lastIndex } = last;
  if (archive?.clusterId !== clusterId || lastIndex < archivedIndex)
    return { end: { lastTerm, lastIndex }, isWhole: false };
  // The last acknowledged entries are often not marked as committed, so all count.
  const kept = [...later].filter(([index]) => index <= lastIndex);
  const writes = archive.writes + kept.filter(([, isWrite]) => isWrite).length;
  return { end: { lastTerm, lastIndex, writes }, isWhole: kept.length === lastIndex - archivedIndex };
}

/** Yields the records from a byte on, without those whose fields are damaged. */
function* listRecords(file: Buffer, begin: number): Generator<LogRecord> {
  let record = parseRecordAt(file, begin, null);
  for (; record !== null; record = parseRecordAt(file, record.end, null)) if ('kind' in record) yield record;
}

/** Yields the entries from shortly before an index on. */
function* listEntries(file: Buffer, fromIndex: number): Generator<{ place: EntryPlace; entry: LogRecord }> {
  const before = unlessDamaged(() => findRecordBefore(file, fromIndex));
  if (before !== null) yield { place: parseEntryPlace(before), entry: before };
  for (const entry of listRecords(file, before?.end ?? 0)) {
    const place = entry.kind === recordKinds.entry ? unlessDamaged(() => parseEntryPlace(entry)) : null;
    if (place !== null) yield { place, entry };
  }
}

function findClusterId(file: Buffer): string | null {
  for (const record of listRecords(file, 0))
    if (record.kind === recordKinds.metadata) return unlessDamaged(() => parseMetadata(record).clusterId);
  return null;
}

function unlessDamaged<Result>(parse: () => Result): Result | null {
  try {
    return parse();
  } catch {
    return null;
  }
}
