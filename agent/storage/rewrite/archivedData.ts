/**
 * Adds the archived log to the data directory of a backup. `prepareNewCluster` then makes it the only member of a new
 * cluster.
 */
import { mkdir, open, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { compareVersions } from '#model/versions/versions.ts';
import { parseSnapshotIndex, snapshotFiles } from '../dataDir.ts';
import { type EntryPlace, type LogRecord, parseEntryPlace, recordKinds } from '../wal/records.ts';
import { listLogFiles } from '../wal/state.ts';
import { findNewestSnapshot, readEntriesAfter, surveyLog } from '../wal/survey.ts';
import { buildHardStateRecord, buildMetadataRecord, createLogWriter, logName } from '../wal/writer.ts';

export interface ArchivedData {
  /** An unpacked backup. Damaged if this fails. */
  readonly dataDir: string;
  /** X.Y.Z that will run with the data. */
  readonly version: string;
  /** Committed entries since, in order. They may begin earlier than the backup ends. */
  readonly entries: AsyncIterable<readonly LogRecord[]> | undefined;
  /** Index of the last entry to restore; default: the last one. */
  readonly until?: number | undefined;
  /** Size at which another file begins. Default: that of etcd. */
  readonly fileBytes?: number;
}

/** etcd: wal.SegmentSizeBytes */
const segmentBytes = 64 * 1024 * 1024;

/**
 * Replaces the log of a backup by one that continues with the archived entries.
 * @returns the index of the last entry
 * @throws Error if an entry is missing, or the backup begins after `until`
 */
export async function addArchivedLog(archived: ArchivedData): Promise<number> {
  const { dataDir, version, entries = [], until = Number.POSITIVE_INFINITY, fileBytes = segmentBytes } = archived;
  const folder = join(dataDir, 'member', 'wal');
  const newFolder = join(dataDir, 'member', 'wal.new');
  const names = listLogFiles(folder);
  const log = await surveyLog(folder, names);
  const snapshot = await findNewestSnapshot(dataDir, log);
  if (until < snapshot.index) throw new Error(`the backup begins at the entry ${snapshot.index}, after ${until}`);

  let last: EntryPlace = snapshot;
  /** First entry of each term. */
  let terms: EntryPlace[] = [snapshot];
  /**
   * Returns whether an entry is added to the new log, and then makes it the last one. Entries with the same index and
   * term are the same (raft: log matching).
   */
  function acceptEntry(record: LogRecord): boolean {
    const place = parseEntryPlace(record);
    if (place.index > until || place.index <= snapshot.index) return false;
    if (place.index > last.index + 1) throw new Error(`the archive lacks the entry ${last.index + 1}`);
    if (place.index <= last.index && terms.findLast(({ index }) => index <= place.index)?.term === place.term)
      return false;
    // The entry replaces those of the backup that were not committed.
    terms = terms.filter(({ index }) => index < place.index);
    if (terms.at(-1)?.term !== place.term) terms.push(place);
    last = place;
    return true;
  }
  async function* buildRecords(): AsyncGenerator<readonly LogRecord[]> {
    // The member id 0 lets `prepareNewCluster` choose a member.
    yield [buildMetadataRecord(0n, 1n), { kind: recordKinds.snapshot, data: snapshot.record }];
    for await (const batch of readEntriesAfter(snapshot, folder, names, log.from)) yield batch.filter(acceptEntry);
    for await (const batch of entries) yield batch.filter(acceptEntry);
    yield [buildHardStateRecord(last.term, last.index)];
  }
  await mkdir(newFolder, { mode: 0o700 });
  await writeLog(newFolder, { padded: compareVersions(version, '3.0.0') >= 0, fileBytes }, buildRecords());
  await rm(folder, { recursive: true });
  await rename(newFolder, folder);
  // etcd may start from the newest snapshot file, which the new log does not record.
  for (const path of snapshotFiles(dataDir)) if (parseSnapshotIndex(path) !== snapshot.index) await rm(path);
  return last.index;
}

interface LogFormat {
  readonly padded: boolean;
  readonly fileBytes: number;
}

/** Writes files for this project's own readers. etcd reads them only if `fileBytes` allows a single one. */
export async function writeLog(
  folder: string,
  { padded, fileBytes }: LogFormat,
  records: AsyncIterable<readonly LogRecord[]>,
): Promise<void> {
  const batches = records[Symbol.asyncIterator]();
  let next = await batches.next();
  for (let sequence = 0; !next.done; sequence++) {
    const { begin, add } = createLogWriter(padded);
    await using file = await open(join(folder, logName(sequence, 0)), 'w', 0o600);
    // Unlike `write`, `writeFile` throws if the disk takes only a part.
    await file.writeFile(begin);
    for (let bytes = begin.length; !next.done && bytes < fileBytes; next = await batches.next()) {
      const content = Buffer.concat(next.value.map(add));
      await file.writeFile(content);
      bytes += content.length;
    }
  }
}
