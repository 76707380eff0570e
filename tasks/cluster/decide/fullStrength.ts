/** Decides whether an operation has lost an instance, and whether the cluster has its full strength again. Pure. */

import type { LockRecord, UpgradeRecord } from '#model/record/record.ts';
import type { FaultName } from '#model/reports/faults.ts';
import type { Finding, Wording } from '#model/reports/findings.ts';
import { mostReplans } from '#model/rules/deadlines.ts';
import { compareVersions } from '#model/versions/versions.ts';
import type { GroupState } from '../../aws/group.ts';
import { isStop } from '../../executions/decide/explainError.ts';
import type { Failure, Loss } from '../../sharedTasks.ts';
import { capacityProblems, instanceProblems, listStayingInAllGroups, stayingIds } from './groupInstances.ts';
import {
  foreignNames,
  healthProblems,
  listedNames,
  listProblems,
  listVoters,
  type MemberReport,
} from './memberReports.ts';

/** Returns those of the instances that have left their groups, or are leaving them. */
export function listDeparted(
  instanceIds: readonly string[],
  groups: readonly Pick<GroupState, 'instances'>[],
): readonly string[] {
  const staying = stayingIds(groups);
  return instanceIds.filter((id) => !staying.includes(id));
}

/** Returns the cluster's own members whose instances have left their groups, or are leaving them. */
export function listDepartedMembers(
  groups: readonly GroupState[],
  reports: readonly MemberReport[],
): readonly string[] {
  return listDeparted(listedNames(reports), groups).filter((name) => !foreignNames(reports).includes(name));
}

export const describeLost = (instanceIds: readonly string[]): string =>
  `${instanceIds.join(', ')} ${instanceIds.length === 1 ? 'was' : 'were'} lost`;

/** Returns what has changed the instances beside the operation; null if nothing has. */
export function whyPlanIsStale(lost: readonly string[], groups: readonly GroupState[]): string | null {
  if (lost.length > 0) return describeLost(lost);
  // A rebalancing launches its instance before it terminates one.
  const crowded = groups.find((group) => stayingIds([group]).length > group.desiredCapacity);
  return crowded === undefined ? null : `Auto Scaling is replacing an instance in ${crowded.region}`;
}

/**
 * Returns how many members are missing, for a loss from before the operation has listed its instances. Null if none is,
 * or if no member has returned the list.
 */
export function whyMembersAreMissing(
  groups: readonly GroupState[],
  reports: readonly MemberReport[],
  wanted: number,
): string | null {
  const listed = listVoters(reports);
  const voters = stayingIds(groups).filter((id) => listed.includes(id)).length;
  return listed.length > 0 && voters < wanted ? `the cluster has ${voters} of ${wanted} members` : null;
}

/** What a step reports if its instance, or another one, disappears. A refusal, a stop or a time limit is not among them. */
const symptoms: readonly string[] = [
  'InstanceLost',
  'InstanceNotReachable',
  'CommandFailed',
  'MemberNotHealthy',
  'UnsafeToStop',
  'NoNewMember',
  'MemberNotGone',
  'ClusterVersionNotReached',
  'RaftSnapshotNotTaken',
  'BackupFailed',
  'States.Timeout',
  'States.HeartbeatTimeout',
] satisfies (FaultName | `States.${string}`)[];

export const isSymptomOfLoss = (failure: Failure): boolean => symptoms.includes(failure.error) && !isStop(failure);

/** Returns whether the operation continues after this failure, if it has lost an instance. */
export function mayContinueAfter(failure: Failure, lock: LockRecord): boolean {
  return mayPlanAgain(lock) && isSymptomOfLoss(failure);
}

/** A new plan would forget an alarm that has ended since. */
export function mayPlanAgain({ allowsRepairs, replans = 0, alarmHalt }: LockRecord): boolean {
  return allowsRepairs === true && replans < mostReplans && alarmHalt === undefined;
}

/**
 * Returns the members whose agents do not answer. An instance that has never joined is none: its image may be broken.
 * @param expected stands for the member list if no member has returned it
 */
export function listSilent(reports: readonly MemberReport[], expected: readonly string[]): readonly string[] {
  const listed = listedNames(reports);
  const answering = reports.filter(({ description }) => description !== null).map(({ instanceId }) => instanceId);
  const excused = [...answering, ...foreignNames(reports)];
  return (listed.length > 0 ? listed : expected).filter((name) => !excused.includes(name));
}

export const describeSilent = (instanceIds: readonly string[]): string =>
  `${instanceIds.join(', ')} ${instanceIds.length === 1 ? 'does' : 'do'} not answer`;

/** The longest is a third of the lock's lease. */
const checkIntervalSeconds = { shortest: 10, longest: 300 } as const;

/**
 * Returns the seconds until the next check for full strength: one for each minute that the operation has waited. A check
 * adds 9 events to a history of at most 25,000 (Step Functions guide: Service quotas), so a day takes about 4,500.
 */
export function chooseCheckSeconds(
  { beganAt, pausesUntil }: Pick<Loss, 'beganAt' | 'pausesUntil'>,
  nowMs: number,
): number {
  const { shortest, longest } = checkIntervalSeconds;
  const waitedMinutes = (nowMs - Date.parse(beganAt)) / 60_000;
  const pauseLeftSeconds = (Date.parse(pausesUntil) - nowMs) / 1_000;
  const seconds = Math.min(Math.max(shortest, waitedMinutes), longest);
  return Math.ceil(pauseLeftSeconds > 0 ? Math.min(seconds, pauseLeftSeconds) : seconds);
}

/** Returns on which member the new release of a hop crashes; null if on none. A way back repairs such a member. */
export function whyReleaseHasFailed(reports: readonly MemberReport[], hop: UpgradeRecord['current']): Finding | null {
  if (hop === undefined || hop.back || compareVersions(hop.to, hop.from) <= 0) return null;
  const failed = reports.find(
    ({ description }) => description?.phase === 'crashLooping' && description.etcd.version === hop.to,
  );
  const member = failed?.instanceId;
  return member === undefined ? null : { text: `etcd ${hop.to} exits repeatedly on ${member}`, member };
}

/**
 * Returns what is missing until every instance is a healthy voter, and every member has an instance.
 * @param groups those whose instances may join
 * @param reports one for each of their instances that is not terminating
 * @param repairsOne whether the operation can continue with one voter whose etcd is not healthy, as a rollback must
 */
export function strengthProblems(
  groups: readonly GroupState[],
  reports: readonly MemberReport[],
  repairsOne: boolean,
): readonly Wording[] {
  const [sick, ...others] = reports.filter((report) => healthProblems([report]).length > 0);
  const phase = sick?.description?.phase;
  const isRepairable = repairsOne && others.length === 0 && (phase === 'running' || phase === 'crashLooping');
  return [
    ...capacityProblems(groups),
    ...instanceProblems(listStayingInAllGroups(groups)),
    ...(isRepairable ? [] : healthProblems(reports)),
    ...listProblems(reports, []),
  ];
}
