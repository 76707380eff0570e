/**
 * Order of the groups in a rotation of several regions. Each group is restored before the next one is changed. Pure.
 */

import type { RotationRecord } from '#model/record/rotationRecord.ts';
import type { GroupState } from '../../aws/group.ts';
import { stayingIds } from '../../cluster/decide/groupInstances.ts';
import { listProcessesToSuspend, listRemainingInstances, listSettledInstances } from './rotationRecord.ts';

/**
 * Returns the current group of a rotation. Without a rotation, or if the record has no region, it is the group of the
 * home region.
 * @param groups the home region first
 * @throws Error if the group does not exist
 */
export function findRotatedGroup(
  rotation: Pick<RotationRecord, 'region' | 'restoredAt'> | null,
  groups: readonly GroupState[],
): GroupState {
  const [home] = groups;
  const recorded = rotation?.region === undefined ? home : groups.find(({ region }) => region === rotation.region);
  // A deployment may have removed the region of a rotation that has ended.
  const found = recorded ?? (rotation?.restoredAt === undefined ? undefined : home);
  if (found === undefined)
    throw new Error(`the cluster has no Auto Scaling group in ${rotation?.region}, where a rotation was started`);
  return found;
}

/**
 * Returns the instances of all regions, without terminating ones and without the new instance of the current
 * replacement.
 */
export function listSettledInAllGroups(
  rotation: RotationRecord | null,
  groups: readonly GroupState[],
): readonly string[] {
  const rotated = findRotatedGroup(rotation, groups);
  return groups.flatMap((group) => (group === rotated ? listSettledInstances(rotation, group) : stayingIds([group])));
}

/** Returns the number of members that the groups want without the rotation's surplus instance. */
export function countUsualMembers(record: RotationRecord, groups: readonly GroupState[]): number {
  const rotated = findRotatedGroup(record, groups);
  const countIn = (group: GroupState): number =>
    group === rotated ? Math.min(record.desiredCapacity, group.desiredCapacity) : group.desiredCapacity;
  return groups.reduce((sum, group) => sum + countIn(group), 0);
}

/** Returns the groups with instances to replace. The home region comes last, because it has the leader. */
export function listRemainingGroups(record: RotationRecord, groups: readonly GroupState[]): readonly GroupState[] {
  const inOrder = [...groups.slice(1), ...groups.slice(0, 1)];
  return inOrder.filter((group) => listRemainingInstances(record, group).length > 0);
}

export function findNextGroup(record: RotationRecord, groups: readonly GroupState[]): GroupState | null {
  return listRemainingGroups(record, groups)[0] ?? null;
}

/** Returns the record for the next group. The previous group must have been restored. */
export function withGroup(record: RotationRecord, group: GroupState): RotationRecord {
  const { region, desiredCapacity } = group;
  return { ...record, region, desiredCapacity, suspended: listProcessesToSuspend(null, group) };
}
