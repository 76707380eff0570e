/** Walks through a file of the write-ahead log by the lengths of its records. It verifies nothing, so it is fast. */
import { type FileHandle, open } from 'node:fs/promises';
import type { CommitPosition } from '#model/process/logBurst.ts';
import { chunkBytes } from './damage.ts';
import { parseHardState, type SkimmedRecords, skimRecords } from './records.ts';

/** @param begin the byte at which a record begins */
export async function* skimFile(file: FileHandle, begin = 0): AsyncGenerator<SkimmedRecords> {
  const chunk = Buffer.allocUnsafe(chunkBytes);
  const { size } = await file.stat();
  // A damaged length can lead anywhere.
  for (let position = begin; position < size;) {
    const { bytesRead } = await file.read(chunk, 0, chunkBytes, position);
    const skimmed = skimRecords(chunk.subarray(0, bytesRead));
    if (skimmed.bytes === 0) return;
    yield skimmed;
    position += skimmed.bytes;
  }
}

/** Returns a position for each chunk that follows a known position, up to the end of what etcd has written. */
export async function readCommitPositions(path: string, after: CommitPosition): Promise<readonly CommitPosition[]> {
  const positions: CommitPosition[] = [];
  let { commit, bytes } = after;
  await using file = await open(path);
  for await (const skimmed of skimFile(file, bytes)) {
    bytes += skimmed.bytes;
    if (skimmed.lastHardState !== null) commit = parseHardState(skimmed.lastHardState).commit;
    positions.push({ commit, bytes });
  }
  return positions;
}
