/**
 * Suspends AZRebalance while the replacement of a member would harm the operation, also through a halt or a stop. The
 * lock lists the regions, so that nothing resumes a process that an operator has suspended.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { RotationRecord } from '#model/record/rotationRecord.ts';
import { holdsLock } from '#model/rules/lockRules.ts';
import type { GroupState } from '../aws/group.ts';
import { resumeProcesses, suspendProcesses } from '../aws/group.ts';
import { namePassingError } from '../aws/passingErrors.ts';
import { readActiveRegions, readItem, replaceLock } from '../aws/record.ts';
import { homeRegion } from '../aws/regions.ts';
import { renewLease } from '../lock/lease.ts';
import { writeOwnRecord } from '../lock/operationRecord.ts';
import type { Handler } from '../operations.ts';
import type { LockHolder } from '../sharedTasks.ts';
import { releaseLock } from './underLock.ts';

const rebalancing = 'AZRebalance';
/** A silent region must not keep an operator from abandoning an operation. */
const resumeWithinMs = 20_000;

/** Idempotent. */
export async function suspendRebalancing(holder: LockHolder, groups: readonly GroupState[]): Promise<void> {
  const active = groups
    .filter(({ suspendedProcesses }) => !suspendedProcesses.includes(rebalancing))
    .map(({ region }) => region);
  if (active.length === 0) return;
  await noteSuspension(holder, active);
  await Promise.all(active.map((region) => suspendProcesses(region, [rebalancing])));
}

/** Before 1.3, the rotation of a hop suspended the process. Its restoration must not resume it. Idempotent. */
export async function moveSuspensionToLock(holder: LockHolder, rotation: RotationRecord): Promise<void> {
  if (!rotation.suspended.includes(rebalancing)) return;
  await noteSuspension(holder, [rotation.region ?? homeRegion()]);
  const suspended = rotation.suspended.filter((process) => process !== rebalancing);
  await writeOwnRecord({ ...rotation, token: holder.token, suspended });
}

async function noteSuspension(holder: LockHolder, regions: readonly string[]): Promise<void> {
  await renewLease(holder, (lock) => ({
    ...lock,
    rebalancingSuspendedIn: [...new Set([...(lock.rebalancingSuspendedIn ?? []), ...regions])],
  }));
}

/**
 * Idempotent. If a region does not answer, the leader's agent does this once the lock is free.
 * @throws Error if Auto Scaling refuses it
 */
export async function resumeRebalancing({ token }: Pick<LockHolder, 'token'>): Promise<void> {
  const lock = await readItem('lock');
  if (lock?.rebalancingSuspendedIn === undefined || !holdsLock(lock, token)) return;
  const { rebalancingSuspendedIn, ...resumed } = lock;
  // A deployment can have removed the second region since.
  const regions = (await readActiveRegions()).filter((region) => rebalancingSuspendedIn.includes(region));
  const calls = Promise.all(regions.map((region) => resumeProcesses(region, [rebalancing]))).then(
    () => true,
    (error: Error) => {
      if (namePassingError(error).name !== 'AwsUnavailable') throw error;
      return false;
    },
  );
  if (await Promise.race([calls, sleep(resumeWithinMs, false, { ref: false })])) await replaceLock(lock, resumed);
}

/** `releaseLock` for the operations that suspend AZRebalance. */
export const resumeAndReleaseLock: Handler<'releaseLock'> = async (input) => {
  await resumeRebalancing(input);
  return releaseLock(input);
};
