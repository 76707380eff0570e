/** Checks whether instances can be replaced now, and finds all reasons against it. Pure. */

import type { LockRecord } from '#model/record/record.ts';
import type { RotationRecord } from '#model/record/rotationRecord.ts';
import type { Wording } from '#model/reports/findings.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import type { GroupState } from '../../aws/group.ts';
import { describeUncreated, type Problems } from '../../cluster/decide/clusterProblems.ts';
import { clampCapacity, instanceProblems, stayingInstances } from '../../cluster/decide/groupInstances.ts';
import { dataProblems, healthProblems, listProblems, type MemberReport } from '../../cluster/decide/memberReports.ts';
import { lockProblems } from '../../lock/decide/lockRules.ts';
import { findRotatedGroup } from './rotatedGroups.ts';
import { findSurplusInstance, listSettledInstances } from './rotationRecord.ts';
import { findSickInstance, type NamedInstances, withoutInstance } from './sickInstance.ts';

export interface PreflightFacts {
  readonly cluster: string;
  /** Whether the bootstrap record marks the cluster as created. */
  readonly created: boolean;
  readonly lock: LockRecord | null;
  /** Whether the holder is an ended execution of the same state machine, whose work is resumed. */
  readonly holderEnded: boolean;
  /** Groups of all regions, the home region first. */
  readonly groups: readonly GroupState[];
  readonly rotation: RotationRecord | null;
  /** One report for each instance that is not terminating and not new. */
  readonly reports: readonly MemberReport[];
}

export function preflightProblems(facts: PreflightFacts, request: NamedInstances = { instances: 'all' }): Problems {
  const { created, holderEnded, reports } = facts;
  const lasting = [
    ...(created ? [] : [describeUncreated(facts.cluster)]),
    ...lockProblems(facts),
    ...facts.groups.flatMap((group) => groupProblems(group, findRotationOfGroup(group, facts))),
    ...singleMemberProblems(reports),
    ...dataProblems(reports, holderEnded),
  ];
  return { lasting, passing: memberProblems(facts, findSickInstance(request, reports)) };
}

/** Returns the rotation if this is its current group. */
function findRotationOfGroup(group: GroupState, { groups, rotation }: PreflightFacts): RotationRecord | null {
  return findRotatedGroup(rotation, groups) === group ? rotation : null;
}

function groupProblems(group: GroupState, rotation: RotationRecord | null): Wording[] {
  const { name, maxSize, minSize, desiredCapacity } = group;
  const owed = rotation !== null && rotation.restoredAt === undefined ? rotation : null;
  const wanted = owed === null ? desiredCapacity : clampCapacity(group, owed.desiredCapacity);
  const settled = listSettledInstances(rotation, group);
  return [
    ...processProblems(group),
    ...(wanted < maxSize
      ? []
      : [`the max size ${maxSize} of the Auto Scaling group is too small for an additional instance`]),
    ...(desiredCapacity <= wanted + 1 && wanted >= minSize
      ? []
      : [`the desired capacity of ${name} is ${desiredCapacity}, but the recorded value is ${wanted}`]),
    ...(settled.length === wanted
      ? []
      : [`${name} has ${settled.length} instances, but its desired capacity is ${wanted}`]),
    ...instanceProblems(stayingInstances(group).filter(({ instanceId }) => settled.includes(instanceId))),
  ];
}

export function processProblems({ suspendedProcesses }: GroupState): readonly string[] {
  return ['Launch', 'Terminate']
    .filter((process) => suspendedProcesses.includes(process))
    .map(
      (process) =>
        `the process ${process} of the Auto Scaling group is suspended: resume it, because instances cannot be replaced without it`,
    );
}

/** Before 3.4, a new member is a voter immediately. Two voters, one of which may not start, have no quorum. */
function singleMemberProblems(reports: readonly MemberReport[]): string[] {
  const [only, ...others] = reports;
  const version = only?.description?.etcd.version ?? null;
  if (only === undefined || others.length > 0 || version === null || getMinorFacts(version).learners) return [];
  return [`${only.instanceId} is the only member, and etcd ${version} cannot add another without risking its quorum`];
}

function memberProblems({ groups, rotation, reports }: PreflightFacts, sick: string | null): readonly Wording[] {
  const owed = rotation !== null && rotation.restoredAt === undefined;
  const surplus = findSurplusInstance(rotation, findRotatedGroup(rotation, groups));
  // The member of a terminating instance is listed until it has left. A resumed rotation waits for that.
  const leaving = owed && rotation.current !== undefined ? [rotation.current.old] : [];
  const allowed = [...leaving, surplus, sick].filter((name) => name !== null);
  const checked = withoutInstance(reports, sick);
  return [...healthProblems(checked), ...listProblems(checked, allowed)];
}
