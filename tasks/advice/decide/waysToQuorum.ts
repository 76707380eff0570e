/** The ways back to a quorum while all regions answer. Halts and `status` take them from here. Pure. */

import { blocksJoining } from '#model/record/adoption.ts';
import { findUncheckedData, isDormant } from '#model/record/dormant.ts';
import type { WayOut } from '#model/reports/wayOut.ts';
import { isRunning, mayAdviseRecovery } from '#model/rules/assessment.ts';
import { assessCluster, isStopped, isSwitchedOff, type SeenCluster } from '../../cluster/decide/clusterPicture.ts';
import { buildWait } from './wayOut.ts';

const recovery: WayOut = {
  kind: 'recover',
  machine: 'RecoverCluster',
  input: { dryRun: true },
  goal: '',
  isFinal: true,
};

/** Returns whether the members are down on purpose, or are not the ones that hold the data. */
export function isWithoutOwnQuorum({ adoption = 'none', group }: SeenCluster): boolean {
  // Before the instances join, and in a rollback, the quorum is that of the old cluster.
  if (adoption !== 'none' && blocksJoining({ phase: adoption })) return true;
  return group.instances.some(({ agent }) => agent?.problems.some(({ heading }) => heading === 'cluster-replaced'));
}

/** Returns the ways that end with a recovery; none unless the assessment allows that advice. */
export function listWaysToRecovery(seen: SeenCluster): readonly WayOut[] {
  const { judgeRecovery, couldBeQuorum, voters } = assessCluster(seen);
  const verdict = judgeRecovery();
  if (!mayAdviseRecovery(verdict) || isWithoutOwnQuorum(seen)) return [];
  if (verdict === 'required') return [{ ...recovery, goal: 'plan a recovery of the quorum' }];
  const lastResort = { ...recovery, goal: 'plan a recovery of the quorum, unless the missing members can start again' };
  const stopped = seen.group.instances
    .filter((one) => isStopped(one) && voters.some(({ id }) => id === one.instanceId))
    .map(({ instanceId }) => instanceId)
    .sort();
  if (stopped.length === 0 || !couldBeQuorum((voter) => isRunning(voter) || stopped.includes(voter.id)))
    return [lastResort];
  return [buildWait(`keep every write, start ${stopped.join(', ')} and check again`), lastResort];
}

/** Returns the recovery if the stored data may lack writes, and no instance is left that could have them; else none. */
export function listWaysFromUncheckedData({ dormant = null, group, silent }: SeenCluster): readonly WayOut[] {
  const unchecked = findUncheckedData(dormant)?.unchecked;
  const isLeft = group.instances.some(
    ({ instanceId, state, isTerminated }) => unchecked?.includes(instanceId) && !isTerminated && state !== 'terminated',
  );
  if (unchecked === undefined || isLeft || silent.length > 0) return [];
  return [{ ...recovery, goal: 'plan a recovery from the stored data and the archive' }];
}

/**
 * Returns the ways for a cluster that is switched off, or starts from its stored data; none for any other.
 * @param afterwards the ways once it runs again
 */
export function listWaysFromSwitchOff(seen: SeenCluster, afterwards: readonly WayOut[] = []): readonly WayOut[] {
  const fromUnchecked = listWaysFromUncheckedData(seen);
  if (fromUnchecked.length > 0) return fromUnchecked;
  const isStored = isDormant(seen.dormant ?? null);
  const later = afterwards.map((way) => ({ ...way, goal: `${way.goal}, once the cluster runs again` }));
  if (!isSwitchedOff(seen))
    return isStored
      ? [buildWait('wait until the cluster has started from its stored data, and check again'), ...later]
      : [];
  const switchOn = {
    ...buildWait('switch the cluster on, raise the desired capacity of its Auto Scaling group and check again'),
    remark: 'The command for that is in docs/runbook.md#cluster-dormant',
  };
  // While an agent answers, the members can still store their data.
  const isDataSafe = isStored || seen.group.instances.some(({ agent }) => agent !== null);
  const toRecovery = isDataSafe ? [] : listWaysToRecovery(seen);
  return [switchOn, ...(toRecovery.length > 0 ? toRecovery : later)];
}

/** Returns the way for a cluster that is not seen to serve, and that a recovery must not touch. */
export function buildWaitForQuorum(seen: SeenCluster): WayOut {
  const verdict = assessCluster(seen).judgeRecovery();
  if (verdict === 'needless')
    return {
      ...buildWait('wait for the voters to elect a leader, and check again'),
      remark: 'Enough of them run. If that takes more than a minute, repair their connections on port 2380',
    };
  const remark =
    seen.regions === undefined
      ? 'Meanwhile, etcdctl endpoint health shows whether clients are served'
      : 'Meanwhile, status with --region and each other region shows whether the members there serve';
  return { ...buildWait('wait until the state of the voters is known, and check again'), remark };
}
