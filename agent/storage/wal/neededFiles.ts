/**
 * Finds the raft snapshot and the files of the write-ahead log that a restore needs. etcd 2.0 to 3.7 read the log from
 * the last file that begins at or before their snapshot, and the snapshot's record must be in the files from there on
 * (etcd: wal/util.go, searchIndex; wal/wal.go, ReadAll). Each file repeats the checksum, the ids and the hard state
 * (wal.go, cut), so any file can be the first.
 */

import type { FileHandle } from 'node:fs/promises';
import { parseSnapshotName } from '../dataDir.ts';
import { type EntryPlace, parseHardState, parseLogName, parseSnapshotPlace } from './records.ts';
import { skimFile } from './skim.ts';
import { findDamageIn, readVerifiedSnapshot } from './verified.ts';

/** Open files by name, oldest first. */
type OpenFiles = ReadonlyMap<string, FileHandle>;

export interface NeededFiles {
  /** The newest usable snapshot, and newer intact ones, which etcd may record before the backup ends. */
  readonly snapshots: readonly string[];
  /** A restore needs this file and all later ones. Empty: all files. */
  readonly firstLogFile: string;
}

/** Returns the names of the files that a restore needs. Without a usable snapshot, it needs the whole log. */
export async function findNeededFiles(snapshots: OpenFiles, log: OpenFiles): Promise<NeededFiles> {
  const intact: string[] = [];
  for (const [name, file] of [...snapshots].toReversed()) {
    if ((await findDamageIn(readVerifiedSnapshot(file, name))) !== null) continue;
    intact.push(name);
    const firstLogFile = await findFirstLogFile(log, parseSnapshotName(name));
    if (firstLogFile !== null) return { snapshots: intact, firstLogFile };
  }
  return { snapshots: intact, firstLogFile: '' };
}

/**
 * Returns the name of the first file that a restore from a raft snapshot needs; null if a restore would skip that
 * snapshot. It skips one that the log does not record as committed, which a crash of etcd can leave behind (etcd:
 * wal.go, ValidSnapshotEntries).
 */
async function findFirstLogFile(log: OpenFiles, snapshot: EntryPlace): Promise<string | null> {
  const files = [...log];
  const first = files.findLastIndex(([name]) => (parseLogName(name)?.index ?? Infinity) <= snapshot.index);
  const [firstName] = files[first] ?? [];
  if (firstName === undefined) return null;

  let isRecorded = false;
  let commit = 0;
  for (const [, file] of files.slice(first))
    for await (const { snapshots, lastHardState } of skimFile(file)) {
      isRecorded ||= snapshots
        .map(parseSnapshotPlace)
        .some(({ index, term }) => index === snapshot.index && term === snapshot.term);
      if (lastHardState !== null) commit = parseHardState(lastHardState).commit;
      if (isRecorded && commit >= snapshot.index) return firstName;
    }
  return null;
}
