/** The tasks with which an operation continues after it has lost an instance (workflows/parts/continueAfterLoss.ts). */

import type { LockRecord } from '#model/record/record.ts';
import { Fault } from '#model/reports/faults.ts';
import { holdsLock } from '#model/rules/lockRules.ts';
import { readGroups } from '../aws/group.ts';
import { audit, readLock } from '../aws/record.ts';
import type { Handler } from '../operations.ts';
import { explain } from './decide/explanation.ts';
import { stayingIds } from './decide/group.ts';
import { mayContinueAfter, strengthProblems, whyPlanIsStale } from './decide/strength.ts';
import { renewLease } from './lease.ts';
import { readLost } from './lostInstances.ts';
import { describeMembers } from './queryAgents.ts';
import type { Caught } from './tasks.ts';

/** Returns the loss because of which the operation plans again; null if the failure halts it. */
export async function readLoss(lock: LockRecord, failure: Caught): Promise<string | null> {
  const explanation = explain(failure);
  if (!mayContinueAfter(explanation, lock)) return null;
  const groups = await readGroups();
  const stale = whyPlanIsStale(await readLost(lock.instances ?? [], groups), groups);
  return stale ?? (explanation.error === 'InstanceLost' ? 'a member is being replaced' : null);
}

/** Decides whether the operation continues after a failure. It leaves the lease of one that halts as it is. */
export const findLoss: Handler<'findLoss'> = async (input) => {
  const { execution, token, failure, waitSeconds, pauseSeconds = 0 } = input;
  const lock = await readLock();
  const what = lock !== null && holdsLock(lock, token) ? await readLoss(lock, failure) : null;
  if (what === null) return { continues: false };
  await renewLease(input);
  const summary = `The operation waits until the cluster has its full strength, and then plans again, because ${what}.`;
  const at = new Date().toISOString();
  await audit({ at, who: execution, what: 'operation waits for full strength', why: what }, `loss-${token}`);
  const deadline = new Date(Date.now() + (pauseSeconds + waitSeconds) * 1_000).toISOString();
  return { summary, continues: true, what, deadline, replans: (lock?.replans ?? 0) + 1 };
};

/**
 * Returns what the cluster lacks for its full strength.
 * @throws Fault `InstanceLost` after the deadline
 */
export const checkStrength: Handler<'checkStrength'> = async (input) => {
  const { what, deadline } = input.loss;
  const { allowsJoining, purpose } = await renewLease(input);
  const all = await readGroups();
  // The only instance of a second region that is not measured yet may not join.
  const groups = allowsJoining ? all : all.slice(0, 1);
  const reports = await describeMembers(stayingIds(groups), input.execution);
  const waitsFor = strengthProblems(groups, reports, purpose === 'RollingUpgrade');
  if (waitsFor.length > 0 && Date.now() > Date.parse(deadline))
    throw new Fault(
      'InstanceLost',
      `${what}, and the cluster has not returned to its full strength: ${waitsFor.join('; ')}`,
    );
  return { isFull: waitsFor.length === 0, waitsFor };
};
