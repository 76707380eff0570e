/** Decides whether a region counts as silent, and whether silent voters can be a quorum. Pure. */

import { assess } from '#model/rules/assessment.ts';
import type { SeenInstance, SilentPlace } from './clusterPicture.ts';
import { isLeaving } from './groupInstances.ts';

export type MemberList = readonly { readonly name: string; readonly isLearner?: boolean }[];

/**
 * Returns whether the silent members are a quorum by any of the lists. A member without a name counts as silent, since
 * its region is unknown, unless it is a learner.
 */
export function maySilentBeQuorum(lists: readonly MemberList[], silentNames: readonly string[]): boolean {
  const members = lists.map((list, listAt) =>
    list.map(({ name, isLearner = false }, at) => ({
      id: name || `${listAt}.${at}`,
      isLearner,
      state: (name === '' ? !isLearner : silentNames.includes(name)) ? ('unknown' as const) : ('down' as const),
      isBeyondReach: true,
    })),
  );
  return assess({ members: members.flat(), lists: members }).judgeRecovery() === 'unsafe';
}

/**
 * Returns the service without which a region counts as silent, although its Auto Scaling answers; null if there is none,
 * or any agent answers.
 */
export function findSilentService(
  instances: readonly SeenInstance[],
  hasSilentEc2: boolean,
): NonNullable<SilentPlace['service']> | null {
  const mayRun = instances.filter(
    ({ state = 'running', lifecycleState = '' }) =>
      state === 'running' && (!lifecycleState.startsWith('Terminat') || isLeaving({ lifecycleState })),
  );
  if (mayRun.length === 0 || mayRun.some(({ agent }) => agent !== null)) return null;
  if (hasSilentEc2) return 'EC2';
  return mayRun.some(({ isRegionSilent }) => isRegionSilent) ? 'Systems Manager' : null;
}
