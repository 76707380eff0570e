/**
 * Decides when a follower takes the leadership from a member whose agent does not run the leader's duties: that agent
 * is silent, does not store its parts of the log, or alone cannot reach Route 53. duties/leadership/idleLeader.ts adds the
 * agent that runs but does no duties, after `idleAllowedMs`. All durations are those of the follower's own clock, during
 * which it has reached DynamoDB without a failure. Pure.
 */

import type { AgentReleaseRecord } from '../record/agentRelease.ts';
import { type DutyService, dutyServices, type PresenceRecord, serviceTitles } from '../record/presence.ts';
import type { LeadershipRecord } from '../record/record.ts';
import type { Diagnosis } from './diagnosis.ts';
import { takeoversUntilHourly } from './interventions.ts';
import type { KnownMember } from './knownMembers.ts';
import { relievedForMs } from './leadership.ts';
import { chooseSuccessors } from './successors.ts';

/** Three missed notes of the leader's agent. An agent that has crashed is back before, and keeps its duties. */
const silentAllowedMs = 8_000;
/**
 * How long a follower must reach a service that the leader's agent lacks. When an outage ends for all, the leader's agent
 * needs up to 5 s to notice that and to note it.
 */
const cutOffAllowedMs = 6_000;
/** For the start of a new release of the agent, on a busy instance. */
const updateAllowedMs = 30_000;
/** For an agent that runs but gets no view of the cluster, and a member without an agent. */
export const idleAllowedMs = 180_000;
/** Lets the preferred successors go first. Their agents may have failed too. */
export const secondChoiceDelayMs = 2_000;
/**
 * For each agent. It ends the takeovers if the fault moves with the leadership. Other faults end them sooner, because an
 * agent with an unstored part takes none (duties/archive/partUploads.ts).
 */
const mostFutileTakeovers = 2;

export interface LeaderAgentFacts {
  /** The last note of the leader's agent. */
  readonly presence: PresenceRecord;
  /** Milliseconds without a new note in which that agent sees its member lead. */
  readonly silentForMs: number;
  /** Milliseconds for which this agent has reached more than that agent (`reachesMore`). */
  readonly reachesMoreForMs: number;
  /** As `countRecentTakeovers`. */
  readonly takeovers: number;
}

/**
 * Returns whether a new note ends the silence of the leader's agent. A slow etcd does not tell its agent in time that
 * it leads, and a follower that is slow too would do no better.
 */
export function showsDuties({ progress, diagnosis }: PresenceRecord, ofFollower: Diagnosis): boolean {
  return progress?.leads === true || (diagnosis?.condition === 'slow' && ofFollower.condition === 'slow');
}

/** Returns the rest of the sentence "the leader's agent ..."; null if that agent keeps its duties for now. */
export function whyTakeOver(facts: LeaderAgentFacts): string | null {
  const { presence, silentForMs, reachesMoreForMs, takeovers } = facts;
  // Two agents can fail one after the other. More takeovers suggest a cause that the leadership takes along.
  const backedOff = (ms: number) => Math.min(ms * 2 ** Math.max(0, takeovers - 1), idleAllowedMs);
  if (silentForMs >= backedOff(silentAllowedMs))
    return `has not run the leader's duties for ${Math.floor(silentForMs / 1_000)} s: it hangs, has ended, or does not reach DynamoDB or its etcd`;
  if (reachesMoreForMs >= backedOff(cutOffAllowedMs))
    return `does not reach ${presence.unreachable.map((service) => serviceTitles[service]).join(' and ')}`;
  return null;
}

/**
 * Returns the services whose lack in the leader's agent is a cause for a takeover. S3 is one only while a write waits for
 * a part that is not stored: a failed backup or probe says nothing about the parts.
 * @param futileTakeovers how often this agent has taken over for the archive since the archive was last current
 */
export function listTakeoverCauses(presence: PresenceRecord, futileTakeovers: number): readonly DutyService[] {
  const { unreachable, hasUnstoredPart, coverage } = presence;
  const isArchiveCause = hasUnstoredPart && coverage?.next !== 'nothing' && futileTakeovers < mostFutileTakeovers;
  return unreachable.filter((service) => service !== 's3' || isArchiveCause);
}

/**
 * Returns whether this agent reaches all that the leader's agent does, and more. An outage for all therefore moves nothing.
 * @param reached the services that have just answered this agent
 * @param causes as `listTakeoverCauses`
 */
export function reachesMore(
  reached: readonly DutyService[],
  { unreachable }: PresenceRecord,
  causes: readonly DutyService[],
): boolean {
  const hasAllOfLeader = dutyServices.every((service) => unreachable.includes(service) || reached.includes(service));
  return hasAllOfLeader && causes.some((service) => reached.includes(service));
}

export interface SilenceFacts extends Pick<LeaderAgentFacts, 'presence' | 'silentForMs'> {
  readonly leaderName: string;
  readonly agentRelease: AgentReleaseRecord | null;
}

/** Returns whether the leader's agent writes no note because it is being updated. */
export function isSilenceExcused({ presence, silentForMs, leaderName, agentRelease }: SilenceFacts): boolean {
  if (agentRelease?.taker !== leaderName || silentForMs >= updateAllowedMs) return false;
  // The agent exits right after it has taken the release. A note from seconds later is one of the new release.
  return Date.parse(presence.at) < (agentRelease.takenAtMs ?? 0) + 1_000;
}

/**
 * Returns the number of takeovers in the last ten minutes.
 * @param nowMs epoch milliseconds by AWS's clock
 */
export function countRecentTakeovers(leadership: LeadershipRecord | null, nowMs: number): number {
  return listTakeoverTimes(leadership).filter((atMs) => nowMs - atMs < relievedForMs).length;
}

/** Returns the times of the last takeovers, of all agents and for all causes, as far as their brake counts them. */
export function listTakeoverTimes(leadership: LeadershipRecord | null): readonly number[] {
  return (leadership?.takeoverTimesMs ?? []).slice(-takeoversUntilHourly);
}

/** Returns whether this member is among the first to take over, or only after them; null: it must not lead. */
export function rankForTakeover(
  ownId: string,
  leaderId: string,
  members: readonly KnownMember[],
  drained: string | null = null,
): 'first' | 'second' | null {
  const isOwn = ({ id }: KnownMember): boolean => id === ownId;
  if (chooseSuccessors('takeover', { members, leaderId, drained }).some(isOwn)) return 'first';
  return chooseSuccessors('takeover', { members, leaderId, drained }, isOwn).length > 0 ? 'second' : null;
}
