/**
 * Keeps the zones of a rotation balanced. Auto Scaling launches in the emptiest zone, and in any one if all are equal.
 * So the rotation can only choose which instance leaves. Pure.
 */

import type { CurrentReplacement, RotationRecord } from '#model/record/rotationRecord.ts';
import type { GroupState } from '../../aws/group.ts';
import { stayingIds } from '../../cluster/decide/groupInstances.ts';
import { isUnbalanced, sortByFullestZone } from '../../cluster/decide/zones.ts';
import { listRemainingInstances } from './rotationRecord.ts';

export const balancingStep = 'if the zones are not balanced then, replace one more instance of the fullest zone';

/** Returns the regions in which all instances are replaced. Elsewhere, an extra replacement could take one that the input spares. */
export function listRegionsToBalance(
  instances: readonly string[],
  groups: readonly GroupState[],
  settled: readonly string[],
): readonly string[] {
  const isReplacedWhole = (group: GroupState): boolean => {
    const own = stayingIds([group]).filter((id) => settled.includes(id));
    return own.length > 1 && own.every((id) => instances.includes(id));
  };
  return groups.filter((group) => (group.zones?.length ?? 0) > 1 && isReplacedWhole(group)).map(({ region }) => region);
}

/**
 * Adds a follower of the fullest zone to a rotation that would end unbalanced. It does so once in each region: if a zone
 * has no capacity, no number of replacements helps.
 */
export function withBalancing(record: RotationRecord, group: GroupState, leader: string | null): RotationRecord {
  const { instances, mayBalanceIn = [] } = record;
  const isAtEnd = listRemainingInstances(record, group).length === 0 && group.desiredCapacity <= record.desiredCapacity;
  if (!isAtEnd || !mayBalanceIn.includes(group.region) || !isUnbalanced(group)) return record;
  const followers = stayingIds([group]).filter((id) => id !== leader);
  return {
    ...record,
    instances: [...instances, ...sortByFullestZone(followers, group).slice(0, 1)],
    mayBalanceIn: mayBalanceIn.filter((region) => region !== group.region),
  };
}

/** Returns the replacement with the instance that leaves, once the zone of the new member is known. */
export function withLeavingInstance(
  { alternatives = [], ...current }: CurrentReplacement,
  group: GroupState,
  newMember: string,
): CurrentReplacement {
  const staying = stayingIds([group]);
  const candidates = staying.includes(current.old) ? alternatives.filter((id) => staying.includes(id)) : [];
  const [old = current.old] = sortByFullestZone([current.old, ...candidates], group);
  return { ...current, old, newMember };
}
