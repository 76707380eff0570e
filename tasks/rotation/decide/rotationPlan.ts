/** Plans a rotation, which is the output of a dry run. Pure. */

import { isOfHolder } from '#model/record/lockHolder.ts';
import type { RotationRecord } from '#model/record/rotationRecord.ts';
import type { GroupState } from '../../aws/group.ts';
import { clampCapacity } from '../../cluster/decide/groupInstances.ts';
import { findLeader } from '../../cluster/decide/memberReports.ts';
import { type DrainFacts, warnOfExposedRegions } from '../../cluster/decide/regionExposure.ts';
import type { CheckedRotation, RotationPlan } from '../tasks.ts';
import { balancingStep, listRegionsToBalance } from './balancing.ts';
import {
  findNextGroup,
  findRotatedGroup,
  listRemainingGroups,
  listSettledInAllGroups,
  withGroup,
} from './rotatedGroups.ts';
import type { PreflightFacts } from './rotationPreflight.ts';
import {
  buildBegunRotation,
  findUnrestoredRotation,
  interfering,
  listRemainingInstances,
  type RotationBeginning,
  resumesRotation,
} from './rotationRecord.ts';
import { sortForRotation } from './rotationStep.ts';
import { findSickInstance } from './sickInstance.ts';

type Facts = Pick<PreflightFacts, 'lock' | 'holderEnded' | 'groups' | 'rotation' | 'reports'>;

function resumesEarlier({ lock, holderEnded, groups, rotation }: Facts, request: CheckedRotation): boolean {
  const held = lock !== null && rotation !== null && isOfHolder(rotation, lock) ? rotation : lock;
  // An instance that was lost is never recorded as replaced. If it kept its rotation unfinished, each later request for all
  // instances with that reason would resume it, and succeed without replacing any.
  const previous =
    rotation !== null && request.instances === 'all'
      ? { ...rotation, instances: groups.flatMap((group) => listRemainingInstances(rotation, group)) }
      : rotation;
  return resumesRotation(previous, request, holderEnded ? (held?.token ?? null) : null);
}

/** Returns a refusal if the request contains instances that neither the groups nor the resumed rotation have. */
export function describeUnknownInstances(facts: Facts, request: CheckedRotation): string | null {
  const { groups, rotation } = facts;
  if (request.instances === 'all') return null;
  const there = listSettledInAllGroups(rotation, groups);
  const earlier = resumesEarlier(facts, request) ? (rotation?.instances ?? []) : [];
  const unknown = request.instances.filter((id) => !there.includes(id) && !earlier.includes(id));
  if (unknown.length === 0) return null;
  return `instances contains ${unknown.join(', ')}, which is not in the Auto Scaling group ${groups[0]?.name}; allowed: ${there.join(', ')}`;
}

/**
 * Returns the first record of a rotation. It starts with a group that has not been restored, or with the first that has
 * instances to replace.
 */
export function buildFirstRecord(
  rotation: RotationRecord | null,
  groups: readonly GroupState[],
  begin: RotationBeginning,
): RotationRecord {
  const settled = listSettledInAllGroups(rotation, groups);
  const owed = findUnrestoredRotation(rotation);
  const begun = buildBegunRotation(rotation, { group: findRotatedGroup(owed, groups), settled }, begin);
  const mayBalanceIn = begun.mayBalanceIn ?? listRegionsToBalance(begun.instances, groups, settled);
  const record = { ...begun, ...(mayBalanceIn.length > 0 && { mayBalanceIn }) };
  const first = findNextGroup(record, groups);
  return owed !== null || first === null ? record : withGroup(record, first);
}

export function buildRotationPlan(facts: Facts & DrainFacts, request: CheckedRotation): RotationPlan {
  const { groups, rotation, reports } = facts;
  const resumes = resumesEarlier(facts, request);
  const begin = { cluster: '', execution: '', token: 0, now: '', request, resumes };
  const record = buildFirstRecord(rotation, groups, begin);
  const leader = findLeader(reports);
  const sick = findSickInstance(request, reports);
  const rotated = sortGroups(record, groups);
  const each = rotated.map((group) => ({ group, order: sortForRotation(record, group, leader) }));
  const regions = groups.map((group) => ({
    region: group.region,
    voters: getWantedCapacity(group, record),
    // An unhealthy member leaves before its successor joins.
    isReplaced: listRemainingInstances(record, group).some((instanceId) => instanceId !== sick),
  }));
  const warnings = warnOfExposedRegions(regions, facts);
  return {
    order: each.flatMap(({ group, order }) => order.map((instanceId) => describeInstance(instanceId, group, leader))),
    extraReplacements: rotated.filter(({ region }) => record.mayBalanceIn?.includes(region)).length,
    alreadyReplaced: record.replaced.map(({ old }) => old),
    resumedFrom: resumes ? record.beganAt : null,
    steps: [
      'take the lock of the cluster',
      ...each.flatMap(({ group, order }) => describeSteps(group, order, { leader, sick }, record)),
      'release the lock',
    ],
    ...(warnings.length > 0 && { warnings }),
  };
}

/** A halted rotation can have left the desired capacity raised. */
function getWantedCapacity(group: GroupState, record: RotationRecord): number {
  return clampCapacity(group, group.region === record.region ? record.desiredCapacity : group.desiredCapacity);
}

/** Returns the groups in the order of their rotation. */
function sortGroups(record: RotationRecord, groups: readonly GroupState[]): readonly GroupState[] {
  const at = findRotatedGroup(record, groups);
  return [at, ...listRemainingGroups(record, groups).filter((group) => group !== at)];
}

function describeInstance(
  instanceId: string,
  { instances }: GroupState,
  leader: string | null,
): RotationPlan['order'][number] {
  const zone = instances.find((one) => one.instanceId === instanceId)?.zone ?? '';
  return { instanceId, zone, leads: instanceId === leader };
}

function describeSteps(
  group: GroupState,
  order: readonly string[],
  { leader, sick }: Record<'leader' | 'sick', string | null>,
  record: RotationRecord,
): readonly string[] {
  const wanted = getWantedCapacity(group, record);
  const place = `${group.name} in ${group.region}`;
  return [
    `suspend ${interfering.join(', ')} of the Auto Scaling group ${place}`,
    ...order.map((id) =>
      id === sick
        ? `${id} (not healthy): terminate it first, wait until its member has left and its replacement instance is healthy`
        : `${id}${id === leader ? ' (currently the leader)' : ''}: raise the desired capacity from ${wanted} to ${wanted + 1}, wait until the new member is healthy, terminate ${id}, wait until its member has left`,
    ),
    ...(record.mayBalanceIn?.includes(group.region) ? [balancingStep] : []),
    `resume the suspended processes of ${place} and restore the desired capacity ${wanted}`,
  ];
}
