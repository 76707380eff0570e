/**
 * Bounds etcd's log by bytes, although etcd only counts entries (etcd issues 7162 and 12548). Pure; sizes in bytes.
 * docs/sizing.md#the-log has the promise and its limits.
 *
 * | part of the log | share of the memory | etcd's count | it holds for |
 * | --- | --- | --- | --- |
 * | since the last raft snapshot, which each start loads | 1/8 | `snapshot-count` | the largest requests that etcd accepts |
 * | before it, for followers that are behind | 1/16 | `snapshot-catchup-entries` | the entries that clients write |
 * | what they write until the members have restarted with a lower count | 1/16 | | |
 *
 * Fixed catch-up entries for the largest requests would last a second or three at 100 small writes a second, so each
 * restart of a follower would need the whole database. That count therefore follows the load (logLoad.ts).
 */
import { mebibyte } from '../data/volumeSpace.ts';
import { getMinorFacts } from '../versions/minors.ts';
import { type Flags, findFlagValue, spellVariable } from './flags.ts';
import type { Variables } from './memory.ts';

/** etcdserver: DefaultSnapshotCatchUpEntries, and numberOfCatchUpEntries before 3.4. */
export const usualCatchUpEntries = 5_000;
/** etcdserver: DefaultSnapshotCount from 3.6 on. */
const usualSnapshotCount = 10_000;
/** embed: DefaultMaxRequestBytes. */
export const usualRequestBytes = 1.5 * mebibyte;
/** A backup carries the log since the last raft snapshot, and a start reads it twice. */
const mostBytesToLoad = 1_024 * mebibyte;
/** The least volume has 512 MiB for the log (volumeSpace.ts). Half of that is for files that are begun or not yet deleted. */
const otherLogBytes = 256 * mebibyte;
/** Sizes of volumes are rounded to this, since another count restarts etcd. */
const stepBytes = 256 * mebibyte;

export interface LogBound {
  /** Of the instance. */
  readonly memoryBytes: number;
  /** Of the data volume; null: unknown. */
  readonly volumeBytes: number | null;
  readonly quotaMiB: number;
  /** The size of the entries, while the usual number of them would not fit; otherwise null. */
  readonly largeEntryBytes: number | null;
  /** Each raft snapshot writes the whole v2 store. */
  readonly hasLargeV2Store: boolean;
}

export const calculateCatchUpBytes = (memoryBytes: number): number => memoryBytes / 16;

/** Returns the entries between two raft snapshots. */
function chooseSnapshotCount(bound: LogBound, requestBytes: number): number {
  const { memoryBytes, volumeBytes, quotaMiB, hasLargeV2Store } = bound;
  if (hasLargeV2Store) return usualSnapshotCount;
  const spareBytes = (volumeBytes ?? Number.POSITIVE_INFINITY) - 3 * quotaMiB * mebibyte - otherLogBytes;
  const onVolume = Math.max(1, Math.floor(spareBytes / stepBytes)) * stepBytes;
  return countEntries(Math.min(memoryBytes / 8, onVolume, mostBytesToLoad), requestBytes, usualSnapshotCount);
}

/** Returns the entries that etcd keeps before its last raft snapshot. */
function chooseCatchUpEntries({ memoryBytes, largeEntryBytes }: LogBound, requestBytes: number): number {
  if (largeEntryBytes === null) return usualCatchUpEntries;
  const entryBytes = Math.min(largeEntryBytes, requestBytes);
  return countEntries(calculateCatchUpBytes(memoryBytes), entryBytes, usualCatchUpEntries);
}

/** etcd takes 0 for its default. */
function countEntries(bytes: number, entryBytes: number, most: number): number {
  return Math.min(Math.max(Math.floor(bytes / entryBytes), 1), most);
}

/**
 * Returns the variables with the counts of a start. The count of an upgrade's hop comes first, then the operator's.
 * @param args of etcd, which exits if a flag is also given as a variable
 * @param flags of the operator
 * @param bound null: the setting `boundLog` is off
 */
export function buildLogVariables(
  version: string,
  args: readonly string[],
  flags: Flags,
  bound: LogBound | null,
): Variables {
  const requestBytes = Number(findFlagValue(version, flags, 'max-request-bytes') ?? usualRequestBytes);
  // etcd 2.x has only the v2 store, and no limit for requests.
  const isBounded = bound !== null && getMinorFacts(version).dataApi === 'v3';
  const catchUpEntries = isBounded ? chooseCatchUpEntries(bound, requestBytes) : usualCatchUpEntries;
  const counts = {
    'snapshot-count':
      findFlagValue(version, flags, 'snapshot-count') ?? (isBounded ? chooseSnapshotCount(bound, requestBytes) : null),
    'snapshot-catchup-entries': catchUpEntries === usualCatchUpEntries ? null : catchUpEntries,
  };
  const variables = Object.entries(counts).flatMap(([name, count]) => {
    const variable = spellVariable(version, name);
    const isGiven = args.some((argument) => argument.includes(`-${name}=`));
    return variable === null || count === null || isGiven ? [] : [[variable, String(count)]];
  });
  return Object.fromEntries(variables);
}

/** Returns the catch-up entries of an etcd that was started with these arguments and variables. */
export function findCatchUpEntries(args: readonly string[], variables: Variables = {}): number {
  const given = [...args, ...Object.entries(variables).map((entry) => entry.join('='))];
  const counts = given.flatMap((one) => /snapshot.catchup.entries=(\d+)$/i.exec(one)?.[1] ?? []);
  return Number(counts[0] ?? 0) || usualCatchUpEntries;
}
