/** Reports of the members' agents, and the problems in them. Pure. */
import type { Wording } from '#model/reports/findings.ts';
import { phaseText } from '#model/reports/phase.ts';
import { findLockOut } from '#model/rules/lockedOut.ts';
import type { Description } from '../../../agent/protocol.ts';

export interface MemberReport {
  readonly instanceId: string;
  /** Null if the agent did not answer. */
  readonly description: Description | null;
  /** Why the agent did not answer. */
  readonly problem: string;
  /** Set if Systems Manager of its region did not answer. */
  readonly isRegionSilent?: true;
}

/** Returns the name of the current leader, or null if no healthy member knows it. */
export function findLeader(reports: readonly MemberReport[]): string | null {
  for (const { description } of reports) {
    const member = description?.member;
    if (description?.health.verdict !== 'healthy' || !member) continue;
    const leader = member.members.find(({ id }) => id === member.leaderId);
    if (leader !== undefined && leader.name !== '') return leader.name;
  }
  return null;
}

/** Returns the names in the member lists. An unstarted member has no name. */
export function listedNames(reports: readonly MemberReport[]): readonly string[] {
  const names = reports.flatMap(({ description }) => description?.member?.members.map(({ name }) => name) ?? []);
  return [...new Set(names)].filter((name) => name !== '').sort();
}

/** Returns the names of the members that no list has as a learner. */
export function listVoters(reports: readonly MemberReport[]): readonly string[] {
  const lists = reports.flatMap(({ description }) => description?.member?.members ?? []);
  const learners = new Set(lists.flatMap(({ name, isLearner }) => (isLearner ? [name] : [])));
  return [...new Set(lists.map(({ name }) => name))].filter((name) => name !== '' && !learners.has(name)).sort();
}

/** Returns the members that are not instances of this cluster, by name or id. */
export function foreignNames(reports: readonly MemberReport[]): readonly string[] {
  const all = reports.flatMap(({ description }) => description?.foreignMembers ?? []);
  return [...new Set(all.map(({ id, name }) => name || id))].sort();
}

/**
 * Returns one problem for each foreign member. Operations need every member to be an instance of the Auto Scaling
 * groups.
 */
export function foreignProblems(reports: readonly MemberReport[]): readonly string[] {
  return foreignNames(reports).map(
    (name) =>
      `the member ${name} is not an instance of this cluster: remove it, or complete the adoption (docs/runbook.md#foreign-member)`,
  );
}

function listUnhealthyReasons({ instanceId, description, problem }: MemberReport): readonly string[] {
  if (description === null) return [`the agent of ${instanceId} does not answer: ${problem}`];
  if (description.phase !== 'running')
    return [`${instanceId} is ${phaseText[description.phase]}: ${description.reason}`];
  return description.health.verdict === 'healthy' ? [] : description.health.reasons;
}

/** Returns why the members are not healthy members of one cluster. */
export function healthProblems(reports: readonly MemberReport[]): readonly Wording[] {
  const unhealthy = reports.flatMap((report) =>
    listUnhealthyReasons(report).map((text) => ({ text, member: report.instanceId })),
  );
  const clusters = new Map(
    reports.flatMap(({ instanceId, description }) =>
      description?.member?.clusterId ? [[description.member.clusterId, instanceId] as const] : [],
    ),
  );
  const lockOut = findLockOut(reports.flatMap(({ description }) => description ?? []));
  // Every member reports an active etcd alarm as its own reason.
  const problems = [
    ...[...Map.groupBy(unhealthy, ({ text }) => text)].flatMap<Wording>(([text, all]) => (all.length > 1 ? text : all)),
    ...(lockOut ? [`${lockOut.text} (docs/runbook.md#${lockOut.heading})`] : []),
  ];
  if (clusters.size <= 1) return problems;
  const said = [...clusters].map(([id, instanceId]) => `${instanceId} is in ${id}`);
  return [...problems, `the members belong to different clusters: ${said.join(', ')}`];
}

/**
 * Returns the members whose data differs, as the leader's agent reports. Stopping or removing another member could lose
 * the last correct data. A resumed operation ignores the difference: the member is replaced once the lock is free.
 * @param resumed whether the operation resumes an earlier one
 */
export function dataProblems(reports: readonly MemberReport[], resumed: boolean): readonly Wording[] {
  if (resumed) return [];
  const differing = new Set(
    reports.flatMap(({ description }) => [...(description?.data?.odd ?? []), ...(description?.data?.split ?? [])]),
  );
  return [...differing].map((member) => ({
    text: `the data of ${member} differs from that of other members: wait until the member is replaced (docs/runbook.md#members-hold-different-data)`,
    member,
  }));
}

/**
 * Returns the problems in the member lists.
 * @param allowed names that may also be listed: of a joining and of a leaving member
 */
export function listProblems(reports: readonly MemberReport[], allowed: readonly string[]): readonly string[] {
  const members = reports.map(({ instanceId }) => instanceId);
  const foreign = foreignNames(reports);
  const problems = reports.flatMap(({ instanceId, description }) => {
    const listed = description?.member?.members.filter(({ id, name }) => !foreign.includes(name || id));
    if (!listed) return [];
    const absent = members.filter((name) => listed.every((one) => one.name !== name));
    const odd = listed.filter(({ name }) => name !== '' && ![...members, ...allowed].includes(name));
    // An unstarted member has no name. If a member may join, it may be this one.
    const unnamed = allowed.length > 0 ? [] : listed.filter(({ name }) => name === '');
    const learners = listed.filter(({ name, isLearner }) => isLearner && !allowed.includes(name));
    return [
      ...absent.map((name) => `the member list of ${instanceId} lacks ${name}, which is in the Auto Scaling group`),
      ...odd.map(
        ({ name }) => `the member list of ${instanceId} contains ${name}, which is not in the Auto Scaling group`,
      ),
      ...unnamed.map(({ id }) => `the member list of ${instanceId} contains the member ${id}, which has not started`),
      ...learners.filter(({ name }) => name !== '').map(({ name }) => `${name} is still a learner`),
    ];
  });
  return [...foreignProblems(reports), ...new Set(problems)];
}
