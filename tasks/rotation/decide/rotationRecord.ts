/** The record of RotateInstances, and the state of the group that follows from it. Pure. */

import type { CurrentReplacement, RotationRecord } from '#model/record/rotationRecord.ts';
import type { GroupState } from '../../aws/group.ts';
import { clampCapacity, stayingIds } from '../../cluster/decide/groupInstances.ts';
import { sortByFullestZone } from '../../cluster/decide/zones.ts';
import type { CheckedRotation } from '../tasks.ts';

/**
 * Auto Scaling processes that would terminate or replace instances during a rotation. Launch and Terminate stay active,
 * because the rotation needs them. So do HealthCheck and ReplaceUnhealthy, which replace a lost instance.
 */
export const interfering = ['AZRebalance', 'AlarmNotification', 'ScheduledActions', 'InstanceRefresh'] as const;

/** Returns the instances that are not terminating, without the new instance of the current replacement. */
export function listSettledInstances(record: RotationRecord | null, group: GroupState): readonly string[] {
  const surplus = findSurplusInstance(record, group);
  return stayingIds([group]).filter((id) => id !== surplus);
}

/**
 * Returns the new instance while the group has one more than usual, or null. The other new instances are the successors
 * of lost ones.
 * @param joined instances that are known to be members, and so are the better successors
 */
export function findSurplusInstance(
  record: RotationRecord | null,
  group: GroupState,
  joined: readonly string[] = [],
): string | null {
  if (record?.current === undefined || record.restoredAt !== undefined) return null;
  const usual = clampCapacity(group, record.desiredCapacity);
  const staying = stayingIds([group]);
  if (group.desiredCapacity <= usual || staying.length <= usual) return null;
  const { known } = record.current;
  const added = sortByFullestZone(
    staying.filter((id) => !known.includes(id)),
    group,
  );
  return added.find((id) => !joined.includes(id)) ?? added[0] ?? null;
}

/** Returns the instances that still have to be replaced. */
export function listRemainingInstances(record: RotationRecord, group: GroupState): readonly string[] {
  const staying = stayingIds([group]);
  return record.instances.filter((id) => staying.includes(id));
}

export interface RotationBeginning {
  readonly cluster: string;
  readonly execution: string;
  readonly token: number;
  /** ISO 8601 */
  readonly now: string;
  readonly request: Pick<CheckedRotation, 'reason' | 'instances' | 'until' | 'newImage' | 'isRollback'>;
  /** Whether the request resumes the existing rotation (`resumesRotation`). */
  readonly resumes: boolean;
}

/**
 * Returns whether a request resumes an unfinished rotation, which has the same reason.
 * @param heldToken token of the lock, if an ended execution never released it
 */
export function resumesRotation(
  previous: RotationRecord | null,
  { reason }: Pick<CheckedRotation, 'reason'>,
  heldToken: number | null,
): boolean {
  if (previous === null || previous.reason.trim() !== reason.trim()) return false;
  return !isFinished(previous) || previous.token === heldToken;
}

function isFinished({ instances, replaced, current, restoredAt }: RotationRecord): boolean {
  const done = replaced.map(({ old }) => old);
  return restoredAt !== undefined && current === undefined && instances.every((id) => done.includes(id));
}

/** State of the groups at the start of a rotation. */
export interface BeginsWith {
  /** The first, or current, group. */
  readonly group: GroupState;
  /** Instances of all regions, without terminating and new ones. */
  readonly settled: readonly string[];
}

/**
 * Returns the first record of a rotation. If an earlier rotation has not restored its group, its record still has the
 * original capacity and processes, which the group no longer shows. `all` means all instances at the start of the
 * operation.
 */
export function buildBegunRotation(
  previous: RotationRecord | null,
  { group, settled }: BeginsWith,
  begin: RotationBeginning,
): RotationRecord {
  const { cluster, execution, token, now, request } = begin;
  const owed = findUnrestoredRotation(previous);
  const earlier = begin.resumes ? previous : null;
  const instances = request.instances === 'all' ? (earlier?.instances ?? settled) : request.instances;
  // A new execution that names instances may spare some that the earlier one did not.
  const mayBalanceIn =
    request.instances === 'all' || earlier?.execution === execution ? earlier?.mayBalanceIn : undefined;
  return {
    cluster,
    item: 'rotation',
    token,
    execution,
    reason: request.reason,
    ...(request.until !== undefined && { until: request.until }),
    ...(request.newImage && { newImage: true }),
    ...(request.isRollback && { isRollback: true, mayBalanceIn: [] }),
    region: group.region,
    beganAt: earlier?.beganAt ?? now,
    instances,
    ...(mayBalanceIn && { mayBalanceIn }),
    desiredCapacity: clampCapacity(group, owed?.desiredCapacity ?? group.desiredCapacity),
    suspended: listProcessesToSuspend(owed, group),
    replaced: earlier?.replaced ?? [],
    ...(owed?.current !== undefined && { current: owed.current }),
  };
}

/** Returns a rotation that has not restored its group, or null. */
export function findUnrestoredRotation(rotation: RotationRecord | null): RotationRecord | null {
  return rotation !== null && rotation.restoredAt === undefined ? rotation : null;
}

/** Returns the processes that a rotation suspends and later resumes. */
export function listProcessesToSuspend(
  owed: RotationRecord | null,
  { suspendedProcesses }: GroupState,
): readonly string[] {
  const already = owed?.suspended ?? [];
  return interfering.filter((process) => already.includes(process) || !suspendedProcesses.includes(process));
}

/** Marks the current replacement as finished, after its old member has left. */
export function withReplacement(record: RotationRecord, now: string): RotationRecord {
  const { current, ...rest } = record;
  if (current === undefined) return record;
  const { old, newMember = null, beganAt } = current;
  return { ...rest, replaced: [...record.replaced, { old, newMember, beganAt, endedAt: now }] };
}

export function withCurrent(record: RotationRecord, current: CurrentReplacement): RotationRecord {
  return { ...record, current };
}

/** The calls that restore the group. */
export interface Restoration {
  /** Suspended processes to resume. */
  readonly resume: readonly string[];
  /**
   * Surplus new instance. It is terminated by name and the desired capacity is decremented. Otherwise Auto Scaling
   * would choose.
   */
  readonly terminate: string | null;
  /**
   * Set after the termination, because the group does not decrement its capacity for an instance that it was already
   * replacing. Null if the capacity is correct.
   */
  readonly desiredCapacity: number | null;
}

/** @param joined as for `findSurplusInstance` */
export function planRestoration(
  record: RotationRecord,
  group: GroupState,
  joined: readonly string[] = [],
): Restoration {
  const resume = record.suspended.filter((process) => group.suspendedProcesses.includes(process));
  const wanted = clampCapacity(group, record.desiredCapacity);
  // No rotation sets the capacity to 0: an operator has switched the cluster off.
  if (group.desiredCapacity === wanted || group.desiredCapacity === 0)
    return { resume, terminate: null, desiredCapacity: null };
  const surplus = group.desiredCapacity === wanted + 1 ? findSurplusInstance(record, group, joined) : null;
  return { resume, terminate: surplus, desiredCapacity: wanted };
}
