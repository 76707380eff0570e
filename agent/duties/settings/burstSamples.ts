/** Measures the log to the byte. The names of its files are too coarse to show that a burst has ended. */
import { join } from 'node:path';
import type { BurstSample, CommitPosition } from '#model/process/logBurst.ts';
import { fileBytes, type LogFileName } from '#model/process/logLoad.ts';
import { getLogFolder } from '#storage/wal/files.ts';
import { readCommitPositions } from '#storage/wal/skim.ts';
import { logName } from '#storage/wal/writer.ts';

/**
 * @param files at least one, oldest first. Some can be deleted
 * @param firstKept index of the oldest entry that etcd keeps in memory
 */
export type SampleBurst = (files: readonly LogFileName[], firstKept: number) => Promise<Omit<BurstSample, 'atMs'>>;

/** Returns a function that reads only what etcd has appended since its last call. */
export function createBurstSampling(dataDir: string): SampleBurst {
  const bySequence = new Map<number, readonly CommitPosition[]>();

  /** Returns the last position in a file before an entry, in bytes of the whole log. */
  async function readPositionBefore(entry: number, { sequence, index }: LogFileName): Promise<CommitPosition> {
    const begin = { commit: index - 1, bytes: 0 };
    const known = bySequence.get(sequence) ?? [];
    const path = join(getLogFolder(dataDir), logName(sequence, index));
    const added = await readCommitPositions(path, known.at(-1) ?? begin).catch((error: NodeJS.ErrnoException) => {
      // All of a deleted file counts as kept.
      if (error.code === 'ENOENT') return [];
      throw error;
    });
    const positions = [...known, ...added];
    bySequence.set(sequence, positions);
    const { commit, bytes } = positions.findLast((position) => position.commit < entry) ?? begin;
    return { commit, bytes: sequence * fileBytes + bytes };
  }

  return async (files, firstKept) => {
    for (const sequence of bySequence.keys()) if (sequence < (files[0]?.sequence ?? 0)) bySequence.delete(sequence);
    const end = await readPositionBefore(Number.POSITIVE_INFINITY, files.at(-1) as LogFileName);
    // The first file of a restored log has the sequence number 1, and a high index.
    const oldest = files.findLast(({ index }) => index <= firstKept) ?? files.find(({ sequence }) => sequence <= 1);
    if (oldest === undefined) return { end, keptBytes: Number.POSITIVE_INFINITY };
    return { end, keptBytes: end.bytes - (await readPositionBefore(firstKept, oldest)).bytes };
  };
}
