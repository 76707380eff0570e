/** Follows the size of etcd's entries, for the counts of each start (model/process/logBound.ts) and for the status. */

import { stat, statfs } from 'node:fs/promises';
import type { LogBound } from '#model/process/logBound.ts';
import { type Burst, followBurst, judgeBurst, mayBeCancelled, settlePending } from '#model/process/logBurst.ts';
import {
  followLoad,
  inheritLoad,
  type LargeEntries,
  type LogSize,
  measureLog,
  noLogLoad,
  type SharedLoad,
  shareLoad,
  summarizeLoad,
} from '#model/process/logLoad.ts';
import { roundMemory } from '#model/process/memory.ts';
import { listSnapshotFilesInThread, parseSnapshotIndex } from '#storage/dataDir.ts';
import { getLogFolder } from '#storage/wal/files.ts';
import { parseLogName } from '#storage/wal/records.ts';
import { listLogFilesInThread } from '#storage/wal/state.ts';
import { describeError, fallBackTo } from '../../host/errors.ts';
import { keptNote } from '../../host/keptNote.ts';
import { logChanges } from '../../host/log.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import { createBurstSampling } from './burstSamples.ts';

export interface LogWatch {
  /** Reads the data volume in a thread, since it can stall. Keeps what it knows if that fails. */
  readVolume(): Promise<void>;
  /** Takes over what the agents of these members have seen. One whose note cannot be read is left out. */
  inheritFrom(members: readonly string[]): Promise<void>;
  sharedLoad(): SharedLoad;
  /**
   * Cancels a pending count if its burst has ended, or takes a cancellation back. To be called after `readVolume`.
   * @param catchUpEntries of the running etcd
   * @param isLowerDue false if etcd would not get a lower count, for example because the operator has set one
   */
  watchBurst(catchUpEntries: number, isLowerDue: boolean): Promise<void>;
  awaitsEndOfBurst(): boolean;
  /** Notes that etcd starts with the counts of `getBound`. */
  noteStart(): void;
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
  let burst: Burst | null = null;
  let sampleBurst = createBurstSampling(layout.dataDir);
  const setSizes = (largeEntries: LargeEntries) => load.set({ ...load.value, largeEntries });

  function forgetBurst(): void {
    burst = null;
    sampleBurst = createBurstSampling(layout.dataDir);
  }

  async function watchBurst(catchUpEntries: number, isLowerDue: boolean): Promise<void> {
    const { files, largeEntries } = load.value;
    const isOpen = largeEntries.some(({ state }) => state === 'cancelled' || (state === 'pending' && isLowerDue));
    if (!isOpen || files.length === 0) return forgetBurst();
    // A log that cannot be measured is not known to fit.
    const unknown = { end: { commit: 0, bytes: 0 }, keptBytes: Number.POSITIVE_INFINITY };
    const sample = await sampleBurst(files, snapshotIndex - catchUpEntries).catch(fallBackTo(unknown));
    burst = followBurst(burst, { ...sample, atMs: clock.epochMs() }, memoryBytes, catchUpEntries);
    const sizes = judgeBurst(load.value.largeEntries, burst, memoryBytes);
    if (setSizes(sizes)) log('burst of large values judged', { sizes, keptBytes: burst.keptBytes });
  }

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
      const notes = await Promise.all(members.map((member) => record.readPresence(member).catch(fallBackTo(null))));
      const seen = notes.flatMap((note) => note ?? []);
      load.set(seen.reduce(inheritLoad, load.value));
    },
    sharedLoad: () => shareLoad(load.value),
    watchBurst,
    awaitsEndOfBurst: () => burst !== null && mayBeCancelled(load.value.largeEntries, burst, memoryBytes),
    noteStart() {
      forgetBurst();
      setSizes(settlePending(load.value.largeEntries));
    },
    hasRead: () => volumeBytes !== null,
    getBound: (quotaMiB) => ({ memoryBytes, volumeBytes, quotaMiB, ...summarizeLoad(load.value) }),
    measure: (catchUpEntries) => ({ ...measureLog(load.value, snapshotIndex, catchUpEntries), memoryBytes }),
  };
}
