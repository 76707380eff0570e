/**
 * Decides when the leader's own agent moves the leadership by choice. successors.ts says where to. Each write waits for
 * the leader's disk, and crosses the regions if the leader is not in the region of the quorum (measured: 12 ms became
 * 200 ms, etcd issue 11836). takeover.ts decides when a follower takes it, and interventions.ts has the brakes. Pure.
 */

import { fastRoundTripMs } from '../reports/latency.ts';
import { compareVersions } from '../versions/versions.ts';
import { type Diagnosis, isSick } from './diagnosis.ts';
import type { Move } from './interventions.ts';
import { type KnownMember, nameMember } from './knownMembers.ts';
import { canPause } from './memberSafety.ts';
import { countMissingLinks, countOpenLinks, findClosedLinks } from './peerLinks.ts';
import {
  chooseSuccessors,
  findLeaderRegion,
  findQuorumRegion,
  moveLeaderFrom,
  type SuccessionFacts,
} from './successors.ts';

export interface LeadershipFacts extends Pick<SuccessionFacts, 'drained'> {
  /** Id of this agent's member, which leads. */
  readonly ownId: string;
  readonly members: readonly KnownMember[];
  /** X.Y.Z of this member. */
  readonly version: string;
  /** Milliseconds for which this member's disk has been slow while another voter's was fast. */
  readonly slowForMs: number;
  /** Ids of those voters. */
  readonly fast: readonly string[];
  /** Of this member; absent: unknown. */
  readonly diagnosis?: Diagnosis;
  /** Milliseconds for which its round trips within the region have been slow; absent: 0. */
  readonly networkSlowForMs?: number;
  /** Milliseconds for which this member has led although another one is preferred. */
  readonly awayForMs: number;
  /** Milliseconds since this agent last tried to move the leadership; infinite: never. */
  readonly sinceMoveMs: number;
}

export type LeadershipDecision =
  | { readonly action: 'stay'; readonly reason: string; readonly away: boolean }
  /** The candidates. `relieve`: this member must not lead again for `relievedForMs` unless no other can. */
  | {
      readonly action: 'move';
      readonly to: readonly KnownMember[];
      readonly reason: string;
      readonly relieve: boolean;
      readonly move: Move;
    };

/** How long a disk must be slow. Snapshots and defragmentation make it slow for moments. */
export const slowAllowedMs = 15_000;
/** Spans three measurements, which begin a little early or late. */
const slowNetworkAllowedMs = 9_000;
/** How long a relieved member must not lead. Burst credits return sooner, but do not last. */
export const relievedForMs = 600_000;
/** How long a leader may be in the wrong region. A move right after an election would interrupt writes twice. */
export const awayAllowedMs = 30_000;

/** Decides whether the leader's own agent moves the leadership. */
export function decideLeadership(facts: LeadershipFacts): LeadershipDecision {
  const own = facts.members.find(({ id }) => id === facts.ownId);
  if (own === undefined) return stay('this member is not listed');
  const decision = hasBeenSlow(facts) ? decideForSlowLeader(facts, own) : decideForWrongLeader(facts, own);
  // The move away from an unfit leader also chooses by the links.
  const isLeaving = isUnfitToLead(facts, own) && (decision.action === 'move' || decision.away);
  return isLeaving ? decision : (decideForUnreachedLeader(facts, own) ?? decision);
}

/**
 * Moves the leadership to a member that more voters reach; null if there is none. etcd also hands over to a member that
 * cannot be dialled, so only the probes show who is better.
 */
function decideForUnreachedLeader(facts: LeadershipFacts, own: KnownMember): LeadershipDecision | null {
  const { members, version, sinceMoveMs } = facts;
  if (compareVersions(version, moveLeaderFrom) < 0) return null;
  const cutOff = findClosedLinks(members).flatMap(({ from, to }) => (to === own && !from.isLearner ? from : []));
  // No link to a new voter is missing before the others have probed it. But a voter that is cut off from the leader
  // does not learn of a new one, so its probe must not be needed.
  const isReachedByMore = (member: KnownMember): boolean =>
    countMissingLinks(member, members) < cutOff.length &&
    countOpenLinks(member, members) >= countOpenLinks(own, members);
  const to = chooseSuccessors('unreachedLeader', { ...facts, leaderId: own.id }, isReachedByMore);
  if (to.length === 0) return null;
  const reason = `${cutOff.map(nameMember).join(', ')} cannot connect to the peer port of the leader, ${nameMember(own)}`;
  if (sinceMoveMs < slowAllowedMs) return stay(reason);
  return { action: 'move', to, reason, relieve: false, move: 'unreachedLeader' };
}

/** Returns null if the leader's data is sound. An agent that finds damage in its log relieves it (damagedLeader.ts). */
function nameUnsoundMove(
  { diagnosis }: LeadershipFacts,
  { differs, relieved }: KnownMember,
): 'wrongData' | 'damagedLeader' | null {
  if (differs) return 'wrongData';
  return relieved && diagnosis?.condition === 'damaged' ? 'damagedLeader' : null;
}

/** Returns whether clients or the archive suffer for as long as this member leads. */
export function isUnfitToLead(facts: LeadershipFacts, own: KnownMember): boolean {
  return hasBeenSlow(facts) || nameUnsoundMove(facts, own) !== null;
}

export function hasBeenSlow({
  slowForMs,
  networkSlowForMs = 0,
}: Pick<LeadershipFacts, 'slowForMs' | 'networkSlowForMs'>): boolean {
  return slowForMs >= slowAllowedMs || networkSlowForMs >= slowNetworkAllowedMs;
}

function decideForSlowLeader(facts: LeadershipFacts, own: KnownMember): LeadershipDecision {
  const { fast, version, sinceMoveMs, diagnosis } = facts;
  const part = diagnosis?.cause === 'network' ? 'network' : 'disk';
  const why = `${diagnosis?.cause === part ? `the ${part} of ` : ''}${nameMember(own)} is slow, and it leads`;
  // Members of another region are near each other, but far from the quorum.
  const isFaster = ({ id, region, roundTripMs = Number.POSITIVE_INFINITY }: KnownMember): boolean =>
    part === 'disk'
      ? fast.includes(id)
      : [own.region, findLeaderRegion(facts.members)].includes(region) && roundTripMs <= fastRoundTripMs;
  const able = chooseSuccessors('slowLeader', { ...facts, leaderId: own.id }, isFaster);
  if (able.length === 0)
    return stay(
      `${why}: no other voter has a fast ${part}, apart from those that lost the leadership recently or whose agent does not respond`,
    );
  if (compareVersions(version, moveLeaderFrom) < 0)
    return stay(`${why}, and etcd ${version} cannot transfer the leadership`);
  // An election may select this member again, or the move may have failed.
  if (sinceMoveMs < slowAllowedMs) return stay(why);
  const move = nameUnsoundMove(facts, own) ?? (isSick(diagnosis) ? 'slowLeader' : 'unexplainedSlowLeader');
  return { action: 'move', to: able, reason: why, relieve: true, move };
}

/** Moves the leadership from a member that has wrong data, was relieved, or is outside the preferred region. */
function decideForWrongLeader(facts: LeadershipFacts, own: KnownMember): LeadershipDecision {
  const { members, version, awayForMs } = facts;
  const preferred = findLeaderRegion(members);
  const isAway = preferred !== null && own.region !== null && own.region !== preferred;
  if (!isAway && own.relieved !== true && !own.differs) return stay('the leadership needs no change');
  const move = nameUnsoundMove(facts, own) ?? 'betterLeader';
  const merit = findQuorumRegion(members) === null ? 'is the home region' : 'holds the quorum';
  const why = {
    wrongData: `the data of the leader, ${nameMember(own)}, differs from that of the majority`,
    damagedLeader: `the WAL of the leader, ${nameMember(own)}, is damaged`,
    betterLeader: own.relieved
      ? `${nameMember(own)} leads again, although the leadership was transferred away from it recently`
      : `${preferred} ${merit}, and ${nameMember(own)} leads from ${own.region}`,
  }[move];
  const better = chooseSuccessors(
    move,
    { ...facts, leaderId: own.id },
    ({ region }) => own.differs || own.relieved || region === preferred,
  );
  if (better.length === 0 || !canPause(null, members)) return stay(`${why}: no preferred member can lead now`);
  if (compareVersions(version, moveLeaderFrom) < 0)
    return stay(`${why}, and etcd ${version} cannot transfer the leadership`);
  if (awayForMs < awayAllowedMs) return { action: 'stay', reason: why, away: true };
  return { action: 'move', to: better, reason: why, relieve: false, move };
}

function stay(reason: string): LeadershipDecision {
  return { action: 'stay', reason, away: false };
}
