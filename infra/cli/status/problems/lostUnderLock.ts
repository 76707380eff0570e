/** Says what happens to a member that was lost while an operation holds the lock. Pure. */

import { type MachineName, toStart } from '#model/reports/wayOut.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import { replacesLostMembers } from '../../../../tasks/advice/decide/haltSummary.ts';
import { isSwitchedOff } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import { describeLost, mayPlanAgain } from '../../../../tasks/cluster/decide/fullStrength.ts';
import { isSuccessorState } from '../../../../workflows/states/stateNames.ts';
import { toStopHolder } from '../../operations/advice.ts';
import { type StatusFacts, toWarning, type Warning } from '../facts.ts';

type LossFacts = Pick<StatusFacts, 'lock' | 'group' | 'silent' | 'regions' | 'dormant'>;

/** Returns whether the members leave in order, or have done so since the operation took the lock. */
function wasSwitchedOff(facts: LossFacts): boolean {
  const { lock, dormant } = facts;
  return isSwitchedOff(facts) || Date.parse(dormant?.data.storedAt ?? '') > Date.parse(lock?.takenAt ?? '');
}

/** Returns the instances that the operation or the members count on, and that their groups no longer keep. */
export function listLost(facts: LossFacts): readonly string[] {
  if (wasSwitchedOff(facts)) return [];
  const { lock, group } = facts;
  const agents = group.instances.flatMap(({ agent }) => agent ?? []);
  const foreign = agents.flatMap(({ foreignMembers = [] }) => foreignMembers.map(({ name }) => name));
  const listed = agents.flatMap(({ member }) => member?.members.map(({ name }) => name) ?? []);
  const expected = new Set(lock?.instances ?? listed.filter((name) => name !== '' && !foreign.includes(name)));
  return listAbsent([...expected], facts);
}

/** Returns those of the instances that the group or EC2 terminates, or that the group is known to have no longer. */
export function listAbsent(instanceIds: readonly string[], { group, silent }: LossFacts): readonly string[] {
  const isAnyRegionUnread = silent.some(({ region }) =>
    group.instances.every(({ zone }) => regionOfZone(zone) !== region),
  );
  return instanceIds.filter((id) => {
    const found = group.instances.find(({ instanceId }) => instanceId === id);
    if (found === undefined) return !isAnyRegionUnread;
    return /^Terminat/.test(found.lifecycleState) || found.state === 'shutting-down' || found.state === 'terminated';
  });
}

/** Describes a halt whose lock keeps a successor waiting; null if there is none that waits. */
export function describeLossUnderClosedLock(facts: LossFacts): string | null {
  const { lock, group } = facts;
  if (lock === null || replacesLostMembers(lock)) return null;
  const lost = listLost(facts);
  // The measuring instance of a region change waits too, without any loss.
  const isWaiting =
    lock.purpose === 'RollingUpgrade' && group.instances.some(({ agent }) => agent?.phase === 'joining');
  if (lost.length === 0 && !isWaiting) return null;
  return lost.length > 0 ? describeLost(lost) : 'An instance waits to join';
}

/** Returns a warning while a running operation has lost an instance, or waits for a silent one. */
export function warnOfLoss(facts: StatusFacts): readonly Warning[] {
  const { lock, holderEnded, group, activity } = facts;
  if (lock?.instances === undefined || holderEnded || group.instances.length === 0 || isSwitchedOff(facts)) return [];
  const lost = listLost(facts);
  if (lost.length === 0 && !isSuccessorState(activity?.state ?? '')) return [];
  const what = `${lost.length > 0 ? describeLost(lost) : 'a member has been unreachable or missing'} during ${lock.purpose}`;
  if (!replacesLostMembers(lock)) {
    const text = `${what}, in which no instance can join. Stop and abandon it, wait until the new member has joined, and begin again`;
    const ways = [
      toStopHolder('stop it', lock),
      toStart('then abandon it', lock.purpose as MachineName, { action: 'abandon' }),
    ];
    return [toWarning('instance-lost', { text, ways })];
  }
  const text = `${what}, which waits until all members are healthy voters, and then plans again`;
  return mayPlanAgain(lock) ? [toWarning('instance-lost', { text, ways: [toStopHolder('end that wait', lock)] })] : [];
}
