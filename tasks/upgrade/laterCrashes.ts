/**
 * Lets a way back plan again if further members crash on the release that it leaves. Only a new plan revives them, and a
 * window has no operator who would start one. It uses the states for a lost instance, and their limit of new plans.
 */

import { holdsLock } from '#model/rules/lockRules.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { readGroups } from '../aws/group.ts';
import { readItem } from '../aws/record.ts';
import { mayContinueAfter } from '../cluster/decide/fullStrength.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { surveyMembers } from '../cluster/queryAgents.ts';
import { toFailure } from '../executions/decide/explainError.ts';
import { findLoss } from '../halts/continueAfterLoss.ts';
import { renewLease } from '../lock/lease.ts';
import type { Handler } from '../operations.ts';
import type { LockHolder } from '../sharedTasks.ts';
import { listRevivedBy } from './decide/revival.ts';

/** Leaves the task the time for its own queries. */
const queryTimeoutMs = 20_000;

/** Returns the members that a new plan of the holder would revive. */
export async function readMembersToRevive({ execution, token }: LockHolder): Promise<readonly string[]> {
  const upgrade = await readItem('upgrade');
  if (upgrade?.token !== token || upgrade.current === undefined) return [];
  if (!upgrade.current.back && compareVersions(upgrade.current.to, upgrade.current.from) >= 0) return [];
  const groups = await readGroups();
  const surveys = await surveyMembers(stayingIds(groups), execution, queryTimeoutMs);
  return listRevivedBy({ action: 'resume', to: '' }, { upgrade, groups, surveys });
}

/**
 * `findLoss` of an upgrade.
 * @throws Fault as findLoss
 */
export const findCrashesOrLoss: Handler<'findLoss'> = async (input) => {
  const lock = await readItem('lock');
  const mayContinue = lock !== null && holdsLock(lock, input.token) && mayContinueAfter(toFailure(input.failure), lock);
  const crashing = mayContinue ? await readMembersToRevive(input) : [];
  if (crashing.length === 0) return findLoss(input);
  const { replans = 0 } = await renewLease(input);
  const what = `etcd exits repeatedly on ${crashing.join(', ')}`;
  const now = new Date();
  return {
    summary: `The return to the old release plans again, because ${what}. The new plan starts these members with the old release first.`,
    continues: true,
    what,
    beganAt: now.toISOString(),
    pausesUntil: now.toISOString(),
    deadline: new Date(now.getTime() + input.waitSeconds * 1_000).toISOString(),
    replans: replans + 1,
  };
};
