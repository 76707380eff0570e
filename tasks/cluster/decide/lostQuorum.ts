/** Decides whether an operation has lost the quorum. No successor can join then, so it must not wait for one. Pure. */

import { isRunning } from '#model/rules/assessment.ts';
import { forgetsLeader } from '#model/versions/lostLeader.ts';
import { assessCluster, lacksLeader, toSeenCluster } from './clusterPicture.ts';
import { listedNames, type MemberReport } from './memberReports.ts';

/**
 * Returns whether too few voters are left. Those that their group terminates in order serve until they have successors.
 * @param lost as AWS reports them
 * @param expected stands for the voters if no member has returned their list
 */
export function isMajorityLost(
  reports: readonly MemberReport[],
  lost: readonly string[],
  expected: readonly string[],
): boolean {
  const listed = listedNames(reports);
  const instances = (listed.length > 0 ? listed : expected).map((instanceId) => {
    const description = reports.find((one) => one.instanceId === instanceId)?.description ?? null;
    const isTerminated = lost.includes(instanceId) && !description?.member;
    return { instanceId, zone: '', agent: isTerminated ? null : description, isTerminated };
  });
  const seen = { group: { desired: 0, instances }, silent: [], lock: { instances: expected } };
  return assessCluster(seen).judgeRecovery() === 'required';
}

/**
 * Returns the members that have no leader, unless one serves or the quorum only starts slowly. An agent that does not
 * answer shows nothing about its member.
 */
export function listLeaderless(reports: readonly MemberReport[]): readonly string[] {
  const { serves, couldBeQuorum } = assessCluster(toSeenCluster(reports));
  const isMinority = !couldBeQuorum(isRunning);
  const isLoading = reports.some(({ description }) => description?.diagnosis?.condition === 'catchingUp');
  if (serves === 'yes' || (isLoading && !isMinority)) return [];
  return reports
    .filter(({ description }) => {
      if (description === null) return false;
      // Before etcd 3.4, a member still names the leader that it has lost.
      const namesLostLeader = isMinority && description.member !== null && !forgetsLeader(description.etcd.version);
      return lacksLeader(description) || namesLostLeader;
    })
    .map(({ instanceId }) => instanceId);
}

/** Returns whether agents are silent, and the other members have no leader. A wait for health would only delay a recovery. */
export function seemsQuorumLost(reports: readonly MemberReport[]): boolean {
  return reports.some(({ description }) => description === null) && listLeaderless(reports).length > 0;
}
