/**
 * Cancels a lower count of catch-up entries if the burst that called for it has ended before etcd's restart. With that
 * count, each restart of a follower can need the whole database. Pure; sizes in bytes.
 *
 * | state of a size (logLoad.ts) | a start takes the lower count | next state |
 * | --- | --- | --- |
 * | `pending` | yes | `cancelled` if the burst has ended and the log fits; none if etcd starts |
 * | `cancelled` | no | `pending` if the log no longer fits; forgotten once etcd has dropped the burst |
 * | none | yes | forgotten after `calmHours`, so that a daily job restarts each member at most once |
 */
import { calculateCatchUpBytes } from './logBound.ts';
import { countFittingFiles, fileBytes, type LargeEntries, type LargeEntry } from './logLoad.ts';

/** How many bytes the log, or one of its files, had when an entry was committed. */
export interface CommitPosition {
  readonly commit: number;
  readonly bytes: number;
}

export interface BurstSample {
  /** Of the whole log. */
  readonly end: CommitPosition;
  /** The most that the running etcd keeps of its log in memory. Infinite if that is unknown. */
  readonly keptBytes: number;
  /** Epoch milliseconds. */
  readonly atMs: number;
}

export interface Burst extends BurstSample {
  /** When a sample last had large entries. */
  readonly largeAtMs: number;
}

/** A burst has ended after this long without large entries. */
const endedAfterMs = 10_000;
/** For so long, a restart waits for that end while the log fits. With the default TTL, its drain takes longer. */
const endAwaitedMs = 30_000;

/** @param catchUpEntries of the running etcd */
export function followBurst(
  before: Burst | null,
  sample: BurstSample,
  memoryBytes: number,
  catchUpEntries: number,
): Burst {
  if (before === null) return { ...sample, largeAtMs: sample.atMs };
  const entryBytes = (sample.end.bytes - before.end.bytes) / Math.max(1, sample.end.commit - before.end.commit);
  const isLarge = entryBytes * catchUpEntries > calculateCatchUpBytes(memoryBytes);
  return { ...sample, largeAtMs: isLarge ? sample.atMs : before.largeAtMs };
}

/**
 * Returns whether the restarts would still end in time if they began now. The bound allows for a log of this size at
 * their beginning, because the names of the files show a load up to one file late.
 */
function fits({ keptBytes }: Burst, memoryBytes: number): boolean {
  return keptBytes <= (countFittingFiles(memoryBytes) + 1) * fileBytes;
}

/** Returns the sizes with their next states. */
export function judgeBurst(sizes: LargeEntries, burst: Burst, memoryBytes: number): LargeEntries {
  const hasEnded = burst.atMs - burst.largeAtMs >= endedAfterMs;
  return sizes.flatMap((size): LargeEntry[] => {
    if (size.state === undefined) return [size];
    if (!fits(burst, memoryBytes))
      return [size.state === 'pending' ? size : { ...size, atMs: burst.atMs, state: 'pending' }];
    if (!hasEnded) return [size];
    return burst.keptBytes < fileBytes ? [] : [{ ...size, state: 'cancelled' }];
  });
}

/** Returns whether a restart for a lower count should wait, because the burst can still end in time. */
export function mayBeCancelled(sizes: LargeEntries, burst: Burst, memoryBytes: number): boolean {
  const isNew = ({ state, atMs }: LargeEntry) => state === 'pending' && Math.abs(burst.atMs - atMs) < endAwaitedMs;
  return fits(burst, memoryBytes) && sizes.some(isNew);
}

/** Returns the sizes after a start of etcd, which has taken the pending count. */
export function settlePending(sizes: LargeEntries): LargeEntries {
  return sizes.map((size) => (size.state === 'pending' ? { bytes: size.bytes, atMs: size.atMs } : size));
}
