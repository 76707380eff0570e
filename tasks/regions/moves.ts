/** The steps of MultiregionMigration that move one member. */

import { Fault } from '#model/reports/faults.ts';
import { joinFindings } from '#model/reports/findings.ts';
import { readGroup, readGroups, setDesiredCapacity, terminateInstance } from '../aws/group.ts';
import { audit } from '../aws/record.ts';
import { stayingIds, stayingInstances } from '../cluster/decide/groupInstances.ts';
import { dismissMember, failIfSwitchedOff, readPlannedGroups } from '../cluster/lostInstances.ts';
import { describeMembers, retryBetweenMembers } from '../cluster/queryAgents.ts';
import { withSummary } from '../executions/decide/withSummary.ts';
import { shortenLabel } from '../executions/shortenLabel.ts';
import { noteStep, renewLease } from '../lock/lease.ts';
import { readOwnRecord } from '../lock/operationRecord.ts';
import type { Handler } from '../operations.ts';
import { awaitLaunch } from './awaitLaunch.ts';
import { countMembersAt, findStart } from './decide/regionLayout.ts';
import { buildStep, chooseMove as decideMove, listUnusedCapacity, numberMove } from './decide/regionMove.ts';
import { summarizeMove } from './decide/summaries.ts';
import { lowerCapacity } from './lowerCapacity.ts';

/**
 * Chooses the next move from the current state.
 * @throws Fault `MemberNotHealthy` if an unhealthy member prevents all moves; or as readPlannedGroups
 */
export const chooseMove: Handler<'chooseMove'> = async (input) => {
  const { execution, token, stateInput } = input;
  await renewLease(input);
  const record = await readOwnRecord('regions', token);
  const { choice, groups } = await retryBetweenMembers(async (timeoutMs) => {
    const groups = await readPlannedGroups(input);
    const reports = await describeMembers(stayingIds(groups), execution, timeoutMs);
    const choice = decideMove({ record, groups, reports });
    return { answer: { choice, groups }, passing: choice.problems };
  });
  if (choice.verdict === 'halted')
    throw new Fault(
      'MemberNotHealthy',
      joinFindings(choice.problems, 'the region change stopped before the next member: '),
    );
  if (choice.move.step === 'done')
    // If an instance has started since the groups were read, the next move removes it by name.
    for (const { region, capacity } of listUnusedCapacity(record, groups))
      if (!(await lowerCapacity(region, capacity))) return chooseMove(input);
  const number = numberMove({ record, groups }, choice.move);
  const move = { ...choice.move, number, label: `${choice.move.step}-${shortenLabel(choice.move.label)}` };
  const step = buildStep({ record, groups }, move, findStart(stateInput.plan));
  await noteStep(input, step);
  // A state has one ResultPath, and the console shows the top level first. So the task returns the whole state.
  return withSummary({ ...stateInput, move, step }, summarizeMove(step, stateInput.plan));
};

/**
 * Raises the desired capacity to one more than the region's members. Idempotent.
 * @throws Fault `PreflightFailed`
 */
export const addMember: Handler<'addMember'> = async (input) => {
  const { move, stateInput } = input;
  await renewLease(input);
  const group = await readGroup(move.region);
  if (group.desiredCapacity === 0) failIfSwitchedOff(await readGroups());
  const members = stayingInstances(group).filter(({ instanceId }) => move.known.includes(instanceId)).length;
  const wanted = members + 1;
  if (wanted > group.maxSize)
    throw new Fault(
      'PreflightFailed',
      `the Auto Scaling group ${group.name} in ${move.region} cannot launch another member, because its max size is ${group.maxSize}: raise the max size, then resume the operation`,
    );
  if (group.desiredCapacity < wanted) await setDesiredCapacity(move.region, wanted);
  const step = { ...stateInput.step, instanceId: await awaitLaunch(move.region, move.known) };
  await noteStep(input, step);
  return withSummary({ ...stateInput, step }, summarizeMove(step, stateInput.plan));
};

/**
 * Terminates an instance and decrements the desired capacity. The capacity stays if it is not above the target: Auto
 * Scaling had then launched an additional instance to balance the zones. A lifecycle hook keeps the instance until its
 * agent has removed the member, which requires the quorum. Idempotent.
 */
export const removeMember: Handler<'removeMember'> = async (input) => {
  const { execution, token, move } = input;
  const { region, old: instance } = move;
  await renewLease(input);
  await readPlannedGroups(input);
  const record = await readOwnRecord('regions', token);
  const group = await readGroup(region);
  if (!stayingInstances(group).some(({ instanceId }) => instanceId === instance)) return { instance };
  await dismissMember(input, instance);
  await terminateInstance(region, instance, group.desiredCapacity > countMembersAt(record.to, record.home, region));
  const at = new Date().toISOString();
  const what = `terminated instance ${instance} in ${region}`;
  await audit(
    { at, who: execution, what, why: 'MultiregionMigration', after: { region, instance } },
    `moved-${instance}`,
  );
  return { instance };
};
