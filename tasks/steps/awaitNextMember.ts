import { isDeepStrictEqual } from 'node:util';
import { Fault } from '#model/reports/faults.ts';
import { toReports } from '../cluster/decide/clusterFacts.ts';
import { listDepartedMembers, whyMembersAreMissing } from '../cluster/decide/fullStrength.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { chooseMember, describePosition, type MemberChange } from '../cluster/decide/nextMember.ts';
import { readPlannedGroups } from '../cluster/lostInstances.ts';
import { retryBetweenMembers, surveyMembers } from '../cluster/queryAgents.ts';
import { noteStep, renewLease } from '../lock/lease.ts';
import type { HealthReport, LockHolder, NextMember } from '../sharedTasks.ts';
import { awaitHealth } from './awaitHealth.ts';

type ChoiceInput = LockHolder & { previous: string };

/**
 * Waits until every voter is healthy, and chooses the next member from the same answers. It leaves every obstacle to
 * `chooseNextMember`, and then returns no choice.
 * @throws Fault as awaitHealth
 */
export async function awaitHealthAndChoose(input: ChoiceInput, change: MemberChange): Promise<HealthReport> {
  const { members, groups, answers } = await awaitHealth(input, surveyMembers, toReports);
  const choice = chooseMember(answers, change, input.previous);
  const missing = whyMembersAreMissing(groups, toReports(answers), answers.length);
  if (choice.verdict === 'halted' || missing !== null) return { members };
  return { members, choice: { next: choice.next, atMs: Date.now() } };
}

/**
 * Chooses the next member from the current state of all, and notes it in the lock.
 * @param early a choice from a moment ago. It saves the query, unless the groups have other instances by now
 * @throws Fault `MemberNotHealthy` if an unhealthy member prevents all steps; `InstanceLost`
 */
export async function chooseNextMember(
  input: ChoiceInput,
  change: MemberChange,
  early?: NextMember,
): Promise<NextMember> {
  const { allowsRepairs = false } = await renewLease(input, (lock) => ({ instances: [], ...lock }));
  const next =
    early && (await hasSameInstances(input, early)) ? early : await queryAndChoose(input, change, allowsRepairs);
  const [following] = next.later;
  const step = { position: describePosition(next), instanceId: next.member, ...(following && { next: following }) };
  await noteStep(input, next.step === 'done' ? null : step);
  return next;
}

async function hasSameInstances(holder: LockHolder, { members }: NextMember): Promise<boolean> {
  return isDeepStrictEqual(stayingIds(await readPlannedGroups(holder)).toSorted(), members.toSorted());
}

async function queryAndChoose(input: ChoiceInput, change: MemberChange, allowsRepairs: boolean): Promise<NextMember> {
  const { choice, departed } = await retryBetweenMembers(async (timeoutMs) => {
    const groups = await readPlannedGroups(input);
    const surveys = await surveyMembers(stayingIds(groups), input.execution, timeoutMs);
    // A rollback can begin before the group has launched the successor of a lost member.
    const missing = whyMembersAreMissing(groups, toReports(surveys), surveys.length);
    if (missing !== null && allowsRepairs) throw new Fault('InstanceLost', missing);
    const current = chooseMember(surveys, change, input.previous || null);
    const answer = { choice: current, departed: listDepartedMembers(groups, toReports(surveys)) };
    return { answer, passing: current.verdict === 'halted' ? current.problems : [] };
  });
  // Such a member drains for minutes, or was lost while the cluster had no quorum that could remove it.
  if (departed.length > 0 && allowsRepairs)
    throw new Fault(
      'InstanceLost',
      `the cluster still lists ${departed.join(', ')}, which left the Auto Scaling group`,
    );
  if (choice.verdict === 'halted')
    throw new Fault(
      'MemberNotHealthy',
      `the ${change.change} stopped before the next member: ${choice.problems.join('; ')}`,
    );
  return choice.next;
}
