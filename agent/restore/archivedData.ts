/**
 * Adds the archived log to the data directory of a backup. `prepareNewCluster` then makes it the only member of a new
 * cluster.
 */
import { mkdir, open, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type EntryPlace, entryPlace, type LogRecord, recordKinds } from '#model/formats/wal.ts';
import { hardStateRecord, logName, logWriter, metadataRecord } from '#model/formats/walFile.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { snapshotFiles, snapshotIndexOf } from '../host/etcdFiles.ts';
import { logFilesIn } from '../host/etcdLog.ts';
import { findNewestSnapshot, readEntriesAfter, surveyLog } from './etcdLogSurvey.ts';

export interface ArchivedData {
  /** An unpacked backup. Damaged if this fails. */
  readonly dataDir: string;
  /** X.Y.Z that will run with the data. */
  readonly version: string;
  /** Committed entries since, in order. They may begin earlier than the backup ends. */
  readonly entries: AsyncIterable<readonly LogRecord[]>;
  /** Index of the last entry to restore, not before the backup ends; default: the last one. */
  readonly until?: number;
  /** Size at which another file begins. Default: that of etcd. */
  readonly fileBytes?: number;
}

/** etcd: wal.SegmentSizeBytes */
const segmentBytes = 64 * 1024 * 1024;

/** Returns the index of the last entry. Throws if an entry is missing. */
export async function addArchivedLog(archived: ArchivedData): Promise<number> {
  const { dataDir, version, entries, until = Number.POSITIVE_INFINITY, fileBytes = segmentBytes } = archived;
  const [folder, fresh] = ['wal', 'wal.new'].map((name) => join(dataDir, 'member', name)) as [string, string];
  const names = logFilesIn(folder);
  const log = await surveyLog(folder, names);
  const snapshot = await findNewestSnapshot(dataDir, log);

  let last: EntryPlace = snapshot;
  /** First entry of each term. */
  let terms: EntryPlace[] = [snapshot];
  /** Entries with the same index and term are the same (raft: log matching). */
  function isNew(record: LogRecord): boolean {
    const place = entryPlace(record);
    if (place.index > until || place.index <= snapshot.index) return false;
    if (place.index > last.index + 1) throw new Error(`the archive lacks the entry ${last.index + 1}`);
    if (place.index <= last.index && terms.findLast(({ index }) => index <= place.index)?.term === place.term)
      return false;
    // It replaces entries of the backup that were not committed.
    terms = terms.filter(({ index }) => index < place.index);
    if (terms.at(-1)?.term !== place.term) terms.push(place);
    last = place;
    return true;
  }
  async function* records(): AsyncGenerator<readonly LogRecord[]> {
    // No member in particular: `prepareNewCluster` chooses one.
    yield [metadataRecord(0n, 1n), { kind: recordKinds.snapshot, data: snapshot.record }];
    for await (const batch of readEntriesAfter(snapshot, folder, names, log.from)) yield batch.filter(isNew);
    for await (const batch of entries) yield batch.filter(isNew);
    yield [hardStateRecord(last.term, last.index)];
  }
  await mkdir(fresh, { mode: 0o700 });
  await writeLog(fresh, { padded: compareVersions(version, '3.0.0') >= 0, fileBytes }, records());
  await rm(folder, { recursive: true });
  await rename(fresh, folder);
  // etcd may start from the newest one, which the new log does not record.
  for (const path of snapshotFiles(dataDir)) if (snapshotIndexOf(path) !== snapshot.index) await rm(path);
  return last.index;
}

interface LogFormat {
  readonly padded: boolean;
  readonly fileBytes: number;
}

async function writeLog(
  folder: string,
  { padded, fileBytes }: LogFormat,
  records: AsyncIterable<readonly LogRecord[]>,
): Promise<void> {
  const rest = records[Symbol.asyncIterator]();
  for (let [sequence, next] = [0, await rest.next()]; !next.done; sequence++) {
    const { begin, add } = logWriter(padded);
    const file = await open(join(folder, logName(sequence, 0)), 'w', 0o600);
    try {
      // Unlike `write`, it throws if the disk takes only a part.
      await file.writeFile(begin);
      for (let bytes = begin.length; !next.done && bytes < fileBytes; next = await rest.next()) {
        const content = Buffer.concat(next.value.map(add));
        await file.writeFile(content);
        bytes += content.length;
      }
    } finally {
      await file.close();
    }
  }
}
