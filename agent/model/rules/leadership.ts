/**
 * Decides when the leader's own agent moves the leadership by choice. successors.ts says where to. Each write waits for
 * the leader's disk, and crosses the regions if the leader is not in the region of the quorum (measured: 12 ms became
 * 200 ms, etcd issue 11836). takeover.ts decides when a follower takes it. Pure.
 */

import { fastRoundTripMs } from '../reports/latency.ts';
import { compareVersions } from '../versions/versions.ts';
import { type Diagnosis, isSick } from './diagnosis.ts';
import { type KnownMember, nameMember, toMemberStates } from './knownMembers.ts';
import { quorum } from './membership.ts';
import { countRepetitions, mayRepeat, type Repetitions } from './repetitions.ts';
import { chooseSuccessors, findQuorumRegion, moveLeaderFrom, type SuccessionFacts } from './successors.ts';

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
  /** How often this agent has moved the leadership, as `countMoves` returns it; absent: never. */
  readonly moves?: number;
  /** Milliseconds for which this member has led although another one is preferred. */
  readonly awayForMs: number;
  /** Milliseconds since this agent last moved the leadership; infinite: never. */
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
    };

/** How long a disk must be slow. Snapshots and defragmentation make it slow for moments. */
export const slowAllowedMs = 15_000;
/** Spans three measurements, which begin a little early or late. */
const slowNetworkAllowedMs = 9_000;
/** How long a relieved member must not lead. Burst credits return sooner, but do not last. */
export const relievedForMs = 600_000;
/** How long a leader may be in the wrong region. A move right after an election would interrupt writes twice. */
export const awayAllowedMs = 30_000;
/**
 * Minimum time between two moves. If the leadership returns at once, the other members may be busy, or their links bad.
 */
export const betweenMovesMs = 120_000;

/** Decides whether the leader's own agent moves the leadership. */
export function decideLeadership(facts: LeadershipFacts): LeadershipDecision {
  const own = facts.members.find(({ id }) => id === facts.ownId);
  if (own === undefined) return stay('this member is not listed');
  const decision = hasBeenSlow(facts) ? decideForSlowLeader(facts, own) : decideForWrongLeader(facts, own);
  // A leader with wrong data cannot be replaced before it has handed over.
  if (decision.action === 'stay' || own.differs || mayRepeat(toRepetitions(facts))) return decision;
  return { action: 'stay', reason: `${decision.reason}, but earlier moves have not helped`, away: !decision.relieve };
}

export function hasBeenSlow({
  slowForMs,
  networkSlowForMs = 0,
}: Pick<LeadershipFacts, 'slowForMs' | 'networkSlowForMs'>): boolean {
  return slowForMs >= slowAllowedMs || networkSlowForMs >= slowNetworkAllowedMs;
}

/** Returns the number of earlier moves that still count for the back-off. */
export function countMoves(facts: LeadershipFacts): number {
  return countRepetitions(toRepetitions(facts));
}

/** A cause that was not measured on this member may follow the leadership, so all members share the allowed moves. */
function toRepetitions(facts: LeadershipFacts): Repetitions {
  const sharers = hasBeenSlow(facts) && !isSick(facts.diagnosis) ? facts.members.length : 1;
  return { count: facts.moves ?? 0, sinceMs: facts.sinceMoveMs / sharers };
}

function decideForSlowLeader(facts: LeadershipFacts, own: KnownMember): LeadershipDecision {
  const { fast, version, sinceMoveMs, diagnosis } = facts;
  const part = diagnosis?.cause === 'network' ? 'network' : 'disk';
  const why = `${diagnosis?.cause === part ? `the ${part} of ` : ''}${nameMember(own)} is slow, and it leads`;
  // Members of a second region are near each other, but far from the quorum.
  const isFaster = ({ id, region, roundTripMs = Number.POSITIVE_INFINITY }: KnownMember): boolean =>
    part === 'disk'
      ? fast.includes(id)
      : [own.region, findQuorumRegion(facts.members)].includes(region) && roundTripMs <= fastRoundTripMs;
  const able = chooseSuccessors('slowLeader', { ...facts, leaderId: own.id }, isFaster);
  if (able.length === 0)
    return stay(
      `${why}: no other voter has a fast ${part}, apart from those that lost the leadership recently or whose agent is silent`,
    );
  if (compareVersions(version, moveLeaderFrom) < 0)
    return stay(`${why}, and etcd ${version} cannot move the leadership`);
  // An election may select this member again, or the move may have failed.
  if (sinceMoveMs < slowAllowedMs) return stay(why);
  return { action: 'move', to: able, reason: why, relieve: true };
}

/** Moves the leadership from a member that has wrong data, was relieved, or is outside the region of the quorum. */
function decideForWrongLeader(facts: LeadershipFacts, own: KnownMember): LeadershipDecision {
  const { members, version, awayForMs, sinceMoveMs } = facts;
  const home = findQuorumRegion(members);
  const isAway = home !== null && own.region !== null && own.region !== home;
  if (!isAway && own.relieved !== true && !own.differs) return stay('the leadership needs no change');
  const voters = members.filter(({ isLearner }) => !isLearner);
  const better = chooseSuccessors(
    own.differs ? 'wrongData' : 'betterLeader',
    { ...facts, leaderId: own.id },
    ({ region }) => own.differs || own.relieved || region === home,
  );
  const healthy = toMemberStates(voters).filter((voter) => voter.healthy).length;
  if (better.length === 0 || healthy < quorum(voters.length)) return stay('no preferred member can lead now');
  const why = own.differs
    ? `the data of the leader, ${nameMember(own)}, differs from that of the majority`
    : own.relieved
      ? `${nameMember(own)} leads again, although the leadership was moved away from it recently`
      : `${home} holds the quorum, and ${nameMember(own)} leads from ${own.region}`;
  if (compareVersions(version, moveLeaderFrom) < 0)
    return stay(`${why}, and etcd ${version} cannot move the leadership`);
  if (awayForMs < awayAllowedMs || sinceMoveMs < betweenMovesMs) return { action: 'stay', reason: why, away: true };
  return { action: 'move', to: better, reason: why, relieve: false };
}

function stay(reason: string): LeadershipDecision {
  return { action: 'stay', reason, away: false };
}
