/**
 * Chooses the next move of MultiregionMigration from the current state, so that a new execution can continue after a
 * crash. Pure.
 */

import type { OperationStep, RegionChangeRecord } from '#model/record/record.ts';
import type { Wording } from '#model/reports/findings.ts';
import type { GroupState } from '../../aws/group.ts';
import { stayingIds, stayingInstances } from '../../cluster/decide/groupInstances.ts';
import {
  findLeader,
  foreignProblems,
  healthProblems,
  listedNames,
  listVoters,
  type MemberReport,
} from '../../cluster/decide/memberReports.ts';
import { listStaleNameProblems } from '../../cluster/decide/staleNames.ts';
import type { NextMove, RegionMembers } from '../tasks.ts';
import { chooseNextMove, countMembersAt, listMoves } from './regionLayout.ts';

export interface MoveFacts {
  readonly record: RegionChangeRecord;
  /** Groups of all regions, the home region first. */
  readonly groups: readonly GroupState[];
  /** One report for each instance that is not terminating, including instances that have not joined. */
  readonly reports: readonly MemberReport[];
}

export type MoveChoice =
  /** `problems` of the leaving member may be transient, and another member would then be removed. */
  | { readonly verdict: 'chosen'; readonly move: NextMove; readonly problems: readonly Wording[] }
  /** No member may be added or removed. */
  | { readonly verdict: 'halted'; readonly problems: readonly Wording[] };

export function chooseMove(facts: MoveFacts): MoveChoice {
  const listed = listedNames(facts.reports);
  if (listed.length === 0) return { verdict: 'halted', problems: ['no member returned the member list'] };
  const foreign = foreignProblems(facts.reports);
  if (foreign.length > 0) return { verdict: 'halted', problems: foreign };
  const voters = listVoters(facts.reports);
  const move = findNextMove(facts, listed, voters);
  const { reports } = facts;
  // The new member may be unhealthy, and so may the leaving one: the quorum is safe as long as all others are healthy.
  const problems = healthProblems(
    reports.filter((one) => voters.includes(one.instanceId) && !(one.instanceId === move.old && answers(one))),
  );
  if (problems.length > 0) return { verdict: 'halted', problems };
  const leaving = reports.filter(({ instanceId }) => instanceId === move.old && voters.includes(instanceId));
  const ofLeaving = move.step === 'remove' ? healthProblems(leaving) : [];
  // Other moves take no working endpoint away from the clients.
  const removesServingMember = move.step === 'remove' && leaving.length > 0 && ofLeaving.length === 0;
  const ofNames = removesServingMember || move.step === 'done' ? listStaleNameProblems(reports) : [];
  if (ofNames.length > 0) return { verdict: 'halted', problems: ofNames };
  return { verdict: 'chosen', move, problems: ofLeaving };
}

type GroupFacts = Omit<MoveFacts, 'reports'>;

/** Returns the position of a move among the additions or the removals of the change, from 1. A rollback has only 1. */
export function numberMove(facts: GroupFacts, { step, known }: NextMove): number {
  const countMoves = (from: RegionMembers): number =>
    listMoves(from, facts.record.to).filter(({ what }) => (what === 'add') === (step === 'add')).length;
  return Math.max(0, countMoves(facts.record.from) - countMoves(countVoters(facts, known))) + 1;
}

/**
 * Returns what the lock notes of a move; null if all are done.
 * @param start the members before the first move
 */
export function buildStep(facts: GroupFacts, move: NextMove, start: RegionMembers): OperationStep | null {
  if (move.step === 'done') return null;
  const { record, groups } = facts;
  // The removal of an instance that has not joined is in no list of moves.
  const left = Math.max(1, listMoves(countVoters(facts, move.known), record.to).length);
  const all = Math.max(left, listMoves(start, record.to).length);
  const position = `move ${all - left + 1} of ${all}`;
  if (move.step === 'add')
    return { position, instanceId: findJoining(groups, move), region: move.region, change: 'joins' };
  return { position, instanceId: move.old, region: findMemberRegion(facts, move.old), change: 'leaves' };
}

/** Returns the id of the region's instance that is not among the known members; empty if there is none yet. */
export function findJoining(
  groups: readonly GroupState[],
  { region, known }: Pick<NextMove, 'region' | 'known'>,
): string {
  return stayingIds(groups.filter((group) => group.region === region)).find((id) => !known.includes(id)) ?? '';
}

/** Returns the region of an instance; empty if it is in no group. */
export function findRegion(groups: readonly GroupState[], id: string): string {
  return groups.find(({ instances }) => instances.some(({ instanceId }) => instanceId === id))?.region ?? '';
}

/** The group of a region that is given up is not read. */
function findMemberRegion({ record, groups }: GroupFacts, name: string): string {
  return findRegion(groups, name) || (record.givesUp ? record.second : '');
}

function countVoters(facts: GroupFacts, voters: readonly string[]): RegionMembers {
  const { record } = facts;
  const countIn = (region: string): number => voters.filter((id) => findMemberRegion(facts, id) === region).length;
  return { home: countIn(record.home), second: countIn(record.second) };
}

/** Returns whether the agent answers. A member without an agent cannot leave, because its own agent removes it. */
function answers({ description }: MemberReport): boolean {
  return description !== null;
}

function findNextMove({ record, groups, reports }: MoveFacts, listed: readonly string[], voters: readonly string[]) {
  const staying = stayingIds(groups);
  const move = (step: NextMove['step'], region: string, instance = ''): NextMove => ({
    step,
    region,
    old: instance,
    observer: voters.find((name) => name !== instance && staying.includes(name)) ?? '',
    known: voters,
    // An agent returns the recorded result for a known label. The voters distinguish repeated moves of the same
    // instance.
    label: [step, region, instance, ...voters].join(),
  });
  const [leaving] = listed.filter((name) => !staying.includes(name));
  if (leaving !== undefined) return move('leaves', '', leaving);
  const target = record.to;
  const home = groups.find(({ region }) => region === record.home);
  const second = groups.find(({ region }) => region === record.second);
  const listStaying = (group: GroupState | undefined) => (group === undefined ? [] : stayingInstances(group));
  const members = (group: GroupState | undefined) =>
    listStaying(group).filter(({ instanceId }) => voters.includes(instanceId));
  const current: RegionMembers = { home: members(home).length, second: members(second).length };
  for (const [where, group] of [
    ['second', second],
    ['home', home],
  ] as const) {
    // A learner is joining, too. Its own member list may not contain it.
    const joining = listStaying(group).find(({ instanceId }) => !voters.includes(instanceId));
    if (group === undefined || joining === undefined) continue;
    // The instance joins if the target needs it. After a rollback it is terminated.
    return current[where] < target[where]
      ? move('add', group.region)
      : move('remove', group.region, joining.instanceId);
  }
  const next = chooseNextMove(current, target);
  if (next === null) return move('done', '');
  const group = next.where === 'home' ? home : second;
  const region = group?.region ?? '';
  if (next.what === 'add') return move('add', region);
  const old = chooseMemberToRemove(members(group), reports);
  // The target counts on the members of a remaining region, which can have lost one while the change was halted.
  const short = groups.find((one) => one !== home && one !== second && members(one).length < one.desiredCapacity);
  return short === undefined || isUnhealthy(old, reports) ? move('remove', region, old) : move('add', short.region);
}

function isUnhealthy(instanceId: string, reports: readonly MemberReport[]): boolean {
  return healthProblems(reports.filter((one) => one.instanceId === instanceId && answers(one))).length > 0;
}

/**
 * Returns those of the change's two groups whose desired capacity is above the target although they have no surplus
 * instances, for example because EC2 had no capacity. It is lowered before the change ends. Otherwise another member
 * would join later. Surplus instances are removed one by one, because Auto Scaling would choose them itself.
 */
export function listUnusedCapacity(
  record: RegionChangeRecord,
  groups: readonly GroupState[],
): readonly RegionCapacity[] {
  return groups.flatMap((group) => {
    if (![record.home, record.second].includes(group.region)) return [];
    const wanted = countMembersAt(record.to, record.home, group.region);
    const unused = group.desiredCapacity > wanted && stayingInstances(group).length <= wanted;
    return unused ? [{ region: group.region, capacity: wanted }] : [];
  });
}

export interface RegionCapacity {
  readonly region: string;
  readonly capacity: number;
}

/**
 * Chooses the member to remove: an unhealthy one first, then a follower in the zone with the most members, which keeps
 * the others distributed. The leader is removed last.
 */
function chooseMemberToRemove(
  members: readonly { readonly instanceId: string; readonly zone: string }[],
  reports: readonly MemberReport[],
): string {
  const leader = findLeader(reports);
  const crowd = (zone: string) => members.filter((one) => one.zone === zone).length;
  const rank = (id: string) => (isUnhealthy(id, reports) ? -1 : Number(id === leader));
  const [first] = [...members].sort(
    (a, b) =>
      rank(a.instanceId) - rank(b.instanceId) ||
      crowd(b.zone) - crowd(a.zone) ||
      (a.instanceId < b.instanceId ? -1 : 1),
  );
  return first?.instanceId ?? '';
}
