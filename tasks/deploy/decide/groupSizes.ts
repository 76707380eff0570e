/** Decides the sizes of a region's group after a deployment. Pure. */
import type { Capacity, Sizes } from '../../aws/group.ts';
import type { GroupInUse } from './operationConflicts.ts';

/**
 * Returns the limits of a group whose capacity stays. Operators and operations may have moved it beyond the limits of
 * the settings, and Auto Scaling would move it back between them (API reference: UpdateAutoScalingGroup).
 */
export function limitsAround(
  { least, most }: Capacity,
  { region, live, operation }: Omit<GroupInUse, 'members'>,
): Sizes {
  const planned = operation?.finalMembers[region];
  // A rotation needs a max size that allows one more instance.
  if (planned !== undefined) return { least: Math.min(least, live, planned), most: Math.max(most, live, planned + 1) };
  return { least: Math.min(least, live), most: live > most ? live + 1 : most };
}

/**
 * Returns the sizes after a rollback, which undoes only what its deployment did. The former template need not have the
 * former capacity: a migration or an operator may have changed that.
 * @param former sizes in that template
 * @param failed members in the failed deployment's template, and those that it found in the group
 */
export function planRollback(
  former: Capacity,
  failed: Readonly<Record<'wanted' | 'found', number>>,
  group: GroupInUse,
): Sizes {
  const isAsDeployed = group.operation === null && group.live === failed.wanted;
  if (!isAsDeployed) return limitsAround(former, group);
  return {
    least: Math.min(former.least, failed.found),
    desired: failed.found,
    most: Math.max(former.most, failed.found + 1),
  };
}
