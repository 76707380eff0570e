/** Judges the cluster between two steps of an operation. Pure. */
import type { Wording } from '#model/reports/findings.ts';
import type { GroupState } from '../../aws/group.ts';
import type { HealthyMember } from '../../sharedTasks.ts';
import { describeWithoutInstance, stayingIds } from './groupInstances.ts';
import { findLeader, healthProblems, listVoters, type MemberReport } from './memberReports.ts';

export interface ClusterHealth {
  readonly members: readonly HealthyMember[];
  /** Empty if the cluster is healthy. */
  readonly problems: readonly Wording[];
}

/**
 * Judges the voters. Instances that are joining are left to the next step, which waits for them.
 * @param reports one for each instance that is not terminating
 * @param changesMembers whether the operation also waits for members that are leaving
 */
export function judgeClusterHealth(
  groups: readonly GroupState[],
  reports: readonly MemberReport[],
  changesMembers: boolean,
): ClusterHealth {
  const voters = listVoters(reports);
  if (voters.length === 0)
    return { members: [], problems: ['no member returned the member list', ...healthProblems(reports)] };
  const instanceIds = changesMembers
    ? groups.flatMap(({ instances }) => instances.map(({ instanceId }) => instanceId))
    : stayingIds(groups);
  const lost = voters.filter((name) => !instanceIds.includes(name));
  const ofVoters = reports.filter(({ instanceId }) => voters.includes(instanceId));
  const leader = findLeader(ofVoters);
  return {
    members: ofVoters.map(({ instanceId, description }) => ({
      member: instanceId,
      version: description?.etcd.version ?? '',
      leads: instanceId === leader,
    })),
    problems: [...lost.map(describeWithoutInstance), ...healthProblems(ofVoters)],
  };
}
