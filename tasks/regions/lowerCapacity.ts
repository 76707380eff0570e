import { readGroup, setDesiredCapacity } from '../aws/group.ts';
import { stayingInstances } from '../cluster/decide/groupInstances.ts';

/**
 * Lowers the desired capacity, unless the group has more instances than that: Auto Scaling would then terminate the
 * oldest ones. Returns whether the group has no more instances than the capacity.
 */
export async function lowerCapacity(region: string, capacity: number): Promise<boolean> {
  const group = await readGroup(region);
  if (stayingInstances(group).length > capacity) return false;
  if (group.desiredCapacity > capacity) await setDesiredCapacity(region, capacity);
  return true;
}
