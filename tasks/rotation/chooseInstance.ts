import type { RotationRecord } from '#model/record/rotationRecord.ts';
import { Fault } from '#model/reports/faults.ts';
import { joinFindings, type Wording } from '#model/reports/findings.ts';
import { type GroupState, suspendProcesses } from '../aws/group.ts';
import { whyMembersAreMissing } from '../cluster/decide/fullStrength.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { healthProblems, type MemberReport } from '../cluster/decide/memberReports.ts';
import { readPlannedGroups } from '../cluster/lostInstances.ts';
import { describeMembers, retryBetweenMembers } from '../cluster/queryAgents.ts';
import { noteStep, renewLease } from '../lock/lease.ts';
import { readOwnRecord, writeOwnRecord } from '../lock/operationRecord.ts';
import { withPauseAsEnd } from '../maintenance/stops.ts';
import type { Handler } from '../operations.ts';
import type { LockHolder } from '../sharedTasks.ts';
import {
  countUsualMembers,
  findNextGroup,
  findRotatedGroup,
  listSettledInAllGroups,
  withGroup,
} from './decide/rotatedGroups.ts';
import { listRemainingInstances, withReplacement } from './decide/rotationRecord.ts';
import { decideRotationStep, isLate, type RotationStep, type RotationStepFacts } from './decide/rotationStep.ts';
import { findSickInstance, withoutInstance } from './decide/sickInstance.ts';
import { stuckNamesProblems } from './decide/stuckNames.ts';
import { restoreGroup } from './restoreGroup.ts';

/**
 * Chooses the next instance from the current state and records it.
 * @throws Fault `MemberNotHealthy` if a member is not healthy, or the names do not follow the members; `InstanceLost`
 */
export const handler: Handler<'chooseInstance'> = async (input) => {
  const { purpose, allowsRepairs } = await renewLease(input);
  const stored = await readOwnRecord('rotation', input.token);
  const record = await withPauseAsEnd(stored, stored.instances);
  // An upgrade names instances too, but halts for a member that is not healthy.
  const mayBeRemedy = purpose === 'RotateInstances' || record.isRollback;
  const listProblems = (reports: readonly MemberReport[]): readonly Wording[] => [
    ...healthProblems(reports),
    ...stuckNamesProblems(record, reports),
  ];
  const { groups, reports } = await retryBetweenMembers(async (timeoutMs) => {
    const groups = await readPlannedGroups(input);
    const reports = await describeMembers(listSettledInAllGroups(record, groups), input.execution, timeoutMs);
    const missing = whyMembersAreMissing(groups, reports, countUsualMembers(record, groups));
    if (missing !== null && allowsRepairs) throw new Fault('InstanceLost', missing);
    return { answer: { groups, reports }, passing: listProblems(reports) };
  });
  // Only after the retries: a member that misses one check is not sick.
  const sick = mayBeRemedy ? findSickInstance(record, reports) : null;
  const problems = listProblems(withoutInstance(reports, sick));
  if (problems.length > 0)
    throw new Fault('MemberNotHealthy', joinFindings(problems, 'the rotation stopped before the next instance: '));
  const next = await chooseStepInAllGroups(input, groups, record, { reports, sick });
  await writeOwnRecord(next.record);
  if (next.step === 'done') {
    await noteStep(input, null);
    return { step: 'done', old: '', observer: '', known: [], remaining: 0, number: 0 };
  }
  const { step, old, observer } = next;
  const remaining = new Set([old, ...groups.flatMap((group) => listRemainingInstances(next.record, group))]).size;
  const number = next.record.replaced.length + 1;
  await noteStep(input, {
    position: `instance ${number} of ${number + remaining - 1}`,
    unit: 'instance',
    instanceId: old,
  });
  return { step, old, observer, known: next.record.current?.known ?? [], remaining, number };
};

/**
 * Chooses the next instance. After the last instance of a region, it restores that group before it continues with the
 * next one.
 */
async function chooseStepInAllGroups(
  holder: LockHolder,
  groups: readonly GroupState[],
  record: RotationRecord,
  members: Pick<RotationStepFacts, 'reports' | 'sick'>,
): Promise<RotationStep> {
  const group = findRotatedGroup(record, groups);
  // The leader's agent resumes the processes if the lease expires.
  const missing = record.suspended.filter((process) => !group.suspendedProcesses.includes(process));
  const now = new Date().toISOString();
  // No member can join in this region before a sick one of another region has left.
  const ofSick = groups.find((one) => one !== group && stayingIds([one]).includes(members.sick ?? ''));
  const next: RotationStep = ofSick ? { step: 'done', record } : decideRotationStep({ record, group, ...members, now });
  const other = ofSick ?? (next.step === 'done' && !isLate(record, now) ? findNextGroup(next.record, groups) : null);
  if (other === null) {
    await suspendProcesses(group.region, missing);
    return next;
  }
  await restoreGroup(holder, next.record, group);
  const moved = withGroup(withReplacement(next.record, now), other);
  await writeOwnRecord(moved);
  return chooseStepInAllGroups(holder, groups, moved, members);
}
