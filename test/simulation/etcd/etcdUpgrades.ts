/** Which data and which cluster a release of etcd can start with. agent/model/versions/hops.ts has the sources. */
import { previousMinor } from '#model/versions/hops.ts';
import { compareVersions, parseMinor, toClusterVersion } from '#model/versions/versions.ts';
import type { EtcdDisk } from './etcdDisk.ts';
import type { Entry } from './etcdNode.ts';
import { type EtcdRequests, v2Panic } from './etcdRequests.ts';

type Versions = Pick<EtcdRequests, 'clusterVersion' | 'downgrade'>;

/** Oldest cluster that a release joins (etcd: version.MinClusterVersion). */
const oldest = { '2.1': '2.0.0', '2.2': '2.1.0', '2.3': '2.2.0', '3.0': '2.3.0' } as const;

/** Entries before its newest snapshot that a leader keeps (etcd: numberOfCatchUpEntries). */
const keptEntries = 5_000;

/** Returns the last output of an etcd that cannot join this cluster; null if it can. */
export function joinFault(
  version: string,
  { clusterVersion, downgrade }: Versions,
  leader: EtcdDisk | undefined,
): string | null {
  // etcdserver: allowedVersionRange expects the cluster version from before the downgrade.
  if (downgrade !== null) return 'incompatible with current running cluster';
  if (parseMinor(version) === '3.0' && leader?.version.startsWith('2.') && leader.snapshotAt > keptEntries)
    return "panic: get database snapshot file path error: snap: snapshot file doesn't exist";
  if (clusterVersion === null) return null;
  if (compareVersions(clusterVersion, version) > 0)
    return `the running cluster version(${clusterVersion}) is higher than the maximum cluster version(${toClusterVersion(version)}) supported`;
  const least = oldest[(parseMinor(version) ?? '') as keyof typeof oldest] ?? '3.0.0';
  return compareVersions(clusterVersion, least) < 0
    ? `the running cluster version(${clusterVersion}) is lower than the minimal cluster version(${least}) supported`
    : null;
}

/** Returns the last output of an etcd that cannot start with this data; null if it can. */
export function dataFault(version: string, disk: EtcdDisk, { entries, clusterVersion }: EtcdRequests): string | null {
  const from = (first: string) => compareVersions(version, first) >= 0;
  const ran = (first: string) => disk.version !== '' && compareVersions(disk.version, first) >= 0;
  if (clusterVersion !== null && !from(clusterVersion))
    return 'invalid downgrade; server version is lower than determined cluster version';
  if (ran('3.0.0') && !from('3.0.0')) return 'experimental-v3demo cannot be disabled once it is enabled';
  if (from('3.1.0') && disk.snapshotAt > disk.databaseAt)
    return 'panic: recovering backend from snapshot error: failed to find database snapshot file';
  if (from('3.6.0') && hasV2Keys(disk, entries)) return v2Panic;
  // Stricter than etcd 3.7.4, which can read some of these entries (measured).
  if (from('3.7.0') && replays(disk, entries, '3.6.0'))
    return 'panic: unmarshal should never fail (proto: cannot parse invalid wire-format data)';
  return null;
}

/** Returns etcd's error for a call of `Downgrade`; null if it succeeds (etcdserver: DowngradeValidate). */
export function downgradeRefusal(
  action: string,
  target: string,
  { clusterVersion, downgrade }: Versions,
): string | null {
  if (action === 'CANCEL') return downgrade === null ? 'etcdserver: no inflight downgrade job' : null;
  const isAllowed = parseMinor(target) === previousMinor(parseMinor(clusterVersion ?? '') ?? '2.0');
  if (!isAllowed) return 'etcdserver: invalid downgrade target version';
  return downgrade === null ? null : 'etcdserver: cluster has a downgrade job in progress';
}

/** Default of `--snapshot-count` (etcd: DefaultSnapshotCount). */
export function usualSnapshotCount(version: string): number {
  return compareVersions(version, '3.2.0') >= 0 && compareVersions(version, '3.6.0') < 0 ? 100_000 : 10_000;
}

/** Whether the newest snapshot or the log after it contains keys of the v2 API. */
export function hasV2Keys(disk: EtcdDisk, entries: readonly Entry[]): boolean {
  return disk.snapshotHasV2 || entries.slice(disk.snapshotAt, disk.last).some(({ store }) => store === 'v2');
}

/** Whether a start replays entries of releases before this one. */
export function replays(disk: EtcdDisk, entries: readonly Entry[], release: string): boolean {
  return entries.slice(disk.snapshotAt, disk.last).some(({ by }) => by !== null && compareVersions(by, release) < 0);
}
