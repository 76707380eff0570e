/** Decides whether an operation has lost the quorum. No successor can join then, so it must not wait for one. Pure. */

import { quorum } from '#model/rules/membership.ts';
import { forgetsLeader } from '#model/versions/lostLeader.ts';
import { listVoters, type MemberReport } from './memberReports.ts';

const isServing = (reports: readonly MemberReport[]): boolean =>
  reports.some(({ description }) => description?.answersReads);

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
  const listed = listVoters(reports);
  const voters = listed.length > 0 ? listed : expected;
  const running = listRunning(reports);
  const left = voters.filter((name) => !lost.includes(name) || running.includes(name));
  return voters.length > 0 && left.length < quorum(voters.length) && !isServing(reports);
}

const listRunning = (reports: readonly MemberReport[]): readonly string[] =>
  reports.filter(({ description }) => description?.member).map(({ instanceId }) => instanceId);

/** Returns the members that report that they have no leader, unless one serves. A missing answer is no such report. */
export function listLeaderless(reports: readonly MemberReport[]): readonly string[] {
  if (isServing(reports)) return [];
  const running = listRunning(reports);
  const voters = listVoters(reports);
  const isMinority = voters.filter((name) => running.includes(name)).length < quorum(voters.length);
  return reports
    .filter(({ description }) => {
      if (description === null) return false;
      // Before etcd 3.4, a member still names the leader that it has lost.
      const namesLostLeader = isMinority && description.member !== null && !forgetsLeader(description.etcd.version);
      return description.seesNoLeader || namesLostLeader;
    })
    .map(({ instanceId }) => instanceId);
}

const advice = 'Run status: it says whether the members can return, or the cluster needs RecoverCluster';

export const describeLostQuorum = (why: string): string => `the cluster has no quorum: ${why}. ${advice}`;

export const namesLostQuorum = (cause: string): boolean => cause.includes(advice);
