/**
 * Decides whether a database needs a defragmentation. Pure. The member's own agent then restarts it when that is safe
 * (duties/space/defragmentOwn.ts). Under the alarm NOSPACE, the leader's agent follows databaseSpace.ts instead.
 */
import type { AgentSettings } from '../record/clusterSettings.ts';
import type { DatabaseSize } from '../reports/metrics.ts';
import type { PeerReport } from '../rules/peerLinks.ts';
import { formatMebibytes, mebibyte } from './volumeSpace.ts';

export interface MemberDatabase extends PeerReport {
  readonly memberId: string;
  /** Empty if the member has not started. */
  readonly name: string;
  readonly healthy: boolean;
  readonly isLeader: boolean;
  readonly isLearner?: boolean;
  readonly database: DatabaseSize | null;
  /** Milliseconds since this agent last defragmented it; infinite: never. */
  readonly sinceDefragmentedMs: number;
  /** The size of the data, as judged before that defragmentation. Absent: unknown. */
  readonly defragmentedDataBytes?: number;
  /** This cluster did not start the member, so its agents do not defragment it. */
  readonly foreign?: boolean;
  /** Of its data volume. Absent: unknown. */
  readonly freeBytes?: number;
  /** Absent: it does not, or that is unknown. */
  readonly sendsSnapshot?: boolean;
}

export type DefragmentationPolicy = Pick<AgentSettings, 'defragmentAbovePercent' | 'defragmentFromMiB' | 'quotaMiB'>;

/**
 * Returns why a database has to be defragmented; null if it does not. The configured quota counts: a member keeps a
 * higher one until every database has space in it.
 */
export function whyDefragment(database: DatabaseSize | null, policy: DefragmentationPolicy): string | null {
  if (database === null || database.inUseBytes === null) return null;
  const { bytes, inUseBytes } = database;
  const freePercent = Math.floor((1 - inUseBytes / bytes) * 100);
  const isFragmented = freePercent > policy.defragmentAbovePercent && bytes >= policy.defragmentFromMiB * mebibyte;
  const configured = { ...database, quotaBytes: policy.quotaMiB * mebibyte };
  const isNearQuota = !hasSpace(configured) && wouldHaveSpace(configured);
  return isFragmented || isNearQuota ? `${freePercent} % of its database of ${bytes} bytes are free` : null;
}

/**
 * Returns why a member cannot be defragmented; null if nothing is known against it. etcd copies the data in use, and
 * older releases crash if the volume fills up meanwhile (etcd issue 18810). No reserve is added, since the
 * defragmentation may be what frees the volume.
 * @param freeBytes of its data volume
 */
export function whyNoSpaceToDefragment(
  name: string,
  database: DatabaseSize | null,
  freeBytes?: number | null,
): string | null {
  const needed = database?.inUseBytes;
  if (needed == null || freeBytes == null || needed <= freeBytes) return null;
  return `${name} needs ${formatMebibytes(needed)} free on its data volume for a copy of the database: enlarge the volume`;
}

/** Returns the longest time of a defragmentation. etcd copies the data in use, with at least 10 MB/s. */
export function getDefragmentationTimeoutMs(database: DatabaseSize | null): number {
  return Math.max(30_000, Math.ceil((database?.inUseBytes ?? database?.bytes ?? 0) / 10_000));
}

/** Share of the quota below which a database has enough space for writes. */
const fullAt = 0.9;

export function hasSpace({ bytes, quotaBytes }: Pick<DatabaseSize, 'bytes' | 'quotaBytes'>): boolean {
  return bytes < fullAt * quotaBytes;
}

/** Whether the database has space after a defragmentation. */
export function wouldHaveSpace({ inUseBytes, quotaBytes }: DatabaseSize): boolean {
  return inUseBytes !== null && inUseBytes < fullAt * quotaBytes;
}
