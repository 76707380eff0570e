/** Decides whether a hop can be rolled back, and how. The plan and the advice after a halt both ask here. Pure. */

import { assess } from '#model/rules/assessment.ts';
import { whyNoWayBack } from '#model/versions/hops.ts';
import { isOlderMinor } from '#model/versions/versions.ts';
import { healthProblems, listedNames, type MemberReport } from '../../cluster/decide/memberReports.ts';
import type { Hop } from '../tasks.ts';

export type Releases = Pick<Hop, 'from' | 'to'>;

/** Returns null for a member that has not reported its release. */
export const getRelease = ({ description }: MemberReport): string | null => description?.etcd.version ?? null;

export const crashesOn = (release: string | undefined, report: MemberReport): boolean =>
  report.description?.phase === 'crashLooping' && getRelease(report) === release;

/** Leaves out the instances that are known not to have joined. */
export function selectMembers(reports: readonly MemberReport[]): readonly MemberReport[] {
  const listed = listedNames(reports);
  return reports.filter(({ instanceId }) => listed.length === 0 || listed.includes(instanceId));
}

/**
 * Returns why it is too late to roll the hop back; null if nothing is known against it.
 * @param reports one for each instance that is not terminating
 */
export function whyNoRollback({ from, to }: Releases, reports: readonly MemberReport[]): string | null {
  if (!isOlderMinor(from, to)) return null;
  const raised = reports
    .flatMap(({ description }) => description?.member?.clusterVersion ?? [])
    .find((version) => isOlderMinor(from, version));
  if (raised !== undefined) return `the cluster version is already ${raised}, with which etcd ${from} cannot start`;
  const members = selectMembers(reports);
  if (members.length === 0 || !members.every((member) => isOlderMinor(from, getRelease(member)))) return null;
  // A member that is down holds the cluster version back (etcdserver: decideClusterVersion), until it is removed.
  if (healthProblems(members).length > 0 && whyNoWayBack(to, from) === null) return null;
  return `no member runs etcd ${from} any longer, so etcd raises the cluster version`;
}

/**
 * Returns the instances whose data the old release may be unable to read. A rollback replaces them. Only a first plan
 * has members of an unknown release: `chooseHop` plans again once all have answered.
 */
export function listInstancesToReplace({ from, to }: Releases, reports: readonly MemberReport[]): readonly string[] {
  return selectMembers(reports)
    .filter((report) => whyNoWayBack(getRelease(report) ?? to, from) !== null)
    .map(({ instanceId }) => instanceId);
}

/**
 * Returns the members on which the new release crashes. Every way back starts them with the old release first, and all at
 * once: a usual step needs the other members to be healthy, and a restarted member answers only with a quorum.
 * @param size the number of instances that the cluster should have
 */
export function listMembersToRevive(hop: Releases, reports: readonly MemberReport[], size = 0): readonly string[] {
  const { from, to } = hop;
  if (from === to || whyNoWayBack(to, from) !== null || whyNoRollback(hop, reports) !== null) return [];
  const crashing = reports.filter((report) => crashesOn(to, report));
  const running = reports.filter(({ description }) => description?.phase === 'running');
  // A member of the new minor that has no quorum can have missed a change of the cluster version.
  const isVersionKnown =
    !isOlderMinor(from, to) ||
    running.some((report) => getRelease(report) === from || report.description?.answersReads);
  const alive = [...crashing, ...running];
  const canHaveQuorum = couldBeQuorum(alive, Math.max(size, reports.length)) && !alive.some(reportsPermanentLoss);
  return isVersionKnown && canHaveQuorum ? crashing.map(({ instanceId }) => instanceId) : [];
}

/**
 * Crashing members return no member list, so the instances stand for the voters. An even number of them has the surplus
 * instance of a replacement, which may not vote.
 */
function couldBeQuorum(alive: readonly MemberReport[], instances: number): boolean {
  const members = alive.map(({ instanceId }) => ({ id: instanceId, state: 'down' as const }));
  const length = instances % 2 === 0 ? instances - 1 : instances;
  const voters = Array.from({ length }, (_, at) => members[at] ?? { id: `other member ${at}` });
  return assess({ members, lists: [voters] }).couldBeQuorum(({ state }) => state === 'down');
}

/** While etcd returns no member list, its agent judges by an earlier one, which can have a replaced instance. */
function reportsPermanentLoss({ description }: MemberReport): boolean {
  if (!description?.member) return false;
  return description.problems.some(({ heading }) => heading === 'quorum-permanently-lost');
}

export function warnOfUnknownReleases([hop]: readonly Hop[], reports: readonly MemberReport[]): readonly string[] {
  return reports
    .filter((report) => getRelease(report) === null && hop?.replaces?.includes(report.instanceId))
    .map(
      ({ instanceId }) => `${instanceId} has not reported its release, and is replaced only if it runs ${hop?.from}`,
    );
}
