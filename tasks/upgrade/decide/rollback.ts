/** Decides whether a hop can be rolled back, and how. The plan and the advice after a halt both ask here. Pure. */

import { whyNoWayBack } from '#model/versions/hops.ts';
import { isOlderMinor } from '#model/versions/versions.ts';
import { healthProblems, listedNames, type MemberReport } from '../../shared/decide/memberReports.ts';
import type { Hop } from '../tasks.ts';

export type Releases = Pick<Hop, 'from' | 'to'>;

/** Returns null for a member that has not reported its release. */
export const getRelease = ({ description }: MemberReport): string | null => description?.etcd.version ?? null;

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
 * Returns the members on which the new release crashes, if there are several and all other members run. A rollback starts
 * them with the old release at once, which also ends a loss of the quorum. A single one takes the usual step.
 */
export function listMembersToRevive(hop: Releases, reports: readonly MemberReport[]): readonly string[] {
  const { from, to } = hop;
  if (from === to || whyNoWayBack(to, from) !== null || whyNoRollback(hop, reports) !== null) return [];
  const canRevive = ({ description }: MemberReport) =>
    description?.phase === 'crashLooping' && description.etcd.version === to && description.knowsRevival;
  const others = reports.filter((report) => !canRevive(report));
  const isComplete =
    others.every(({ description }) => description?.phase === 'running') &&
    listedNames(reports).every((name) => reports.some(({ instanceId }) => instanceId === name));
  // A member of the new minor that has no quorum can have missed a change of the cluster version.
  const isVersionKnown =
    !isOlderMinor(from, to) || others.some((report) => getRelease(report) === from || report.description?.answersReads);
  const crashing = reports.filter(canRevive).map(({ instanceId }) => instanceId);
  return crashing.length > 1 && isComplete && isVersionKnown ? crashing : [];
}

export function warnOfUnknownReleases([hop]: readonly Hop[], reports: readonly MemberReport[]): readonly string[] {
  return reports
    .filter((report) => getRelease(report) === null && hop?.replaces?.includes(report.instanceId))
    .map(
      ({ instanceId }) => `${instanceId} has not reported its release, and is replaced only if it runs ${hop?.from}`,
    );
}
