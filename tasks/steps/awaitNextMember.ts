import { isDeepStrictEqual } from 'node:util';
import { Fault } from '#model/reports/faults.ts';
import { joinFindings } from '#model/reports/findings.ts';
import { type MemberSurvey, toReports } from '../cluster/decide/clusterFacts.ts';
import { listDepartedMembers, whyMembersAreMissing } from '../cluster/decide/fullStrength.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { chooseMember, describePosition, type MemberChange, type MemberChoice } from '../cluster/decide/nextMember.ts';
import { readPlannedGroups } from '../cluster/lostInstances.ts';
import { retryBetweenMembers, surveyMembers } from '../cluster/queryAgents.ts';
import { noteStep, renewLease } from '../lock/lease.ts';
import type { HealthReport, LockHolder, NextMember } from '../sharedTasks.ts';
import { awaitHealth } from './awaitHealth.ts';

type ChoiceInput = LockHolder & { previous: string };

/**
 * Checks an operation's own conditions in each survey of the members. Returns the transient problems.
 * @throws Fault if a condition does not hold
 */
export type SurveyCheck = (surveys: readonly MemberSurvey[]) => readonly string[];

interface CheckedChange extends MemberChange {
  readonly check?: SurveyCheck;
}

/**
 * Waits until every voter is healthy, and chooses the next member from the same answers. It leaves every obstacle to
 * `chooseNextMember`, and then returns no choice.
 * @throws Fault as awaitHealth, and as the check
 */
export async function awaitHealthAndChoose(input: ChoiceInput, change: CheckedChange): Promise<HealthReport> {
  // A broken condition can be the reason that members are not healthy, so it ends the wait.
  const survey: typeof surveyMembers = async (...query) => {
    const surveys = await surveyMembers(...query);
    change.check?.(surveys);
    return surveys;
  };
  const { members, groups, answers } = await awaitHealth(input, survey, toReports);
  const choice = checkAndChoose(answers, change, input.previous);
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
  change: CheckedChange,
  early?: NextMember,
): Promise<NextMember> {
  const { allowsRepairs = false } = await renewLease(input, (lock) => ({ instances: [], ...lock }));
  const next =
    early && (await hasSameInstances(input, early)) ? early : await queryAndChoose(input, change, allowsRepairs);
  const [following] = next.later;
  const step = {
    position: describePosition(next),
    unit: 'member' as const,
    instanceId: next.member,
    ...(following && { next: following }),
  };
  await noteStep(input, next.step === 'done' ? null : step);
  return next;
}

async function hasSameInstances(holder: LockHolder, { members }: NextMember): Promise<boolean> {
  return isDeepStrictEqual(stayingIds(await readPlannedGroups(holder)).toSorted(), members.toSorted());
}

function checkAndChoose(
  surveys: readonly MemberSurvey[],
  change: CheckedChange,
  previous: string | null,
): MemberChoice {
  const problems = change.check?.(surveys) ?? [];
  const choice = chooseMember(surveys, change, previous);
  return problems.length > 0 && choice.verdict === 'chosen' ? { verdict: 'halted', problems } : choice;
}

async function queryAndChoose(input: ChoiceInput, change: CheckedChange, allowsRepairs: boolean): Promise<NextMember> {
  const { choice, departed } = await retryBetweenMembers(async (timeoutMs) => {
    const groups = await readPlannedGroups(input);
    const surveys = await surveyMembers(stayingIds(groups), input.execution, timeoutMs);
    // A rollback can begin before the group has launched the successor of a lost member.
    const missing = whyMembersAreMissing(groups, toReports(surveys), surveys.length);
    if (missing !== null && allowsRepairs) throw new Fault('InstanceLost', missing);
    const current = checkAndChoose(surveys, change, input.previous || null);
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
      joinFindings(choice.problems, `the ${change.change} stopped before the next member: `),
    );
  return choice.next;
}
