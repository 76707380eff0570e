/** Finds the instances that join, leave or were lost. Pure. */

import { isStopped, listCurrentMembers } from '../../../tasks/cluster/decide/clusterPicture.ts';
import type { InstanceFacts, StatusFacts } from '../../cli/status/facts.ts';
import { isOutsideGroup, warnOfHosts } from '../../cli/status/problems/hosts.ts';
import { listAbsent, listLost } from '../../cli/status/problems/lostUnderLock.ts';
import { isOutsideStep } from '../../cli/status/read/operationWait.ts';
import type { MemberView, UpkeepView } from './views.ts';

type Changes = Pick<UpkeepView, 'surplus' | 'joining' | 'leaving' | 'loss'>;

/** @param existing ids of the instances that are not terminated, also outside the group */
export function findChanges(facts: StatusFacts, existing: readonly string[]): Changes {
  const { group, lock } = facts;
  const listed = listCurrentMembers(group.instances);
  if (listed === null) return {};
  const voters = listed.filter(({ name, isLearner }) => name !== '' && !isLearner).map(({ name }) => name);
  const departing = listAbsent(existing, facts);
  const staying = existing.filter((id) => !departing.includes(id));
  const able = group.instances
    .filter(canServe)
    .map(({ instanceId }) => instanceId)
    .filter((id) => staying.includes(id));
  const absent = voters.filter((name) => !existing.includes(name));
  const surplus = existing.filter((id) => !voters.includes(id));
  const joining = able.filter((id) => !voters.includes(id));
  const leaving = departing.filter((id) => voters.includes(id));
  // Without an operation's list, a member whose instance still terminates may be leaving on purpose.
  const lost = lock?.instances ? listLost(facts) : listLost(facts).filter((id) => absent.includes(id) && !lock?.holder);
  const successors = able.filter((id) => !(lock?.instances ?? voters).includes(id));
  return {
    ...(surplus.length > 0 && { surplus }),
    ...(joining.length > 0 && { joining }),
    ...(leaving.length > 0 && { leaving }),
    ...(lost.length > 0 && { loss: { lost, successors } }),
  };
}

/** The step of a stopped execution completes its drain, and then leaves its member untouched. */
export function restartsAfterDrain({ lock, holderEnded }: StatusFacts, drained: string): boolean {
  if (lock?.holder === undefined) return true;
  return holderEnded ? drained !== lock.step?.instanceId : !isOutsideStep(lock, drained);
}

function canServe(instance: InstanceFacts): boolean {
  return !isStopped(instance) && !isOutsideGroup(instance) && instance.agent?.phase !== 'crashLooping';
}

/** Adds the warnings of `status` about each member's instance to its reasons. */
export function withRemarks(members: readonly MemberView[], facts: StatusFacts): MemberView[] {
  const remarks = Map.groupBy(warnOfHosts(facts), ({ member }) => member);
  return members.map((member) => ({
    ...member,
    reasons: [...(remarks.get(member.instanceId) ?? []).map(({ text }) => text), ...member.reasons],
  }));
}
