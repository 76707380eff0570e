/** Requests the hashes of the voters' database files from their agents, this one included (answerRequests.ts). */
import { isDeepStrictEqual } from 'node:util';
import { awaitsHash, findOutcome, type HashOutcome, hashTimeoutMs } from '#model/data/hashRequests.ts';
import type { DataHash } from '#model/data/memberData.ts';
import type { ClusterRecord } from '../../../clients/aws/record.ts';
import type { AgentContext } from '../../ground/context.ts';
import type { ClusterState } from '../../ground/view/clusterView.ts';
import { type ComparisonPlan, type DataComparison, withoutVerdict } from '../comparisonPlan.ts';

export interface HashAccess extends Pick<AgentContext, 'clock' | 'readClusterView'> {
  readonly record: Pick<ClusterRecord, 'writeHashRequest' | 'readHash'>;
}

interface FileHashes {
  /** By member id. */
  readonly hashes: ReadonlyMap<string, DataHash>;
  /** Whether a compaction has kept a member from its hash. */
  readonly isInterrupted: boolean;
}

const pollMs = 1_000;

/** Returns a comparison without a verdict if the members have changed meanwhile. */
export async function requestHashes(
  { record, clock, readClusterView }: HashAccess,
  state: ClusterState,
  { revision, voters }: ComparisonPlan,
  databaseBytes: number,
): Promise<FileHashes | DataComparison> {
  const timeoutMs = hashTimeoutMs(databaseBytes);
  const request = { at: new Date(clock.awsMs()).toISOString(), revision, timeoutMs };
  await record.writeHashRequest(request);
  const beganMs = clock.monotonicMs();

  async function awaitOutcome(memberId: string, instanceId: string): Promise<HashOutcome | null> {
    let busyAtMs = beganMs;
    while (clock.monotonicMs() - beganMs < timeoutMs) {
      await clock.sleep(pollMs);
      const answer = await record.readHash(instanceId);
      if (answer?.outcome.state === 'reading') busyAtMs = clock.monotonicMs();
      const outcome = findOutcome(request, memberId, answer);
      if (!awaitsHash(outcome, clock.monotonicMs() - busyAtMs)) return outcome;
    }
    return null;
  }

  const outcomes = await Promise.all(
    voters.map(({ memberId, instanceId, peer }) => (peer && instanceId ? awaitOutcome(memberId, instanceId) : null)),
  );
  const { state: current } = await readClusterView();
  if (current === null || !isDeepStrictEqual(listRoles(current), listRoles(state)))
    return withoutVerdict('the members have changed during the comparison');
  const hashes = new Map<string, DataHash>();
  for (const [index, { memberId }] of voters.entries()) {
    const outcome = outcomes[index];
    if (outcome?.state === 'hashed')
      hashes.set(memberId, { hash: outcome.hash, compactRevision: outcome.compactRevision });
  }
  return { hashes, isInterrupted: outcomes.some((outcome) => outcome?.state === 'compacted') };
}

function listRoles({ members, leaderId }: ClusterState) {
  return { leaderId, members: members.map(({ id, isLearner }) => `${id} ${isLearner}`).sort() };
}
