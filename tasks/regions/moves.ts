/** The steps of MultiregionMigration that move one member. */

import { Fault } from '#model/reports/faults.ts';
import { readGroup, setDesiredCapacity, terminateInstance } from '../aws/group.ts';
import { audit } from '../aws/record.ts';
import type { Handler } from '../operations.ts';
import { stayingIds, stayingInstances } from '../shared/decide/group.ts';
import { shortenLabel } from '../shared/labels.ts';
import { renewLease } from '../shared/lease.ts';
import { dismissMember, readPlannedGroups } from '../shared/lostInstances.ts';
import { readOwnRecord } from '../shared/operationRecord.ts';
import { betweenStepsMs, describeMembers, retryTransientProblems } from '../shared/queryAgents.ts';
import { countMembersAt } from './decide/regionLayout.ts';
import { chooseMove as decideMove, listUnusedCapacity, numberMove } from './decide/regionMove.ts';
import { lowerCapacity } from './lowerCapacity.ts';

/**
 * Chooses the next move from the current state.
 * @throws Fault `MemberNotHealthy` if an unhealthy member prevents all moves; or as readPlannedGroups
 */
export const chooseMove: Handler<'chooseMove'> = async (input) => {
  const { execution, token } = input;
  await renewLease(input);
  const record = await readOwnRecord('regions', token);
  const { choice, groups } = await retryTransientProblems(async () => {
    const groups = await readPlannedGroups(input);
    const choice = decideMove({ record, groups, reports: await describeMembers(stayingIds(groups), execution) });
    return { answer: { choice, groups }, passing: choice.problems };
  }, betweenStepsMs);
  if (choice.verdict === 'halted')
    throw new Fault(
      'MemberNotHealthy',
      `the region change stopped before the next member: ${choice.problems.join('; ')}`,
    );
  if (choice.move.step === 'done')
    // If an instance has started since the groups were read, the next move removes it by name.
    for (const { region, capacity } of listUnusedCapacity(record, groups))
      if (!(await lowerCapacity(region, capacity))) return chooseMove(input);
  const number = numberMove({ record, groups }, choice.move);
  return { ...choice.move, number, label: `${choice.move.step}-${shortenLabel(choice.move.label)}` };
};

/**
 * Raises the desired capacity to one more than the region's members. Idempotent.
 * @throws Fault `PreflightFailed`
 */
export const addMember: Handler<'addMember'> = async (input) => {
  const { move } = input;
  await renewLease(input);
  const group = await readGroup(move.region);
  const members = stayingInstances(group).filter(({ instanceId }) => move.known.includes(instanceId)).length;
  const wanted = members + 1;
  if (wanted > group.maxSize)
    throw new Fault(
      'PreflightFailed',
      `the Auto Scaling group ${group.name} in ${move.region} cannot launch another member, because its max size is ${group.maxSize}: raise the max size, then resume the operation`,
    );
  if (group.desiredCapacity < wanted) await setDesiredCapacity(move.region, wanted);
  return { desiredCapacity: Math.max(group.desiredCapacity, wanted) };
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
