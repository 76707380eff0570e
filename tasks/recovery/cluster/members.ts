/** The tasks that stop and replace the members of the old cluster. */

import { listDifferingMembers } from '#model/data/memberData.ts';
import { isDormant } from '#model/record/dormant.ts';
import type { RecoveringRecord } from '#model/record/recoveryRecord.ts';
import { Fault } from '#model/reports/faults.ts';
import { joinFindings, type Wording } from '#model/reports/findings.ts';
import { hasChosen } from '#model/rules/recovery.ts';
import { describeError } from '../../../agent/host/errors.ts';
import { type ClusterInstance, clusterInstances, terminateInstances } from '../../aws/instances.ts';
import { endBackup, readItem } from '../../aws/record.ts';
import { renewLease, startUnderLock } from '../../lock/lease.ts';
import { readOwnRecord, writeOwnRecord } from '../../lock/operationRecord.ts';
import type { Handler } from '../../operations.ts';
import { giveUpRegion } from '../../steps/giveUpRegion.ts';
import { readClusterToken } from '../archive/archive.ts';
import { findState } from '../choosing/chooseState.ts';
import { findLastStart } from '../decide/recoveryPhase.ts';
import {
  describeRestorePoint,
  describeSilentInstances,
  listChangesSincePlan,
  listOldMembers,
} from '../decide/recoveryPlan.ts';
import type { RecoveryPlan } from '../tasks.ts';
import { keepCopy, readCopies } from './copies.ts';
import { type FoundInstances, findInstances, hasStarted } from './findInstances.ts';
import { readServing } from './readCluster.ts';
import { whyOldClusterMayContinue } from './unfencedRegions.ts';

/** Longest upload of a member's data. */
const timeoutMs = 3_600_000;

/**
 * Records what a later execution needs to continue this one. Finds the members again, because others can have joined or
 * left since the plan was made.
 * @throws Fault `PreflightFailed` if the cluster has changed since the plan, and the lock can be released; otherwise
 * `InstanceNotReachable`
 */
export const beginRecovery: Handler<'beginRecovery'> = async (input) => {
  const { execution, token, plan } = input;
  await renewLease(input);
  const lastRecovery = await readItem('recovering');
  const found = await findCheckedInstances(execution, plan, lastRecovery, token);
  if (plan.giveUpRegion !== undefined) await giveUpRegion(input, plan.giveUpRegion);

  const { cluster, to, until, number, writes, newestUntil, from } = plan;
  const laterWrites = getLeftOutWrites(plan);
  const { leases, acceptCorrupt, acceptsLoss, damaged, verifiedBackup, crashingPatch } = plan;
  const folder = plan.folder ?? `data/${await readClusterToken()}/recovered-${token}/`;
  // Data that etcd could not load is tried again, because the operator can have removed the cause.
  const continued = lastRecovery?.folder === folder ? { ...lastRecovery, notLoaded: undefined } : null;
  const { members = [], differing = [], dormantToken = 0, resumedAt, startedWith } = lastRecovery ?? {};
  const fromPlan = { cluster, to, until, number, writes, laterWrites, newestUntil, from, token, folder } as const;
  const fromLastRecovery = { members, differing, dormantToken, resumedAt, startedWith };
  const ofLoss = {
    acceptsLoss,
    acceptsPossibleLoss: plan.acceptsPossibleLoss,
    unrecordedQuorum: plan.unrecordedQuorum,
  };
  const { checkedState, refusedArchive, ignore } = plan;
  const ofChecks = { damaged, verifiedBackup, checkedState, refusedArchive, ignore };
  const choices = { leases, acceptCorrupt, ...ofLoss, ...ofChecks, crashingPatch };
  const record = { ...continued, ...fromPlan, ...fromLastRecovery, ...choices, item: 'recovering' } as const;
  // After this write, no instance starts the cluster with other stored data (agent/duties/archive/resume.ts).
  await writeOwnRecord(record);

  const dormant = await readItem('dormant');
  const isChosen = continued !== null && hasChosen(continued, dormant);
  const oldMembers = listOldMembers({ reports: found.reports, isChosen, dormant });
  const lastStart = isChosen ? { dormantToken, resumedAt, startedWith } : findLastStart(lastRecovery, dormant);
  // The members of the last recovery count only if the cluster has not started from stored data since.
  const isSameCluster = lastStart.dormantToken === dormantToken;
  const earlierMembers = isSameCluster ? members : [];
  const earlierDiffering = isSameCluster ? differing : [];
  const oldCluster = {
    ...lastStart,
    members: [...new Set([...earlierMembers, ...oldMembers])],
    // For a member that still exists, only the newest comparison counts: its data can have been replaced.
    differing: [
      ...earlierDiffering.filter((name) => !oldMembers.includes(name)),
      ...listDifferingMembers(await readItem('data')),
    ],
  };
  await writeOwnRecord({ ...record, ...oldCluster });

  // A cluster without members has only its stored data, which an undo needs if an earlier state replaces it.
  const isEarlier = to !== null || from !== null;
  const replacesStoredData = isEarlier && !isChosen && isDormant(dormant) && dormant.data.log === undefined;
  if (replacesStoredData && (await readCopies(oldCluster)).length === 0) {
    await keepCopy(dormant.data, lastStart.dormantToken);
    await writeOwnRecord({ ...record, ...oldCluster, members: [...oldCluster.members, dormant.data.member] });
  }
  return { members: oldMembers, seen: found.instances.map(({ instanceId }) => instanceId) };
};

/** @throws Fault as beginRecovery */
async function findCheckedInstances(
  execution: string,
  plan: RecoveryPlan,
  lastRecovery: RecoveringRecord | null,
  token: number,
): Promise<FoundInstances> {
  const [found, lock] = await Promise.all([
    findInstances(execution, plan.giveUpRegion).catch(
      (error: Error) => `the instances cannot be listed: ${describeError(error)}`,
    ),
    readItem('lock'),
  ]);
  const hasBegun = plan.folder !== null || lastRecovery?.token === token;
  const problems: Wording[] = typeof found === 'string' ? [found] : [...describeSilentInstances(found)];
  const danger = typeof found === 'string' ? null : await whyOldClusterMayContinue(found.reports, plan.giveUpRegion);
  if (danger !== null) problems.push(danger);
  if (typeof found !== 'string' && !hasBegun) {
    const serving = await readServing(found.reports);
    problems.push(
      ...listChangesSincePlan(plan, { before: lastRecovery, serving }),
      ...(await checkStateStillExists(plan)),
    );
  }
  if (typeof found === 'string' || problems.length > 0) {
    // The lock stays if another operation has left it, because that operation's work may be unfinished.
    const mayReleaseLock = !hasBegun && lock?.since === undefined;
    throw new Fault(mayReleaseLock ? 'PreflightFailed' : 'InstanceNotReachable', joinFindings(problems));
  }
  return found;
}

/** The choice of the data counts the loss of the newest state again. */
const getLeftOutWrites = ({ loss, laterWrites }: RecoveryPlan): number => (loss === undefined ? laterWrites : 0);

/**
 * Returns a problem if the archive no longer has the requested state. Its backup can have expired before this execution
 * took the lock, which stops the deletion (removeExpired.ts).
 */
async function checkStateStillExists({ to, from, damaged }: RecoveryPlan): Promise<readonly string[]> {
  if (to === null || from !== null) return [];
  try {
    return (await findState(to, { damaged, isOptional: true })) === null
      ? [`the archive no longer has the state of ${describeRestorePoint(to)}`]
      : [];
  } catch (error) {
    return [`the archive cannot be read: ${describeError(error)}`];
  }
}

export const storeMemberData: Handler<'storeMemberData'> = (input) => {
  const { execution, member } = input;
  const id = `${execution.split(':').at(-1)}/set-aside/${member}`;
  return startUnderLock(input, member, { command: 'storeMemberData', id, input: { timeoutMs } });
};

/**
 * Terminates the old members through EC2, which proves that they are gone. Through their group, a lifecycle hook would
 * wait for the quorum that is lost. First, the data of every instance must be stored that may have some.
 * @returns how many instances are not terminated yet
 */
export const terminateMembers: Handler<'terminateMembers'> = async (input) => {
  const { token, members, seen: knownInstances } = input;
  await renewLease(input);
  const record = await readOwnRecord('recovering', token);
  const instances = await clusterInstances(knownInstances);
  const shuttingDown = instances.filter(({ state }) => state === 'shutting-down');
  const notShuttingDown = instances.filter((one) => !shuttingDown.includes(one));
  // Another instance can have joined the old cluster until its members had stopped.
  const isChosen = hasChosen(record, await readItem('dormant'));
  const isOld = async ({ instanceId }: ClusterInstance) =>
    members.includes(instanceId) || (!isChosen && (await hasStarted(instanceId)));
  const areOld = await Promise.all(notShuttingDown.map(isOld));
  const toTerminate = notShuttingDown.filter((_, index) => areOld[index]);
  const hasOthers = toTerminate.some(({ instanceId }) => !knownInstances.includes(instanceId));
  if (!hasOthers) {
    await terminateInstances(toTerminate);
    await endBackup();
  }
  return { left: toTerminate.length + shuttingDown.length, hasOthers };
};
