/**
 * Watches the notes of the leader's agent, and takes over the leadership within seconds if that agent hangs, has ended,
 * stores no parts, or alone does not reach AWS. Only the leader's agent archives writes, updates DNS, removes dead
 * members, frees space and keeps the users. model/rules/takeover.ts decides.
 */
import { isCurrent } from '#model/data/coverage.ts';
import type { Sample } from '#model/data/markBook.ts';
import { type DutyService, type PresenceRecord, presenceEveryMs } from '#model/record/presence.ts';
import type { LeadershipRecord } from '#model/record/record.ts';
import type { Diagnosis } from '#model/rules/diagnosis.ts';
import {
  countRecentTakeovers,
  isSilenceExcused,
  listTakeoverCauses,
  reachesMore,
  secondChoiceDelayMs,
  showsDuties,
  whyTakeOver,
} from '#model/rules/takeover.ts';
import type { Archiving } from '../archive/archiving.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { AwsReach } from './awsReach.ts';
import { findPossibleTakeover, takeOver } from './takeOver.ts';

export interface SilentLeaderSources
  extends Pick<AwsReach, 'probeAll' | 'unreachable'>,
    Pick<Archiving, 'coverage' | 'adoptCoverage'> {
  /** What this member has reported within the last seconds; null if it does not answer. */
  readonly ownSample: () => Sample | null;
  readonly diagnosis: () => Diagnosis;
}

/** What this agent has seen of one leader's agent without a break. Times are those of the monotonic clock. */
interface Watch {
  readonly leaderId: string;
  readonly leaderName: string;
  /** The failed calls of this agent to DynamoDB before the watch. After another one, the silence may be an outage. */
  readonly troubleCount: number;
  /** null before the first read. */
  readAtMs: number | null;
  /** Whether this agent has stood still between two reads. */
  hasGap: boolean;
  presence: PresenceRecord | null;
  /** When this agent last read a new note of an agent that leads, or began to watch. */
  heardAtMs: number;
  reachesMoreSinceMs: number | null;
  /** The item `leadership` when the doubt began; undefined while there is no doubt. */
  leadership: LeadershipRecord | null | undefined;
}

/** After a longer time between two reads, this agent has stood still itself, and knows nothing about that time. */
const longestGapMs = 5_000;
/** From here on, the note is read in every round. */
const doubtedAfterMs = 2 * presenceEveryMs.leader;
/** Rounds begin a little early or late. */
const calmReadEveryMs = presenceEveryMs.leader - 500;

/** Returns one round, to be called every second. It resolves to whether this member has taken the leadership. */
export function createSilentLeaderWatch(context: AgentContext, sources: SilentLeaderSources): () => Promise<boolean> {
  const { identity, aws, record, observe, readClusterView, clock } = context;
  const nowMs = clock.monotonicMs;
  let current: Watch | null = null;
  /** The leader that etcd has last refused to move here. Another member then gets its chance. */
  let refusedBy: string | null = null;
  /** The takeovers of this agent for the archive, since the archive was last current. */
  let futileTakeovers = 0;

  const hasReachedRecord = (watch: Watch): boolean => aws.troubleCount('dynamodb') === watch.troubleCount;
  const isUnbroken = (watch: Watch): boolean => !watch.hasGap && hasReachedRecord(watch);
  const isReadDue = ({ leadership, readAtMs }: Watch): boolean =>
    leadership !== undefined || readAtMs === null || nowMs() - readAtMs >= calmReadEveryMs;
  const listCauses = ({ presence }: Watch): readonly DutyService[] =>
    presence === null ? [] : listTakeoverCauses(presence, futileTakeovers);

  async function beginWatch(leaderId: string): Promise<Watch | null> {
    const known = current?.leaderId === leaderId ? current.leaderName : undefined;
    const leaderName = known ?? (await observe()).member?.members.find(({ id }) => id === leaderId)?.name;
    if (leaderName === undefined) return null;
    return {
      leaderId,
      leaderName,
      troubleCount: aws.troubleCount('dynamodb'),
      readAtMs: null,
      hasGap: false,
      presence: null,
      heardAtMs: nowMs(),
      reachesMoreSinceMs: null,
      leadership: undefined,
    };
  }

  /** Reads the note, and returns what is wrong with the leader's agent; null if it keeps its duties for now. */
  async function readReason(watch: Watch): Promise<string | null> {
    const reached = listCauses(watch).length > 0 ? await sources.probeAll() : [];
    const presence = await record.readPresence(watch.leaderName);
    watch.hasGap ||= watch.readAtMs !== null && nowMs() - watch.readAtMs > longestGapMs;
    watch.readAtMs = nowMs();
    if (presence === null || (presence.at !== watch.presence?.at && showsDuties(presence, sources.diagnosis())))
      watch.heardAtMs = nowMs();
    watch.presence = presence;
    if (presence?.coverage) sources.adoptCoverage(presence.coverage);
    const causes = listCauses(watch);
    const isBetterOff = presence !== null && reachesMore(reached, presence, causes);
    watch.reachesMoreSinceMs = isBetterOff ? (watch.reachesMoreSinceMs ?? nowMs()) : null;
    const silentForMs = nowMs() - watch.heardAtMs;
    if (presence === null || (silentForMs < doubtedAfterMs && causes.length === 0)) {
      watch.leadership = undefined;
      return null;
    }
    if (watch.leadership === undefined) watch.leadership = await record.read('leadership');
    const reachesMoreForMs = nowMs() - (watch.reachesMoreSinceMs ?? nowMs());
    const takeovers = countRecentTakeovers(watch.leadership, clock.awsMs());
    return whyTakeOver({ presence, silentForMs, reachesMoreForMs, takeovers });
  }

  async function isExcused({ presence, heardAtMs, leaderName }: Watch): Promise<boolean> {
    if (presence === null) return true;
    const agentRelease = await record.read('agentRelease');
    return isSilenceExcused({ presence, silentForMs: nowMs() - heardAtMs, leaderName, agentRelease });
  }

  async function tryTakeover(watch: Watch): Promise<boolean> {
    const possible = findPossibleTakeover((await readClusterView('members')).state, identity.instanceId);
    if (possible?.leader.id !== watch.leaderId) return false;
    const goesFirst = possible.choice === 'first' && sources.unreachable().length === 0 && refusedBy !== watch.leaderId;
    if (!goesFirst) await clock.sleep(secondChoiceDelayMs);
    // The view can take seconds, in which the leader's agent may have returned.
    const reason = await readReason(watch);
    if (reason === null || !hasReachedRecord(watch)) return false;
    const why = `the agent of ${watch.leaderName} ${reason}`;
    const leads = await takeOver(possible, { why, leadership: watch.leadership ?? null }, context);
    refusedBy = leads ? null : watch.leaderId;
    if (leads && listCauses(watch).includes('s3')) futileTakeovers++;
    return leads;
  }

  return async () => {
    if (isCurrent(sources.coverage(), clock.preciseMs())) futileTakeovers = 0;
    const { leaderId = null, memberId } = sources.ownSample() ?? {};
    if (leaderId === null || leaderId === memberId) {
      current = null;
      return false;
    }
    if (current?.leaderId !== leaderId || !isUnbroken(current)) current = await beginWatch(leaderId);
    const watch = current;
    if (watch === null || !isReadDue(watch)) return false;
    try {
      if ((await readReason(watch)) === null || !isUnbroken(watch) || (await isExcused(watch))) return false;
      current = null;
      return await tryTakeover(watch);
    } catch (error) {
      // notePresence.ts logs once that the record does not answer.
      if (hasReachedRecord(watch)) throw error;
      return false;
    }
  };
}
