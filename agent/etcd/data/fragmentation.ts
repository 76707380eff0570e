/** Selects the next member whose database is defragmented. Pure. */
import type { DatabaseSize } from '../reports/metrics.ts';

export interface MemberDatabase {
  readonly memberId: string;
  /** Empty if the member has not started. */
  readonly name: string;
  readonly healthy: boolean;
  readonly isLeader: boolean;
  readonly database: DatabaseSize | null;
  /** Milliseconds since this agent last defragmented it; infinite: never. */
  readonly sinceDefragmentedMs: number;
  /** This cluster did not start the member, so its agents do not defragment it. */
  readonly foreign?: boolean;
}

export interface DefragmentationPolicy {
  /** Free share of the file that triggers a defragmentation, in percent; 100: never. */
  readonly abovePercent: number;
  /** Smaller files are not defragmented, in bytes. */
  readonly fromBytes: number;
  /** The configured quota. A member keeps a higher one until every database has space in this one. */
  readonly quotaBytes: number;
}

export interface DefragmentationDecision {
  readonly memberId: string;
  readonly reason: string;
}

/**
 * Minimum time between defragmentations of a member. A database that fragments faster has another cause, which an
 * operator must find.
 */
export const defragmentAgainMs = 3_600_000;

/**
 * Selects one member at a time, the leader last, and only while every member is healthy: a defragmentation blocks its
 * member (etcd operations guide: maintenance, defragmentation).
 */
export function defragmentationDecision(
  members: readonly MemberDatabase[],
  policy: DefragmentationPolicy,
): DefragmentationDecision | null {
  if (members.length === 0 || members.some(({ healthy }) => !healthy)) return null;
  const { abovePercent, fromBytes, quotaBytes } = policy;
  const isFragmented = (member: MemberDatabase) =>
    freePercent(member) > abovePercent && (member.database?.bytes ?? 0) >= fromBytes;
  const delaysQuota = ({ database }: MemberDatabase) =>
    database !== null && !hasSpace({ ...database, quotaBytes }) && wouldHaveSpace({ ...database, quotaBytes });
  const [next] = members
    .filter((member) => isFragmented(member) || delaysQuota(member))
    .filter(({ sinceDefragmentedMs }) => sinceDefragmentedMs >= defragmentAgainMs)
    .sort((a, b) => Number(a.isLeader) - Number(b.isLeader) || freePercent(b) - freePercent(a));
  if (next === undefined) return null;
  return {
    memberId: next.memberId,
    reason: `${freePercent(next)} % of its database of ${next.database?.bytes} bytes are free`,
  };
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

function freePercent({ database }: MemberDatabase): number {
  if (database === null || database.inUseBytes === null || database.bytes === 0) return 0;
  return Math.floor((1 - database.inUseBytes / database.bytes) * 100);
}
