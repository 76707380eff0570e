/** The variables that fit etcd's memory to its instance. docs/database.md#memory describes them. Pure. */
import { mebibyte } from '../data/volumeSpace.ts';
import { compareVersions } from '../versions/versions.ts';

export type Variables = Readonly<Record<string, string>>;

/** For Linux, the agent and the SSM Agent. */
const othersMiB = 1_024;

/** These minors keep 100,000 entries in memory, and all others 10,000 (CHANGELOG-3.2, CHANGELOG-3.6). */
function keepsManyEntries(version: string): boolean {
  return compareVersions(version, '3.2.0') >= 0 && compareVersions(version, '3.6.0') < 0;
}

/** Returns whole steps: the memory that Linux reports can vary a little, and a change restarts etcd. */
export function roundMemory(memoryBytes: number): number {
  const stepBytes = 256 * mebibyte;
  return Math.round(memoryBytes / stepBytes) * stepBytes;
}

/**
 * @param args of etcd, which exits if a flag is also given as a variable. Upgrades set a snapshot count of their own
 * @param memoryBytes of the instance
 */
export function memoryVariables(
  version: string,
  args: readonly string[],
  quotaMiB: number,
  memoryBytes: number,
): Variables {
  const keepsMany = keepsManyEntries(version) && !args.some((one) => one.startsWith('--snapshot-count='));
  const memoryMiB = roundMemory(memoryBytes) / mebibyte;
  // Garbage must not push the database out of the page cache. Live data can exceed the limit, which is soft.
  const limitMiB = Math.max(memoryMiB - quotaMiB - othersMiB, memoryMiB / 2);
  return {
    ...(keepsMany && { ETCD_SNAPSHOT_COUNT: '10000' }),
    // The limit needs Go 1.19 (CHANGELOG-3.5: v3.5.8). Without it, rarer collections could exhaust the memory.
    ...(compareVersions(version, '3.5.8') >= 0 && { GOGC: '200', GOMEMLIMIT: `${limitMiB}MiB` }),
  };
}
