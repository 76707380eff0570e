/**
 * Suspends AZRebalance while no instance may join: it would terminate a member, whose successor would have to wait. The
 * lock lists the regions, so that nothing resumes a process that an operator has suspended.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { holdsLock } from '#model/rules/lockRules.ts';
import { resumeProcesses, suspendProcesses } from '../aws/group.ts';
import { namePassingError } from '../aws/passingErrors.ts';
import { readLock, replaceLock } from '../aws/record.ts';
import type { Handler } from '../operations.ts';
import type { GroupState } from './decide/group.ts';
import { renewLease } from './lease.ts';
import type { LockHolder } from './tasks.ts';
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
  await renewLease(holder, (lock) => ({
    ...lock,
    rebalancingSuspendedIn: [...new Set([...(lock.rebalancingSuspendedIn ?? []), ...active])],
  }));
  await Promise.all(active.map((region) => suspendProcesses(region, [rebalancing])));
}

/**
 * Idempotent. If a region does not answer, the leader's agent does this once the lock is free.
 * @throws Error if Auto Scaling refuses it
 */
export async function resumeRebalancing({ token }: Pick<LockHolder, 'token'>): Promise<void> {
  const lock = await readLock();
  if (lock?.rebalancingSuspendedIn === undefined || !holdsLock(lock, token)) return;
  const { rebalancingSuspendedIn: regions, ...resumed } = lock;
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
