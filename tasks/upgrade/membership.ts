/** Decides which instances join under the lock of an upgrade, and restores the group of a hop that replaces them. */

import type { UpgradeRecord } from '#model/record/record.ts';
import type { Wording } from '#model/reports/findings.ts';
import { toStart } from '#model/reports/wayOut.ts';
import { isOlderMinor } from '#model/versions/versions.ts';
import { readGroups } from '../aws/group.ts';
import { readItem } from '../aws/record.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { healthProblems, listVoters } from '../cluster/decide/memberReports.ts';
import { describeMembers } from '../cluster/queryAgents.ts';
import { isLossReported } from '../halts/continueAfterLoss.ts';
import { readInTime } from '../halts/readInTime.ts';
import { amendLock, renewLease } from '../lock/lease.ts';
import { readOwnRecord } from '../lock/operationRecord.ts';
import type { Handler } from '../operations.ts';
import { findUnrestoredRotation } from '../rotation/decide/rotationRecord.ts';
import { handler as restoreWholeGroup } from '../rotation/restoreGroup.ts';
import type { LockHolder } from '../sharedTasks.ts';
import { unlessVoterIsNeeded } from '../steps/keepNeededVoters.ts';
import { moveSuspensionToLock, resumeRebalancing, suspendRebalancing } from '../steps/rebalancing.ts';
import { chooseJoinStart, planAdmission } from './decide/admission.ts';

/**
 * Lets the agents replace lost members, unless the record has an unfinished downgrade. etcd admits no member then, and a
 * joining agent would cancel it. Suspends AZRebalance while a hop is unfinished: it terminates the oldest instance, and
 * so would complete a hop that has halted. Idempotent.
 */
export async function setRepairs(holder: LockHolder, { current }: UpgradeRecord): Promise<void> {
  const isOpen = current === undefined || !isOlderMinor(current.to, current.from);
  await amendLock(holder, ({ allowsJoining: _, allowsRepairs: __, ...closed }) => ({
    instances: [],
    ...closed,
    ...(isOpen && { allowsJoining: true, allowsRepairs: true }),
  }));
  await (current === undefined ? resumeRebalancing(holder) : suspendRebalancing(holder, await readGroups()));
}

/** Sets the release with which the instances start that the hop adds. */
export const allowJoiningAs: Handler<'allowJoiningAs'> = async (input) => {
  const { execution, token, hop } = input;
  const as = chooseJoinStart(hop);
  await renewLease(input, (lock) => ({ ...lock, allowsJoining: true, joinAs: as }));
  const [record, rotation] = await Promise.all([readOwnRecord('upgrade', token), readItem('rotation')]);
  return { execution, token, upgradesLater: as.version !== hop.to, ...planAdmission(hop, record, rotation) };
};

/** From now on, only the successors of lost members join, with the lowest release that a member runs. */
export const stopJoining: Handler<'stopJoining'> = async (input) => {
  await renewLease(input, ({ joinAs: _, ...lock }) => lock);
  return { closed: true };
};

/**
 * Restores the group, except for AZRebalance. After a loss, the surplus member stays until the upgrade plans again or halts.
 * One that the quorum may need stays until the way back has revived the members, and ends.
 */
export const restoreGroup: Handler<'restoreGroup'> = async (input) => {
  const lock = await renewLease(input);
  const rotation = findUnrestoredRotation(await readItem('rotation'));
  if (rotation === null) return restoreWholeGroup(input);
  await moveSuspensionToLock(input, rotation);
  const isAfterLoss = input.failure !== undefined && (await isLossReported(lock, input.failure));
  const report = isAfterLoss ? null : await unlessVoterIsNeeded(restoreWholeGroup(input));
  if (report !== null) return report;
  const { cluster, reason, beganAt, replaced } = rotation;
  return { cluster, reason, beganAt, endedAt: new Date().toISOString(), replaced };
};

/** Removes a surplus member that was kept for the quorum. Returns a warning if the group is still not restored. */
export async function restoreGroupAtEnd(holder: LockHolder, isAbandoned: boolean): Promise<readonly Wording[]> {
  const readOwed = async () => findUnrestoredRotation(await readItem('rotation'));
  if ((await readOwed()) === null) return [];
  // An abandonment has just tried it.
  if (!isAbandoned) await restoreGroup(holder);
  const owed = await readOwed();
  if (owed === null) return [];
  const ways = [toStart('remove it once all members are healthy', 'RotateInstances', { reason: owed.reason })];
  return [{ text: 'the Auto Scaling group can still have a surplus instance', ways }];
}

/**
 * Restores the group if the upgrade halts after a loss. While a voter in the group is not known to be healthy, the quorum
 * or a recovery may need the surplus member. Every way out of the halt restores the group then.
 */
export async function restoreGroupIfHealthy(holder: LockHolder): Promise<void> {
  if (findUnrestoredRotation(await readItem('rotation')) === null) return;
  const reports = (await readInTime(describeMembers(stayingIds(await readGroups()), holder.execution))) ?? [];
  const voters = reports.filter(({ instanceId }) => listVoters(reports).includes(instanceId));
  if (voters.length > 0 && healthProblems(voters).length === 0) await restoreGroup(holder);
}
