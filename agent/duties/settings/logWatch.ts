/** Follows the size of etcd's entries, for the counts of each start (model/process/logBound.ts) and for the status. */
import { stat, statfs } from 'node:fs/promises';
import type { LogBound } from '#model/process/logBound.ts';
import {
  followLoad,
  type LargeEntries,
  type LogSize,
  measureLog,
  noLogLoad,
  summarizeLoad,
  withLargeEntries,
} from '#model/process/logLoad.ts';
import { roundMemory } from '#model/process/memory.ts';
import { listSnapshotFilesInThread, parseSnapshotIndex } from '#storage/dataDir.ts';
import { getLogFolder } from '#storage/wal/files.ts';
import { parseLogName } from '#storage/wal/records.ts';
import { listLogFilesInThread } from '#storage/wal/state.ts';
import { describeError } from '../../host/errors.ts';
import { keptNote } from '../../host/keptNote.ts';
import { logChanges } from '../../host/log.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { AgentBasics } from '../ground/basics.ts';

export interface LogWatch {
  /** Reads the data volume in a thread, since it can stall. Keeps what it knows if that fails. */
  readVolume(): Promise<void>;
  /** Takes over what the agents of these members have seen. One whose note cannot be read is left out. */
  inheritFrom(members: readonly string[]): Promise<void>;
  largeEntries(): LargeEntries;
  /** Whether it has read the volume since the agent started. */
  hasRead(): boolean;
  /** Returns what the counts follow. */
  getBound(quotaMiB: number): LogBound;
  measure(catchUpEntries: number): Omit<LogSize, 'isBounded'>;
}

export function createLogWatch({ layout, record, memoryBytes: exactBytes, clock, log }: AgentBasics): LogWatch {
  const memoryBytes = roundMemory(exactBytes);
  const load = keptNote(markersOnRoot(layout.state).logLoad, noLogLoad, log);
  const logChange = logChanges(log);
  let volumeBytes: number | null = null;
  let snapshotIndex = 0;

  async function readFiles(): Promise<null> {
    const { blocks, bsize } = await statfs(layout.dataVolume);
    const snapshot = (await listSnapshotFilesInThread(layout.dataDir)).at(-1);
    const snapshotBytes = snapshot === undefined ? 0 : (await stat(snapshot)).size;
    const names = await listLogFilesInThread(getLogFolder(layout.dataDir));
    const files = names.flatMap((name) => parseLogName(name) ?? []);
    volumeBytes = blocks * bsize;
    snapshotIndex = snapshot === undefined ? 0 : parseSnapshotIndex(snapshot);
    load.set(followLoad(load.value, { files, snapshotBytes }, memoryBytes, clock.epochMs()));
    return null;
  }

  return {
    async readVolume() {
      const error = await readFiles().catch(describeError);
      logChange(error, 'size of the log not read', { error });
    },
    async inheritFrom(members) {
      const notes = await Promise.allSettled(members.map((member) => record.readPresence(member)));
      const seen = notes.flatMap((note) => (note.status === 'fulfilled' && note.value?.largeEntries) || []);
      load.set(withLargeEntries(load.value, seen));
    },
    largeEntries: () => load.value.largeEntries,
    hasRead: () => volumeBytes !== null,
    getBound: (quotaMiB) => ({ memoryBytes, volumeBytes, quotaMiB, ...summarizeLoad(load.value) }),
    measure: (catchUpEntries) => ({ ...measureLog(load.value, snapshotIndex, catchUpEntries), memoryBytes }),
  };
}
