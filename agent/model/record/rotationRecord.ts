/**
 * The item of the cluster record that RotateInstances writes, and whether a rotation ended without restoring its group.
 */
import { isOfHolder } from './lockHolder.ts';
import type { LockRecord } from './record.ts';

/**
 * Item `rotation`: state of RotateInstances, written before each change, so that a later execution can resume it or
 * restore the group. The item stays until the next rotation.
 */
export interface RotationRecord {
  readonly cluster: string;
  readonly item: 'rotation';
  /** Fencing token of the last write. */
  readonly token: number;
  /** ARN of the execution with this token. */
  readonly execution: string;
  readonly reason: string;
  /** ISO 8601. No member is begun after it. */
  readonly until?: string | undefined;
  /** Whether the first new member of each region tries the newest image. */
  readonly newImage?: boolean | undefined;
  /** Whether it rolls a hop back. One of its instances may then be down, and it replaces no other to balance the zones. */
  readonly isRollback?: true;
  /** Region of the instances; absent: the home region. */
  readonly region?: string;
  /** ISO 8601 */
  readonly beganAt: string;
  /** Ids of the instances to replace. */
  readonly instances: readonly string[];
  /** Regions in which one more instance may still be replaced, to balance the zones. Absent: none. */
  readonly mayBalanceIn?: readonly string[];
  /** Original desired capacity of the group, which is restored at the end. */
  readonly desiredCapacity: number;
  /** Auto Scaling processes that the rotation suspended. */
  readonly suspended: readonly string[];
  readonly replaced: readonly Replacement[];
  /** The replacement in progress. */
  readonly current?: CurrentReplacement;
  /** ISO 8601, when capacity and processes of the group were restored. Absent: not restored yet. */
  readonly restoredAt?: string;
}

export interface Replacement {
  readonly old: string;
  /** Instance id of the new member; null if it is unknown after a crash. */
  readonly newMember: string | null;
  /** ISO 8601 */
  readonly beganAt: string;
  /** ISO 8601 */
  readonly endedAt: string;
}

export interface CurrentReplacement {
  readonly old: string;
  /** Instances of the group before the new member was launched, which identify it. */
  readonly known: readonly string[];
  readonly newMember?: string;
  /** Followers that may leave in place of `old`, if the new instance is in their zone. Absent once that is decided. */
  readonly alternatives?: readonly string[];
  /** The old member is sick, and leaves before the new one joins. */
  readonly leavesFirst?: true;
  /** Id of the unproven image that the new member is meant to have. */
  readonly trialImage?: string;
  /** ISO 8601 */
  readonly beganAt: string;
}

/**
 * Tolerance: a holder renews its lease long before the end, and the clocks of the control plane and an instance never
 * differ this much.
 */
export const leaseToleranceMs = 60_000;

/**
 * Returns why the agent must resume the group's processes; null while the execution does that.
 * @param nowMs epoch milliseconds
 */
export function whyRotationIsAbandoned(
  rotation: RotationRecord | null,
  lock: LockRecord | null,
  nowMs: number,
): { readonly reason: string } | null {
  if (rotation === null || rotation.restoredAt !== undefined || rotation.suspended.length === 0) return null;
  if (lock?.holder === undefined || !isOfHolder(rotation, lock))
    return { reason: `the rotation of ${rotation.execution} no longer holds the lock` };
  const overdueMs = nowMs - (lock.leaseUntilMs ?? 0);
  return overdueMs > leaseToleranceMs
    ? { reason: `the lease of ${lock.holder} ran out ${Math.round(overdueMs / 1000)} s ago` }
    : null;
}
