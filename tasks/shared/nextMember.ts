import { Fault } from '#model/reports/faults.ts';
import { stayingIds } from './decide/group.ts';
import { chooseMember, describePosition, type MemberChange } from './decide/nextMember.ts';
import { noteStep, renewLease } from './lease.ts';
import { readPlannedGroups } from './lostInstances.ts';
import { betweenStepsMs, retryTransientProblems, surveyMembers } from './queryAgents.ts';
import type { LockHolder, NextMember } from './tasks.ts';

/**
 * Chooses the next member from the current state of all.
 * @throws Fault `MemberNotHealthy` if an unhealthy member prevents all steps; or as readPlannedGroups
 */
export async function chooseNextMember(
  input: LockHolder & { previous: string },
  change: MemberChange,
): Promise<NextMember> {
  await renewLease(input, (lock) => ({ instances: [], ...lock }));
  const choice = await retryTransientProblems(async () => {
    const surveys = await surveyMembers(stayingIds(await readPlannedGroups(input)), input.execution);
    const current = chooseMember(surveys, change, input.previous || null);
    return { answer: current, passing: current.verdict === 'halted' ? current.problems : [] };
  }, betweenStepsMs);
  if (choice.verdict === 'halted')
    throw new Fault(
      'MemberNotHealthy',
      `the ${change.change} stopped before the next member: ${choice.problems.join('; ')}`,
    );
  const { next } = choice;
  const [following] = next.later;
  const step = { position: describePosition(next), instanceId: next.member, ...(following && { next: following }) };
  await noteStep(input, next.step === 'done' ? null : step);
  return next;
}
