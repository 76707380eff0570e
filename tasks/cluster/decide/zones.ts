/** Judges how a group's instances are spread over its zones. Pure. */

import { describeCriticalZone, judgeLayout } from '#model/rules/layout.ts';
import type { GroupState } from '../../aws/group.ts';
import { listStayingInAllGroups, stayingInstances } from './groupInstances.ts';

function countInZone(group: GroupState, zone: string | undefined): number {
  return stayingInstances(group).filter((instance) => instance.zone === zone).length;
}

/** Returns the number of instances in the zone of one, including itself. */
export function countInZoneOf(group: GroupState, instanceId: string): number {
  return countInZone(group, group.instances.find((instance) => instance.instanceId === instanceId)?.zone);
}

export function sortByFullestZone(instanceIds: readonly string[], group: GroupState): readonly string[] {
  return instanceIds.toSorted((a, b) => countInZoneOf(group, b) - countInZoneOf(group, a));
}

/** Returns whether a zone has two instances more than another one, so that Auto Scaling would move one. */
export function isUnbalanced(group: GroupState): boolean {
  const counts = (group.zones ?? []).map((zone) => countInZone(group, zone));
  return Math.max(...counts) - Math.min(...counts) > 1;
}

/** Returns the field `warnings` for the result of an operation that has replaced instances. */
export function warnOfZones(groups: readonly GroupState[]): { readonly warnings?: readonly string[] } {
  const voters = listStayingInAllGroups(groups);
  const { criticalZones } = judgeLayout(voters);
  const warnings = groups.filter(isUnbalanced).map((group) => {
    const { region, zones = [] } = group;
    const counts = zones.map((zone) => `${countInZone(group, zone)} in ${zone}`).join(', ');
    return [
      `the zones of ${region} are not balanced (${counts})`,
      ...criticalZones
        .filter(({ name }) => zones.includes(name))
        .map((zone) => describeCriticalZone(zone, voters.length)),
      'Auto Scaling moves an instance once the emptiest zone has capacity, unless AZRebalance is suspended',
    ].join('. ');
  });
  return warnings.length === 0 ? {} : { warnings };
}
