/** Advises the return from a patch release on which members crash. Unlike a recovery, it keeps every write. Pure. */

import type { Problem } from '#model/reports/problems.ts';
import { ownProgram, toRun, type WayOut } from '#model/reports/wayOut.ts';
import { buildWaitForRegions, listRecoveryWithout } from '../../../../tasks/advice/decide/waysWithoutRegion.ts';
import { assessCluster } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import { listReports } from '../../../../tasks/cluster/decide/instanceFacts.ts';
import { buildReturn, type CrashingPatch, findSuspectedPatch } from '../../../../tasks/upgrade/decide/revival.ts';
import { toStopHolder } from '../../operations/advice.ts';
import type { StatusFacts } from '../facts.ts';

export function findPatchInStatus(facts: StatusFacts): CrashingPatch | null {
  return findSuspectedPatch(facts.upgrade, listReports(facts), facts.group.desired, Date.parse(facts.at));
}

/** An upgrade needs every region. A recovery can give one up, and starts with the old release too. */
function listWaysBack(patch: CrashingPatch, facts: StatusFacts): readonly WayOut[] {
  const { silence } = facts;
  if (silence === undefined) return [buildReturn(patch)];
  return [buildWaitForRegions(silence.regions), ...listRecoveryWithout(facts, silence)];
}

/** Returns the way back if the lock is free. During a halt, `listWaysOut` has it. */
export function findReturnWays(facts: StatusFacts): readonly WayOut[] {
  const patch = findPatchInStatus(facts);
  return patch === null || facts.lock?.holder !== undefined ? [] : listWaysBack(patch, facts);
}

/** Puts the way back before all other problems. */
export function withWayBack(problems: readonly Problem[], facts: StatusFacts): readonly Problem[] {
  const { lock, holderEnded, upgrade } = facts;
  const patch = findPatchInStatus(facts);
  if (patch === null || lock?.purpose === 'RecoverCluster') return problems;
  const halt = problems.find(({ heading }) => heading === 'upgrade-halted');
  if (halt !== undefined) return [halt, ...problems.filter((problem) => problem !== halt)];
  const isReturning = lock?.purpose === 'RollingUpgrade' && !holderEnded && upgrade?.to === patch.from;
  // While the cluster serves, a running operation has the time to end in order.
  if (isReturning || (lock?.holder !== undefined && !holderEnded && assessCluster(facts).serves === 'yes'))
    return problems;
  const ways = listWaysBack(patch, facts);
  const sentences = [
    `etcd ${patch.to}, which an upgrade has installed, exits repeatedly on ${patch.members.join(', ')}`,
    ...(facts.silence ? [`An upgrade can return to etcd ${patch.from} only once all regions answer`] : []),
  ];
  const first = ways.some(({ machine }) => machine !== null) ? listStepsToFreeLock(facts) : [];
  return [{ text: sentences.join('. '), heading: 'member-crash-looping', ways: [...first, ...ways] }, ...problems];
}

/** RollingUpgrade takes over only the lock of an upgrade that has ended. */
function listStepsToFreeLock({ lock, holderEnded }: StatusFacts): readonly WayOut[] {
  if (lock?.holder === undefined) return [];
  return [
    ...(holderEnded ? [] : [toStopHolder(`stop ${lock.purpose} first`, lock)]),
    ...(lock.purpose === 'RollingUpgrade' ? [] : [toRun('free the lock for the next step', ownProgram, 'unlock')]),
  ];
}
