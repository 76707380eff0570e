/**
 * Chooses who should lead. `occasions` lists all that moves the leadership, and duties/leadership/handOver.ts sends
 * each request. Followers forward lease renewals to the leader's peer port, so its links come before all that is only a
 * preference. A move by choice never goes to a member that fewer voters reach, and therefore none undoes another. Pure.
 */
import { compareVersions } from '../versions/versions.ts';
import { isCrawling, isSick } from './diagnosis.ts';
import { type KnownMember, nameMember } from './knownMembers.ts';
import { quorum } from './membership.ts';
import { countMissingLinks } from './peerLinks.ts';

/**
 * First version with the MoveLeader call (CHANGELOG-3.3). Before, the order of an upgrade returns the leadership to the
 * home region.
 */
export const moveLeaderFrom = '3.3.0';

type Quality = (member: KnownMember) => boolean;

const isHealthy: Quality = ({ healthy }) => healthy;
/** The link that is to be avoided can also hide a member from the leader's agent. */
const isServing: Quality = ({ healthy, reportsServing }) => healthy || reportsServing === true;
/** Behind a slow link to the leader, a sound member fails its health checks until it leads itself. */
const servesOrWaits: Quality = (member) => {
  const { isProgressing, isLoaded, cause } = member.diagnosis ?? {};
  return isServing(member) || (isProgressing === true && !isLoaded && cause === undefined);
};
const hasAgent: Quality = ({ foreign }) => !foreign;
const isNotSilent: Quality = ({ agentFault }) => agentFault !== 'silent';
const reachesAws: Quality = ({ agentFault }) => agentFault === undefined;
const isNotRelieved: Quality = ({ relieved }) => !relieved;
const isNotSick: Quality = ({ diagnosis }) => !isSick(diagnosis);
const isNotCrawling: Quality = ({ diagnosis }) => !isCrawling(diagnosis);
/** The archive is made from the leader's log. */
const hasSoundLog: Quality = ({ diagnosis }) => diagnosis?.condition !== 'damaged';

/** What a successor must have. The more urgent the move, the less that is. */
const occasions = {
  /** The leader's agent is about to restart etcd, in its turn. It can wait for a successor. */
  restart: [isHealthy, isNotSilent],
  /** The leader's instance is terminated (mayLeave.ts). It cannot wait, and an election would choose no better. */
  termination: [isHealthy],
  /** The leader is slow (leadership.ts). Reads through it also time out at healthy followers. */
  slowLeader: [hasAgent, isNotSilent, isNotSick, isNotRelieved],
  /** The leader's data differs (leadership.ts). That is worse than a slow disk, and than a missing service. */
  wrongData: [isHealthy, hasAgent, isNotSilent],
  /** The leader's log is damaged (leadership.ts). The archive cannot wait until a member is no longer relieved. */
  damagedLeader: [isHealthy, hasAgent, reachesAws, isNotSick, hasSoundLog],
  /** A voter cannot connect to the leader (leadership.ts). Leases that expire are worse than a slow disk. */
  unreachedLeader: [servesOrWaits, hasAgent, isNotSilent, isNotCrawling, hasSoundLog],
  /** The leader was relieved, or is outside the region of `findLeaderRegion` (leadership.ts). */
  betterLeader: [isHealthy, hasAgent, reachesAws, isNotSick, hasSoundLog, isNotRelieved],
  /** A follower's agent takes the leadership, because the leader's agent does no duties (takeover.ts). */
  takeover: [isHealthy, hasAgent],
  /** AdoptCluster moves it to the side that stays (adoptionSteps.ts). Old members have no agent. */
  adoption: [isHealthy],
} as const satisfies Record<string, readonly Quality[]>;

type Occasion = keyof typeof occasions;

/** The leader is about to stop, or to be replaced. Its own links are then no measure for those of its successor. */
const departures: readonly Occasion[] = ['restart', 'termination', 'wrongData', 'adoption'];

/** The most important first. */
const preferences: readonly Quality[] = [
  isHealthy,
  hasAgent,
  isNotSilent,
  isNotSick,
  reachesAws,
  hasSoundLog,
  isNotRelieved,
];

export interface SuccessionFacts {
  readonly members: readonly KnownMember[];
  readonly leaderId: string | null;
  /** Name of the member that is about to restart; absent or null: none. */
  readonly drained?: string | null;
}

/**
 * Returns the equally good successors; none if no member may lead. A member with differing data never does: new members
 * copy the leader's data.
 * @param isCandidate limits the choice
 */
export function chooseSuccessors(
  occasion: Occasion,
  { members, leaderId, drained }: SuccessionFacts,
  isCandidate: Quality = () => true,
): readonly KnownMember[] {
  const mayLead: Quality = ({ id, name, isLearner, differs }) =>
    id !== leaderId && name !== drained && !isLearner && !differs;
  const countMissing = (member: KnownMember): number => countMissingLinks(member, members);
  const leader = members.find(({ id }) => id === leaderId);
  const isReachedAsWell: Quality = (member) =>
    leader === undefined || departures.includes(occasion) || countMissing(member) <= countMissing(leader);
  const required = [mayLead, isCandidate, isReachedAsWell, ...occasions[occasion]];
  const able = prefer(
    members.filter((member) => required.every((holdsFor) => holdsFor(member))),
    isServing,
  );
  const fewestMissing = Math.min(...able.map(countMissing));
  const isReachedBest: Quality = (member) => countMissing(member) === fewestMissing;
  const leading = findLeaderRegion(members);
  const isInLeaderRegion: Quality = ({ region }) => region !== null && region === leading;
  return [isReachedBest, ...preferences, isInLeaderRegion].reduce(prefer, able);
}

/** Returns the members that match; all if none does. */
function prefer(members: readonly KnownMember[], isBetter: Quality): readonly KnownMember[] {
  const better = members.filter(isBetter);
  return better.length === 0 ? members : better;
}

export type HandOverStep =
  | { readonly action: 'handOver'; readonly to: readonly KnownMember[] }
  | { readonly action: 'wait'; readonly reason: string };

/**
 * Returns what must precede the restart of a member; null: nothing. From 3.1 on, etcd also hands over by itself on
 * SIGTERM (CHANGELOG-3.1).
 */
export function planHandOver(ownId: string, version: string, facts: SuccessionFacts): HandOverStep | null {
  const others = facts.members.filter(({ id, isLearner, healthy }) => id !== ownId && !isLearner && healthy);
  if (facts.leaderId !== ownId || others.length === 0 || compareVersions(version, moveLeaderFrom) < 0) return null;
  const to = chooseSuccessors('restart', facts);
  if (to.length > 0) return { action: 'handOver', to };
  const why = `the agents of ${others.map(nameMember).join(', ')} do not respond`;
  const orData = others.some(({ differs }) => differs) ? ', or their data differs' : '';
  return { action: 'wait', reason: `no member can take over the leader's duties: ${why}${orData}` };
}

/**
 * Returns the region in which the leader should be; null: any. That is the region of the quorum. With voters in three
 * regions and no such region, it is the home, because the leader's agent writes to its bucket and its table. A tie in
 * two regions is only a step of a replacement, and not worth a move.
 */
export function findLeaderRegion(members: readonly KnownMember[]): string | null {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const quorumRegion = findQuorumRegion(members);
  if (quorumRegion !== null || new Set(voters.flatMap(({ region }) => region ?? [])).size < 3) return quorumRegion;
  // A leader behind a broken link would cut off the members that the present leader reaches.
  const reachesAll: Quality = ({ unconnectedPeers = [] }) =>
    voters.every(({ id, healthy }) => !healthy || !unconnectedPeers.includes(id));
  const atHome = voters.filter(({ isAtHome }) => isAtHome);
  return atHome.every(reachesAll) ? (atHome[0]?.region ?? null) : null;
}

/** Returns the region whose voters are a quorum by themselves; null if there is none, or it is unknown. */
export function findQuorumRegion(members: readonly KnownMember[]): string | null {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const regions = new Set(voters.map(({ region }) => region));
  for (const region of regions)
    if (region !== null && voters.filter((voter) => voter.region === region).length >= quorum(voters.length))
      return region;
  return null;
}
