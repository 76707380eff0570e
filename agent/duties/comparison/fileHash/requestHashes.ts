/** Requests the hashes of the voters' database files from their agents, this one included (answerRequests.ts). */
import { isDeepStrictEqual } from 'node:util';
import {
  awaitsHash,
  findOutcome,
  type HashOutcome,
  type HashRequest,
  hashTimeoutMs,
} from '#model/data/hashRequests.ts';
import type { DataHash } from '#model/data/memberData.ts';
import type { Fields } from '#model/record/items.ts';
import type { ClusterRecord } from '../../../clients/aws/record.ts';
import { fallBackTo } from '../../../host/errors.ts';
import type { AgentContext } from '../../runtime/context.ts';
import type { ClusterState } from '../../runtime/view/clusterView.ts';
import { type ComparisonPlan, type DataComparison, withoutVerdict } from '../comparisonPlan.ts';

export interface HashAccess extends Pick<AgentContext, 'clock' | 'readClusterView'> {
  readonly record: Pick<ClusterRecord, 'writeHashRequest' | 'readHash'>;
}

interface FileHashes {
  /** By member id. */
  readonly hashes: ReadonlyMap<string, DataHash>;
  /** Whether a compaction has kept a member from its hash. */
  readonly isInterrupted: boolean;
  /** Ids of the members whose agents have worked until the timeout. */
  readonly late: readonly string[];
  readonly hasNewLeader: boolean;
}

export interface HashLimits {
  readonly databaseBytes: number;
  /** Of the whole comparison, by the monotonic clock. Absent: it has none. */
  readonly deadlineMs?: number;
}

interface Answerer {
  readonly memberId: string;
  readonly instanceId: string;
}

const pollMs = 1_000;
/** A hash can take many minutes, which are lost if the members change. */
const readMembersEveryMs = 15_000;
/** An agent ends its hash at the timeout by its own idea of AWS's clock. */
const clockErrorMs = 3_000;

/** Returns the time for the next hash; 0 or less after the deadline. */
export function getTimeoutMs(
  { clock }: HashAccess,
  { databaseBytes, deadlineMs = Number.POSITIVE_INFINITY }: HashLimits,
): number {
  return Math.min(hashTimeoutMs(databaseBytes), Math.floor(deadlineMs - clock.monotonicMs()));
}

/** Returns a comparison without a verdict if the members have changed meanwhile. */
export async function requestHashes(
  access: HashAccess,
  state: ClusterState,
  { revision, voters }: ComparisonPlan,
  limits: HashLimits,
): Promise<FileHashes | DataComparison> {
  const { record, clock, readClusterView } = access;
  const request = { at: new Date(clock.awsMs()).toISOString(), revision, timeoutMs: getTimeoutMs(access, limits) };
  await record.writeHashRequest(request);
  const lateAtMs = clock.monotonicMs() + request.timeoutMs - clockErrorMs;
  const late: string[] = [];
  const isSame = (current: ClusterState) => isDeepStrictEqual(listRoles(current), listRoles(state));
  const watch = { atMs: clock.monotonicMs(), hasChanged: false };
  async function haveMembersChanged(): Promise<boolean> {
    if (watch.hasChanged || clock.monotonicMs() - watch.atMs < readMembersEveryMs) return watch.hasChanged;
    watch.atMs = clock.monotonicMs();
    const view = await readClusterView('members');
    watch.hasChanged ||= view.state !== null && !isSame(view.state);
    return watch.hasChanged;
  }
  const outcomes = await Promise.all(
    voters.map(async ({ memberId, instanceId, peer }) => {
      if (!peer || !instanceId) return null;
      const outcome = await awaitOutcome(access, request, { memberId, instanceId }, haveMembersChanged);
      if (toHash(outcome) === null && clock.monotonicMs() >= lateAtMs) late.push(memberId);
      return outcome;
    }),
  );
  const { state: current } = await readClusterView();
  if (watch.hasChanged || current === null || !isSame(current))
    return withoutVerdict('the members have changed during the comparison');
  const hashes = new Map<string, DataHash>();
  for (const [index, { memberId }] of voters.entries()) {
    const hash = toHash(outcomes[index] ?? null);
    if (hash !== null) hashes.set(memberId, hash);
  }
  // Members apply a compaction a moment apart.
  const compactions = new Set([...hashes.values()].map(({ compactRevision }) => compactRevision));
  const isInterrupted = compactions.size > 1 || outcomes.some((outcome) => outcome?.state === 'compacted');
  return { hashes, isInterrupted, late, hasNewLeader: current.leaderId !== state.leaderId };
}

/** Requests `HashKV` from a member's agent. Returns null if that agent has begun, but has no hash. */
export async function requestEtcdHash(
  access: HashAccess,
  answerer: Answerer,
  revision: number,
  limits: HashLimits,
): Promise<DataHash | null | 'unanswered'> {
  const request = {
    at: new Date(access.clock.awsMs()).toISOString(),
    revision,
    timeoutMs: getTimeoutMs(access, limits),
  };
  const byEtcd = { memberId: answerer.memberId, timeoutMs: request.timeoutMs };
  await access.record.writeHashRequest({ ...request, byEtcd });
  const outcome = await awaitOutcome(access, request, answerer);
  return outcome === null ? 'unanswered' : toHash(outcome);
}

/** Returns how far the member's agent has come in the time of the request; null if it has not begun. */
async function awaitOutcome(
  { record, clock }: HashAccess,
  request: Fields<HashRequest>,
  { memberId, instanceId }: Answerer,
  isFutile: () => Promise<boolean> = async () => false,
): Promise<HashOutcome | null> {
  const beganMs = clock.monotonicMs();
  let busyAtMs = beganMs;
  let outcome: HashOutcome | null = null;
  while (clock.monotonicMs() - beganMs < request.timeoutMs) {
    await clock.sleep(pollMs);
    // One failed read must not waste minutes of work, or make the agent seem idle.
    const answer = await record.readHash(instanceId).catch(fallBackTo('unknown'));
    if (answer === 'unknown' || answer?.outcome.state === 'reading') busyAtMs = clock.monotonicMs();
    if (answer !== 'unknown') outcome = findOutcome(request, memberId, answer);
    if (!awaitsHash(outcome, clock.monotonicMs() - busyAtMs) || (await isFutile())) break;
  }
  return outcome;
}

function toHash(outcome: HashOutcome | null): DataHash | null {
  return outcome?.state === 'hashed' ? { hash: outcome.hash, compactRevision: outcome.compactRevision } : null;
}

function listRoles({ members }: ClusterState): readonly string[] {
  return members.map(({ id, isLearner }) => `${id} ${isLearner}`).sort();
}
