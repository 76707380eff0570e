/**
 * Keeps a wrong view of the cluster out of DNS. An agent also misses the answer of a member during an election, over a
 * slow link, or if only its own connections fail. Its view would then move all names to its own region, where they
 * would stay if that region failed. Pure.
 */

import type { KnownMember } from '../rules/knownMembers.ts';
import { assessMembers } from '../rules/memberSafety.ts';
import { isListening } from '../rules/peerLinks.ts';

type Members = readonly KnownMember[];
type Evidence = (member: KnownMember) => boolean;

/**
 * Returns the members, with the voters as healthy that the view has probably missed.
 * @param isRunning whether EC2 allows that the member runs
 */
export function correctView(members: Members, isRunning: Evidence): Members {
  const correct = (isMissed: Evidence): Members =>
    members.map((member) =>
      !member.isLearner && isRunning(member) && isMissed(member) ? { ...member, healthy: true } : member,
    );
  const reportsServing: Evidence = (member) => member.reportsServing === true;
  const mayServe: Evidence = (member) => member.reportsServing !== false;
  const showsLife: Evidence = (member) => member.agentFault !== 'silent' || isListening(member, members);
  const isBehindSlowLink: Evidence = ({ id }) =>
    members.some((other) => other.id !== id && other.peerPorts?.[id] === 'slow');
  if (hasQuorum(members))
    return correct((member) => reportsServing(member) && (seesOneOfThreeRegions(members) || isBehindSlowLink(member)));
  // A member has answered a linearizable read, so a quorum serves, and the view is wrong.
  const withLiving = correct((member) => mayServe(member) && showsLife(member));
  return hasQuorum(withLiving) ? withLiving : correct(mayServe);
}

function hasQuorum(members: Members): boolean {
  return assessMembers(members).couldBeQuorum(({ state }) => state === 'serving');
}

/** One region can hold the quorum. Its clients' endpoints must still span two regions (placement.ts). */
function seesOneOfThreeRegions(members: Members): boolean {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const countRegions = (some: Members): number => new Set(some.flatMap(({ region }) => region ?? [])).size;
  return countRegions(voters) >= 3 && countRegions(voters.filter(({ healthy }) => healthy)) === 1;
}
