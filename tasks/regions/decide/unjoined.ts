/**
 * Finds instances that a region change launched and that never joined. They are terminated by name, because Auto
 * Scaling would choose itself. Pure.
 */

import type { RegionChangeRecord } from '#model/record/record.ts';
import type { GroupState } from '../../aws/group.ts';
import { stayingInstances } from '../../cluster/decide/groupInstances.ts';
import { sumMembers } from '../../cluster/decide/memberCounts.ts';
import { countMembersAt } from './regionLayout.ts';

export type SizedGroup = Pick<GroupState, 'region' | 'desiredCapacity' | 'instances'>;

export interface UnjoinedInstances {
  readonly terminate: readonly { readonly region: string; readonly instanceId: string }[];
  /** Groups whose desired capacity exceeds their instances. */
  readonly lower: readonly { readonly region: string; readonly capacity: number }[];
}

const sumCapacities = (groups: readonly SizedGroup[]): number =>
  sumMembers(groups.map(({ desiredCapacity }) => desiredCapacity));

/**
 * Returns as many instances as the desired capacities exceed the members. Lost members count, because they will be
 * replaced. A member that has just left is not listed, so its successor looks like an instance of the change. Therefore
 * the cluster and each region keep the size that they have throughout the change, and the quorum depends on no other
 * region than the home region. A remaining region is left as it is.
 * @param groups of all regions, the home region first
 * @param listed names in the member lists, including lost members
 */
export function findUnjoinedInstances(
  groups: readonly SizedGroup[],
  listed: readonly string[],
  { home, second, from, to }: Pick<RegionChangeRecord, 'home' | 'second' | 'from' | 'to'>,
): UnjoinedInstances {
  const changed = groups.filter(({ region }) => region === home || region === second);
  const wanted = sumCapacities(groups);
  const remaining = wanted - sumCapacities(changed);
  const leastInTotal = Math.min(from.home + from.second, to.home + to.second) + remaining;
  let surplus = wanted - Math.max(listed.length, leastInTotal);
  let keptInSecond = 0;
  const terminate: { region: string; instanceId: string }[] = [];
  const lower: { region: string; capacity: number }[] = [];
  // The second region first, because the home region's minimum depends on it.
  for (const group of changed.toReversed()) {
    const { region, desiredCapacity } = group;
    const staying = stayingInstances(group);
    const unjoined = staying.filter(({ instanceId }) => !listed.includes(instanceId));
    const leastOfChange = Math.min(countMembersAt(from, home, region), countMembersAt(to, home, region));
    const least = region === home ? Math.max(leastOfChange, Math.abs(keptInSecond - remaining) + 1) : leastOfChange;
    const most = Math.max(0, Math.min(surplus, desiredCapacity - least));
    const going = unjoined.slice(0, most);
    const missing = Math.min(most - going.length, Math.max(0, desiredCapacity - staying.length));
    const capacity = desiredCapacity - going.length - missing;
    surplus -= going.length + missing;
    keptInSecond = capacity;
    terminate.push(...going.map(({ instanceId }) => ({ region, instanceId })));
    if (missing > 0) lower.push({ region, capacity });
  }
  return { terminate, lower };
}
