/** The small steps of a rotation, in their order. */

import { Fault } from '#model/reports/faults.ts';
import { environment } from '../aws/environment.ts';
import {
  readGroups,
  resumeProcesses,
  setDesiredCapacity,
  suspendProcesses,
  terminateInstance as terminateInGroup,
} from '../aws/group.ts';
import { audit, readItem } from '../aws/record.ts';
import { clampCapacity, stayingIds } from '../cluster/decide/groupInstances.ts';
import { dismissInstance, dismissMember, failIfSwitchedOff, readPlannedGroups } from '../cluster/lostInstances.ts';
import { requireResumable } from '../halts/checkRedrive.ts';
import { renewLease } from '../lock/lease.ts';
import { readOwnRecord, writeOwnRecord } from '../lock/operationRecord.ts';
import type { Handler } from '../operations.ts';
import { withLeavingInstance } from './decide/balancing.ts';
import { findRotatedGroup } from './decide/rotatedGroups.ts';
import { buildFirstRecord } from './decide/rotationPlan.ts';
import { findUnrestoredRotation, withCurrent, withReplacement } from './decide/rotationRecord.ts';
import { acceptImage, launchOnTrial } from './imageTrial.ts';
import { removeSurplus } from './restoreGroup.ts';

/** Records the state of the group, so that it can be restored. Then suspends the processes that would interfere. */
export const beginRotation: Handler<'beginRotation'> = async (input) => {
  const { execution, token, request, resumedFrom } = input;
  const { replans } = await renewLease(input, (lock) => ({ instances: [], ...lock, allowsRepairs: true }));
  const [before, groups] = await Promise.all([readItem('rotation'), readGroups()]);
  const now = new Date().toISOString();
  const resumes = before !== null && before.beganAt === resumedFrom;
  const begin = { cluster: environment('CLUSTER'), execution, token, now, request, resumes };
  // A repeated task finds its own record and keeps it.
  const record =
    before?.token === token && before.restoredAt === undefined ? before : buildFirstRecord(before, groups, begin);
  const { region } = findRotatedGroup(record, groups);
  // ReplaceUnhealthy, which a release before 2.0 or an interrupted trial of an image has suspended.
  const owed = findUnrestoredRotation(before)?.suspended ?? [];
  await resumeProcesses(
    region,
    owed.filter((process) => !record.suspended.includes(process)),
  );
  await writeOwnRecord(record);
  await suspendProcesses(region, record.suspended);
  // The surplus instance can be the successor of a lost one, with the old image. So the trial is repeated.
  if (record.newImage && replans !== undefined) await removeSurplus(input, record, groups);
  const what = `rotation started for ${record.instances.join(', ') || 'no instance'}`;
  const after = { desiredCapacity: record.desiredCapacity, suspended: record.suspended };
  await audit({ at: now, who: execution, what, why: request.reason, after }, `rotation-${token}`);
  return { instances: record.instances };
};

/**
 * Raises the desired capacity to one more than the cluster's members. The instance of a sick member is terminated instead,
 * and the group launches its successor. Idempotent.
 * @throws Fault `PreflightFailed`
 */
export const addInstance: Handler<'addInstance'> = async (input) => {
  await renewLease(input);
  const [record, groups] = await Promise.all([readOwnRecord('rotation', input.token), readGroups()]);
  failIfSwitchedOff(groups);
  const group = findRotatedGroup(record, groups);
  const wanted = clampCapacity(group, record.desiredCapacity) + 1;
  if (record.current?.leavesFirst) {
    const { old } = record.current;
    await dismissInstance(input, old);
    // An earlier execution may have raised the capacity already.
    if (stayingIds([group]).includes(old)) await terminateInGroup(group.region, old, group.desiredCapacity >= wanted);
    const what = `terminated instance ${old}, whose member is not healthy`;
    await audit({ at: new Date().toISOString(), who: input.execution, what, why: record.reason }, `replaced-${old}`);
    return { desiredCapacity: wanted - 1 };
  }
  if (wanted > group.maxSize)
    throw new Fault(
      'PreflightFailed',
      `the Auto Scaling group ${group.name} cannot launch a new instance, because its max size is ${group.maxSize}: raise the max size, then start the operation again`,
    );
  const raise = async () => {
    if (group.desiredCapacity < wanted) await setDesiredCapacity(group.region, wanted);
  };
  await (record.newImage ? launchOnTrial(record, group, wanted, raise) : raise());
  return { desiredCapacity: Math.max(group.desiredCapacity, wanted) };
};

/**
 * Terminates the old instance after the new one is healthy. A lifecycle hook keeps the instance until its agent has
 * removed the member, which requires the quorum. Idempotent.
 * @throws Fault `NoNewMember` if the new instance is terminating itself; or as readPlannedGroups
 */
export const terminateInstance: Handler<'terminateInstance'> = async (input) => {
  const { execution, token, newMember } = input;
  await renewLease(input);
  const groups = await readPlannedGroups(input);
  const record = await readOwnRecord('rotation', token);
  const group = findRotatedGroup(record, groups);
  // A repeated task finds its own choice.
  const isCurrent = record.current?.old === input.old || record.current?.newMember === newMember;
  const current = record.current && isCurrent ? withLeavingInstance(record.current, group, newMember) : null;
  const { old } = current ?? input;
  const staying = stayingIds([group]);
  if (staying.includes(old) && !staying.includes(newMember))
    throw new Fault('NoNewMember', `${old} was not terminated, because its replacement ${newMember} is terminating`);
  if (record.newImage) await acceptImage(group.region, newMember, execution, record.current?.trialImage);
  if (current !== null) await writeOwnRecord(withCurrent(record, current));
  if (old !== input.old)
    await renewLease(input, ({ step, ...lock }) => ({ ...lock, ...(step && { step: { ...step, instanceId: old } }) }));
  if (staying.includes(old)) {
    await dismissMember(input, old);
    await terminateInGroup(group.region, old);
    const at = new Date().toISOString();
    const what = `terminated instance ${old}, replaced by ${newMember}`;
    await audit({ at, who: execution, what, why: record.reason, after: { old, newMember } }, `replaced-${old}`);
  }
  return { old, observer: newMember };
};

/** Records a finished replacement. */
export const recordReplacement: Handler<'recordReplacement'> = async (input) => {
  await renewLease(input);
  const record = withReplacement(await readOwnRecord('rotation', input.token), new Date().toISOString());
  await writeOwnRecord(record);
  const done = record.replaced.map(({ old }) => old);
  return { replaced: done.length, remaining: record.instances.filter((id) => !done.includes(id)).length };
};

/**
 * Returns the request that continues a redriven execution: the same reason resumes a rotation. Its time limit ends.
 * @throws Fault as requireResumable
 */
export const checkRotationRedrive: Handler<'checkRotationRedrive'> = async (input) => {
  await requireResumable(input);
  return input.isAfterLoss ? input.request : { ...input.request, until: undefined };
};
