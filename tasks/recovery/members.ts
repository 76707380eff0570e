/** The tasks that stop and replace the members of the old cluster. */

import { isDormant } from '#model/record/dormant.ts';
import { Fault } from '#model/reports/faults.ts';
import { hasChosen } from '#model/rules/recovery.ts';
import { clusterInstances, terminateInstances } from '../aws/instances.ts';
import { endBackup, readData, readDormant, readLock, readRecovering } from '../aws/record.ts';
import type { Handler } from '../operations.ts';
import type { ClusterInstance } from '../shared/decide/group.ts';
import { renewLease, startUnderLock } from '../shared/lease.ts';
import { ownRecord, writeOwnRecord } from '../shared/operationRecord.ts';
import { readClusterToken } from './archive.ts';
import { keepCopy, readCopies } from './copies.ts';
import { findLastStart } from './decide/recoveryPhase.ts';
import {
  describeRestorePoint,
  describeSilentInstances,
  listChangesSincePlan,
  listDifferingMembers,
  listOldMembers,
} from './decide/recoveryPlan.ts';
import { findInstances, hasStarted } from './findInstances.ts';
import { readServing } from './readCluster.ts';
import { findState } from './restorePoints.ts';
import type { RecoveryPlan } from './tasks.ts';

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
  const [found, before, lock] = await Promise.all([
    findInstances(execution).catch((error: Error) => `the instances cannot be listed: ${error.message}`),
    readRecovering(),
    readLock(),
  ]);
  const isBegun = plan.folder !== null || before?.token === token;
  const problems = typeof found === 'string' ? [found] : [...describeSilentInstances(found)];
  if (typeof found !== 'string' && !isBegun) {
    const serving = await readServing(found.reports);
    problems.push(...listChangesSincePlan(plan, { before, serving }), ...(await checkStateStillExists(plan)));
  }
  if (typeof found === 'string' || problems.length > 0) {
    // Another operation may have left the lock, and its work unfinished.
    const isUnused = !isBegun && lock?.since === undefined;
    throw new Fault(isUnused ? 'PreflightFailed' : 'InstanceNotReachable', problems.join('; '));
  }
  const { cluster, to, until, number, writes, laterWrites, newestUntil, from, leases, acceptCorrupt } = plan;
  const folder = plan.folder ?? `data/${await readClusterToken()}/recovered-${token}/`;
  // The reason why etcd did not load some data can be removed by now.
  const begun = before?.folder === folder ? { ...before, notLoaded: undefined } : null;
  const { members = [], differing = [], dormantToken = 0, resumedAt, startedWith } = before ?? {};
  const about = { cluster, to, until, number, writes, laterWrites, newestUntil, from, token, folder } as const;
  const earlier = { members, differing, dormantToken, resumedAt, startedWith };
  const record = { ...begun, ...about, ...earlier, leases, acceptCorrupt, item: 'recovering' } as const;
  // From then on, no instance starts the cluster with other stored data (agent/duties/archive/resume.ts).
  await writeOwnRecord(record);
  const dormant = await readDormant();
  const isChosen = begun !== null && hasChosen(begun, dormant);
  const old = listOldMembers({ reports: found.reports, isChosen, dormant });
  const start = isChosen ? { dormantToken, resumedAt, startedWith } : findLastStart(before, dormant);
  const [known, wrong] = start.dormantToken === dormantToken ? [members, differing] : [[], []];
  const replaced = {
    ...start,
    members: [...new Set([...known, ...old])],
    // The data of a member can have been replaced since.
    differing: [...wrong.filter((name) => !old.includes(name)), ...listDifferingMembers(await readData())],
  };
  await writeOwnRecord({ ...record, ...replaced });
  // The newest state is this data itself.
  const isEarlier = to !== null || from !== null;
  if (isEarlier && !isChosen && isDormant(dormant) && dormant.data.log === undefined)
    if ((await readCopies(replaced)).length === 0) {
      await keepCopy(dormant.data, start.dormantToken);
      await writeOwnRecord({ ...record, ...replaced, members: [...replaced.members, dormant.data.member] });
    }
  return { members: old, seen: found.instances.map(({ instanceId }) => instanceId) };
};

/**
 * The backups of the chosen time can have expired before this execution had the lock, which keeps them
 * (removeExpired.ts).
 */
async function checkStateStillExists({ to, from }: RecoveryPlan): Promise<readonly string[]> {
  if (to === null || from !== null) return [];
  try {
    return (await findState(to, true)) === null
      ? [`the archive no longer has the state of ${describeRestorePoint(to)}`]
      : [];
  } catch (error) {
    return [`the archive cannot be read: ${(error as Error).message}`];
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
  const { token, members, seen } = input;
  await renewLease(input);
  const record = await ownRecord('recovering', token);
  const instances = await clusterInstances(seen);
  const leaving = instances.filter(({ state }) => state === 'shutting-down');
  const staying = instances.filter((one) => !leaving.includes(one));
  // Another one can have joined the old cluster until its members had stopped.
  const isChosen = hasChosen(record, await readDormant());
  const isOld = async ({ instanceId }: ClusterInstance) =>
    members.includes(instanceId) || (!isChosen && (await hasStarted(instanceId)));
  const areOld = await Promise.all(staying.map(isOld));
  const left = staying.filter((_, index) => areOld[index]);
  const hasOthers = left.some(({ instanceId }) => !seen.includes(instanceId));
  if (!hasOthers) {
    await terminateInstances(left);
    await endBackup();
  }
  return { left: left.length + leaving.length, hasOthers };
};
