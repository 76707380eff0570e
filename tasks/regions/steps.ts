/** The steps of MultiregionMigration before and after the members move, in their order. */

import type { RegionChangeRecord } from '#model/record/record.ts';
import { Fault } from '#model/reports/faults.ts';
import { environment, memberHealthyTimeoutMs } from '../aws/environment.ts';
import { readGroup, readGroups, setDesiredCapacity } from '../aws/group.ts';
import { audit, putTiming, readItem } from '../aws/record.ts';
import { stayingIds, stayingInstances } from '../cluster/decide/groupInstances.ts';
import { listedNames, type MemberReport } from '../cluster/decide/memberReports.ts';
import { failIfLost, readPlannedGroups } from '../cluster/lostInstances.ts';
import { describeMembers } from '../cluster/queryAgents.ts';
import { requireResumable } from '../halts/checkRedrive.ts';
import { amendLock, noteStep, renewLease } from '../lock/lease.ts';
import { readOwnRecord, writeOwnRecord } from '../lock/operationRecord.ts';
import type { Handler } from '../operations.ts';
import type { LockHolder } from '../sharedTasks.ts';
import { commandMember } from '../steps/commandMember.ts';
import { readmitRegion } from '../steps/giveUpRegion.ts';
import { awaitLaunch } from './awaitLaunch.ts';
import { beginGivingUp } from './beginGivingUp.ts';
import { buildBegunChange } from './decide/regionChange.ts';
import { findRegion } from './decide/regionMove.ts';
import { buildRedrivenRequest } from './decide/regionRequest.ts';
import { summarizeTiming } from './decide/summaries.ts';
import { judgeRoundTrips, restartsTimeoutMs, withoutShortening } from './decide/timing.ts';
import { findUnjoinedInstances } from './decide/unjoined.ts';
import type { RegionChangePlan } from './tasks.ts';
import { readMembership, terminateUnjoined } from './terminateUnjoined.ts';

/**
 * Records the target and the previous numbers of members, so that another execution can resume or roll back the change.
 */
export const beginRegionChange: Handler<'beginRegionChange'> = async (input) => {
  const { execution, token, plan } = input;
  await renewLease(input);
  const before = await readItem('regions');
  const now = new Date().toISOString();
  const record = before?.token === token ? before : buildBegunChange(before, plan, { execution, token, now });
  if (plan.action === 'add') await readmitRegion(input, plan.second);
  // An abandonment terminates instances that have not joined, so none may join meanwhile.
  if (plan.action !== 'abandon') await allowRepairs(input, record, plan);
  if (record !== before) {
    await writeOwnRecord(record);
    const what = `region change started: ${record.home} ${record.to.home}, ${record.second} ${record.to.second}`;
    await audit({ at: now, who: execution, what, why: plan.action, before, after: record }, `regions-${token}`);
  }
  if (plan.givesUp) await beginGivingUp(input, plan.second);
  return { beganAt: record.beganAt };
};

/** The first instance of the second region waits until the round trips are judged. All other instances may join. */
async function allowRepairs(holder: LockHolder, record: RegionChangeRecord, plan: RegionChangePlan): Promise<void> {
  // The first member there can have joined since the change halted, also after this plan.
  const mayHaveJoined = plan.origin !== undefined || plan.from.second > 0;
  const allowsJoining =
    plan.givesUp || record.from.second > 0 || (mayHaveJoined && (await hasMemberIn(record.second, holder.execution)));
  await amendLock(holder, (lock) => ({
    instances: [],
    ...lock,
    allowsRepairs: true,
    ...(allowsJoining ? { allowsJoining } : { unmeasuredRegion: record.second }),
  }));
}

async function hasMemberIn(region: string, execution: string): Promise<boolean> {
  const groups = await readGroups();
  const listed = listedNames(await describeMembers(stayingIds(groups), execution));
  return stayingIds(groups.filter((group) => group.region === region)).some((id) => listed.includes(id));
}

/** Launches the first instance of the second region. It does not join yet. Idempotent. */
export const enableRegion: Handler<'enableRegion'> = async (input) => {
  await renewLease(input);
  await readPlannedGroups(input);
  const { second } = await readOwnRecord('regions', input.token);
  const { desiredCapacity } = await readGroup(second);
  if (desiredCapacity > 0) return { desiredCapacity };
  await setDesiredCapacity(second, 1);
  const instanceId = await awaitLaunch(second, []);
  await noteStep(input, { position: 'the measurement', instanceId, region: second, change: 'measures' });
  return { desiredCapacity: 1 };
};

/** It names no instance, because the agents choose the order. */
const restartsStep = { position: 'the change of the election timeout', instanceId: '', change: 'restarts' } as const;

/**
 * Sets etcd's heartbeat interval and election timeout, and allows members to restart for them under the lock.
 * @throws Fault `RegionsTooFar` if a round trip fails or is too long. Nothing has changed then. `InstanceLost`
 */
export const changeTiming: Handler<'changeTiming'> = async (input) => {
  const { execution, token, measured, maxRoundTripMs, plan } = input;
  const judged = judgeRoundTrips(measured, maxRoundTripMs, plan?.knownRoundTripMs);
  if (judged.verdict === 'unfit') {
    // A lost instance answers no measurement, however near its region is.
    await failIfLost([
      ...new Set([...((await readItem('lock'))?.instances ?? []), ...measured.map(({ member }) => member)]),
    ]);
    throw new Fault('RegionsTooFar', judged.problems.join('; '));
  }
  await renewLease(input, (lock) => ({ ...lock, allowsRestarts: true }));
  const { roundTripMs } = judged;
  const groups = await readPlannedGroups(input);
  const reports = await describeMembers(stayingIds(groups), execution);
  const timing = withoutShortening(judged.timing, await readItem('timing'), reports);
  const cluster = environment('CLUSTER');
  const writtenAt = new Date().toISOString();
  await putTiming({ cluster, item: 'timing', ...timing, roundTripMs, writtenAt, writtenBy: execution });
  const what = `heartbeat of ${timing.heartbeatIntervalMs} ms, election timeout of ${timing.electionTimeoutMs} ms`;
  const measuredWhy = roundTripMs === 0 ? 'all members are in one region' : `a round trip takes ${roundTripMs} ms`;
  const why = timing === judged.timing ? measuredWhy : 'etcd before 3.5 cannot get a shorter election timeout safely';
  await audit({ at: writtenAt, who: execution, what, why, after: timing }, `timing-${token}`);
  if (plan && plan.electionTimeoutMs !== timing.electionTimeoutMs) await noteStep(input, restartsStep);
  const members = selectMembers(reports);
  const waits = members.map((member) => ({
    summary: `This step waits until ${member} in ${findRegion(groups, member)} has the election timeout of ${timing.electionTimeoutMs} ms.`,
    member,
  }));
  return { summary: summarizeTiming({ ...timing, roundTripMs }, plan), ...timing, roundTripMs, members, waits };
};

/** Returns the instances that are members. Others start their etcd with the new timing when they join. */
function selectMembers(reports: readonly MemberReport[]): readonly string[] {
  const listed = listedNames(reports);
  return reports.map(({ instanceId }) => instanceId).filter((id) => listed.includes(id));
}

/**
 * Sends the command to wait until the member uses the new timing. Agents restart the members one by one.
 * @throws Fault as commandMember
 */
export const awaitTiming: Handler<'awaitTiming'> = async (task) => {
  const { heartbeatIntervalMs, electionTimeoutMs } = task.timing;
  const timeoutMs = restartsTimeoutMs(task.timing, memberHealthyTimeoutMs());
  return commandMember(task, task.member, {
    command: 'awaitTiming',
    id: `${task.execution.split(':').at(-1)}/${heartbeatIntervalMs}-${electionTimeoutMs}/awaitTiming/${task.member}`,
    input: { timing: { heartbeatIntervalMs, electionTimeoutMs }, timeoutMs },
  });
};

/** Allows the instances of all regions to join. From now on, no member restarts for a changed setting. */
export const allowJoining: Handler<'allowJoining'> = async (input) => {
  await renewLease(input, ({ allowsRestarts: _, ...lock }) => ({ ...lock, allowsJoining: true }));
  return { open: true };
};

/**
 * Terminates the instance that was only launched to measure the round trips.
 * @throws Fault `RegionsTooFar` if members have moved already, in a change that was resumed. They stay where they are.
 * The lock stays held,
 *   because an operator has to decide how to continue
 */
export const disableRegion: Handler<'disableRegion'> = async (input) => {
  await renewLease(input);
  const record = await readOwnRecord('regions', input.token);
  const { home, second, from } = record;
  const membership = await readMembership(input.execution, record);
  const countMembers = (region: string) => {
    const group = membership.groups.find((one) => one.region === region);
    const staying = group === undefined ? [] : stayingInstances(group);
    return staying.filter(({ instanceId }) => membership.listed.includes(instanceId)).length;
  };
  const current = { home: countMembers(home), second: countMembers(second) };
  if (current.home !== from.home || current.second !== from.second)
    throw new Fault(
      'RegionsTooFar',
      `members have moved already: ${home} has ${current.home} instead of ${from.home}, and ${second} has ${current.second} instead of ${from.second}. They stay there`,
    );
  const { terminate } = findUnjoinedInstances(membership.groups, membership.listed, record);
  // An instance that has measured is running, so there is no unused capacity to lower.
  await terminateUnjoined({ terminate: terminate.filter(({ region }) => region === second), lower: [] });
  return { members: current };
};

/**
 * Returns the request that continues a redriven execution.
 * @throws Fault as requireResumable
 */
export const checkRegionRedrive: Handler<'checkRegionRedrive'> = async (input) => {
  await requireResumable(input);
  return buildRedrivenRequest(input, await readItem('regions'));
};
