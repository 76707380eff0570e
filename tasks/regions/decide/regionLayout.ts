/** Judges layouts of members in regions, and finds the moves from one to another. Pure. */

import { judgeLayout, judgeRegionLosses, spreadEvenly } from '#model/rules/layout.ts';
import { quorum } from '#model/rules/membership.ts';
import type { GroupState } from '../../aws/group.ts';
import { listCounts, type MemberCounts, mostMembers, sumMembers } from '../../cluster/decide/memberCounts.ts';
import type { Layout, RegionChangePlan, RegionMembers } from '../tasks.ts';

/** The two regions between which a change moves members, and all regions around them. */
export type ChangedRegions = Pick<RegionChangePlan, 'home' | 'second' | 'layout'>;

/**
 * Returns the number of members in one of the two regions of a change.
 * @param home name of the home region
 */
export function countMembersAt(members: RegionMembers, home: string, region: string): number {
  return region === home ? members.home : members.second;
}

/** Returns the layout at a point of a change: these members in its two regions, and unchanged ones in the others. */
export function placeMembers(members: RegionMembers, { home, second, layout }: ChangedRegions): Layout {
  return (layout ?? [home, second].map((region) => ({ region, members: 0 }))).map((one) =>
    [home, second].includes(one.region) ? { ...one, members: countMembersAt(members, home, one.region) } : one,
  );
}

/**
 * Returns the layout at the end of a change. A remaining region counts with its desired capacity, because Auto Scaling
 * replaces a member that it lacks.
 * @param regions deployed ones. Those without a group were given up, and only the second one of the change is kept
 */
export function buildLayout(
  { home, second, to }: Pick<RegionChangePlan, 'home' | 'second' | 'to'>,
  regions: readonly string[],
  groups: readonly Pick<GroupState, 'region' | 'desiredCapacity'>[],
): Layout {
  const layout = regions.flatMap((region) => {
    const group = groups.find((one) => one.region === region);
    return group !== undefined || region === second ? { region, members: group?.desiredCapacity ?? 0 } : [];
  });
  return placeMembers(to, { home, second, layout });
}

/** Returns the regions that have members. */
export const selectUsed = (layout: Layout): Layout => layout.filter(({ members }) => members > 0);

const countUsed = (counts: MemberCounts): number => counts.filter((members) => members > 0).length;

/** Returns whether the cluster survives the loss of each region, in their order. */
export function listSurvivals(counts: MemberCounts): readonly boolean[] {
  return judgeRegionLosses(counts.map((voters, index) => ({ region: String(index), voters }))).map(
    ({ isSurvived }) => isSurvived,
  );
}

/** Returns how many members may fail without losing the quorum. */
export function countToleratedFailures(counts: MemberCounts): number {
  return judgeLayout(spreadEvenly(sumMembers(counts))).spareVoters;
}

export function hasQuorumAtHome(counts: MemberCounts): boolean {
  return (counts[0] ?? 0) >= quorum(sumMembers(counts));
}

/** Returns why a cluster cannot have this many members, or null. Continues a sentence as `whyLayoutIsRefused`. */
export function whyTooMany(counts: MemberCounts): string | null {
  const members = sumMembers(counts);
  return members > mostMembers ? `makes ${members} members in total; allowed: at most ${mostMembers}` : null;
}

/**
 * Returns why a layout is not allowed, or null. Only the loss of the home region may stop writes. Continues a sentence
 * that starts with the field's name.
 */
export function whyLayoutIsRefused(counts: MemberCounts): string | null {
  const tooMany = whyTooMany(counts);
  if (tooMany !== null) return tooMany;
  const critical = listSurvivals(counts).indexOf(false, 1);
  if (critical === -1) return null;
  const members = sumMembers(counts);
  if (countUsed(counts) <= 2)
    return `would take the quorum from the home region: it would have ${counts[0]} of ${members} members, but the quorum is ${quorum(members)}, so the loss of the other region would stop all writes; allowed: fewer than in the home region`;
  return `would leave ${counts[critical]} of ${members} members in one region that is not the home region. The quorum is ${quorum(members)}, so the loss of that region would stop all writes; allowed: fewer members there than in the two other regions together, as in 1 + 1 + 1, 2 + 2 + 1 or 3 + 2 + 2`;
}

/** As in the settings: an even number of members tolerates no more failures than the odd number below it. */
export function isEvenInOneRegion(counts: MemberCounts): boolean {
  return countUsed(counts) === 1 && sumMembers(counts) % 2 === 0;
}

/**
 * Returns what happens if a region is lost, the home region last.
 * @param copyRegion as in the settings of the record, which have `none` without a copy; undefined if they are unknown
 */
export function describeLosses(layout: Layout, copyRegion?: string): readonly string[] {
  const used = selectUsed(layout);
  const all = sumMembers(listCounts(used));
  const survivals = listSurvivals(listCounts(used));
  const [ofHome = '', ...ofOthers] = used.map(({ region, members }, index) => {
    const remain = members === all ? 'no member remains' : `${all - members} of ${all} members remain`;
    if (!survivals[index])
      return `if ${region} is lost, ${remain}: writes stop until the region is available again${describeCopy(copyRegion)}`;
    const limits = index === 0 ? ', but nothing is repaired or archived, and no certificate is renewed' : '';
    return `if ${region} is lost, ${remain}, which is a quorum (${quorum(all)}): writes continue${limits}`;
  });
  return [...ofOthers, ofHome];
}

function describeCopy(copyRegion: string | undefined): string {
  if (copyRegion === undefined) return '';
  if (copyRegion === 'none') return '. No other region has the backups, because copyRegion is not set';
  return `, or until an operator creates a clone from the copy of the archive in ${copyRegion}`;
}

/** Returns where the way to the target began. That of a rollback begins with the members of its plan. */
export function findStart({
  from,
  to,
  origin = from,
}: Pick<RegionChangePlan, 'from' | 'to' | 'origin'>): RegionMembers {
  return chooseNextMove(origin, to) === null ? from : origin;
}

const total = ({ home, second }: RegionMembers): number => home + second;

export interface Move {
  readonly what: 'add' | 'remove';
  readonly where: keyof RegionMembers;
}

/**
 * Returns the next move, or null at the target. A member is added before one is removed, so that the cluster always
 * tolerates as many failures as before or after the change. The home region grows first and shrinks last, so that the
 * quorum never depends on another region.
 */
export function chooseNextMove(current: RegionMembers, target: RegionMembers): Move | null {
  const lacking = (['home', 'second'] as const).find((where) => current[where] < target[where]);
  const surplus = (['second', 'home'] as const).find((where) => current[where] > target[where]);
  if (lacking !== undefined && (surplus === undefined || total(current) <= total(target)))
    return { what: 'add', where: lacking };
  return surplus === undefined ? null : { what: 'remove', where: surplus };
}

export function applyMove(layout: RegionMembers, { what, where }: Move): RegionMembers {
  return { ...layout, [where]: layout[where] + (what === 'add' ? 1 : -1) };
}

/** Returns all moves from one layout to another. */
export function listMoves(from: RegionMembers, to: RegionMembers): readonly Move[] {
  const next = chooseNextMove(from, to);
  return next === null ? [] : [next, ...listMoves(applyMove(from, next), to)];
}
