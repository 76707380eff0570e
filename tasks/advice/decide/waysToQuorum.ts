/** The ways back to a quorum while all regions answer. Halts and `status` take them from here. Pure. */

import { blocksJoining } from '#model/record/adoption.ts';
import { findUncheckedData, isDormant } from '#model/record/dormant.ts';
import { ownProgram, type WayOut } from '#model/reports/wayOut.ts';
import { isRunning, mayAdviseRecovery } from '#model/rules/assessment.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import {
  assessCluster,
  isStopped,
  isSwitchedOff,
  type SeenCluster,
  type SeenInstance,
} from '../../cluster/decide/clusterPicture.ts';
import { buildCapacityCommand } from '../../cluster/decide/groupInstances.ts';
import { buildRegionCheck, buildWait } from './wayOut.ts';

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
  const stopped = seen.group.instances.filter(
    (one) => isStopped(one) && voters.some(({ id }) => id === one.instanceId),
  );
  const canStart = couldBeQuorum((voter) => isRunning(voter) || stopped.some((one) => one.instanceId === voter.id));
  return [...(canStart ? listStarts(stopped) : []), lastResort];
}

/** Returns a way for each region. */
function listStarts(stopped: readonly SeenInstance[]): readonly WayOut[] {
  return [...Map.groupBy(stopped, ({ zone }) => regionOfZone(zone))].map(([region, instances]) => {
    const ids = instances.map(({ instanceId }) => instanceId).sort();
    const command = [
      'aws',
      'ec2',
      'start-instances',
      '--instance-ids',
      ...ids,
      ...(region ? ['--region', region] : []),
    ];
    return buildWait(`keep every write by starting ${ids.join(', ')}`, command);
  });
}

/** Returns the recovery if the stored data may lack writes, and no instance is left that could have them; else none. */
export function listWaysFromUncheckedData({ dormant = null, group, silent }: SeenCluster): readonly WayOut[] {
  const unchecked = findUncheckedData(dormant)?.unchecked;
  const isLeft = group.instances.some(
    ({ instanceId, state, isTerminated }) => unchecked?.includes(instanceId) && !isTerminated && state !== 'terminated',
  );
  if (unchecked === undefined || isLeft || silent.length > 0) return [];
  return [{ ...recovery, goal: 'plan a recovery from the final backup and the archive' }];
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
      ? [buildWait('wait until the cluster has started from its final backup, and check again'), ...later]
      : [];
  // While an agent answers, the members can still store their data.
  const isDataSafe = isStored || seen.group.instances.some(({ agent }) => agent !== null);
  const toRecovery = isDataSafe ? [] : listWaysToRecovery(seen);
  return [...listScaleUps(seen), ...(toRecovery.length > 0 ? toRecovery : later)];
}

/** Returns a way for each region. Only the group of a single region has all members as its min size. */
function listScaleUps({ group: { name = 'GROUP' }, regions, intended }: SeenCluster): readonly WayOut[] {
  // After a region was given up, the settings no longer have the size of the others.
  const isSingle = regions === undefined && (intended?.length ?? 1) === 1;
  const known = (typeof regions === 'object' ? regions : isSingle ? intended : undefined)?.filter(
    ({ members }) => members > 0,
  );
  return (known?.length ? known : [{ region: 'REGION', members: 'MEMBERS' }]).map(({ region, members }) => {
    const command = buildCapacityCommand(name, region, members);
    if (!isSingle) return buildWait(`scale up the cluster in ${region}`, command);
    return buildWait('scale up the cluster', [...command, '--min-size', String(members)]);
  });
}

/** Returns the way for a cluster that is not seen to serve, and that a recovery must not touch. */
export function buildWaitForQuorum(seen: SeenCluster): WayOut {
  const verdict = assessCluster(seen).judgeRecovery();
  if (verdict === 'needless')
    return {
      ...buildWait('wait for the voters to elect a leader, and check again'),
      remark: 'Enough of them run. If that takes more than a minute, repair their connections on port 2380',
    };
  return buildWait('wait until the state of the voters is known, and check again');
}

/** Returns the commands that show whether clients are served, while the agents do not show it. */
export function listServiceChecks(seen: SeenCluster): readonly WayOut[] {
  const { regions } = seen;
  if (assessCluster(seen).judgeRecovery() === 'needless') return [];
  if (regions === undefined)
    return [buildWait('see meanwhile whether clients are served', [ownProgram, 'etcdctl', 'endpoint', 'health'])];
  return regions === 'unknown'
    ? [buildRegionCheck('REGION')]
    : regions.slice(1).map(({ region }) => buildRegionCheck(region));
}
