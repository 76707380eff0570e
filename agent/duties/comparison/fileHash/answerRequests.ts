/** Hashes the database file of this member when an agent requests that. */
import type { HashOutcome, HashRequest } from '#model/data/hashRequests.ts';
import type { Fields } from '#model/record/items.ts';
import { getDatabasePath } from '../../../restore/database.ts';
import type { AgentContext } from '../../ground/context.ts';
import { type HashFile, hashByChild } from './hashProcess.ts';

/** Returns one round, to be called every few seconds. */
export function createHashAnswering(context: AgentContext, hashFile: HashFile = hashByChild): () => Promise<void> {
  let answeredAt: string | null = null;
  return async () => {
    const request = await context.record.readHashRequest();
    if (request === null || request.at === answeredAt) return;
    await answerRequest(context, request, hashFile);
    answeredAt = request.at;
  };
}

/** Notes in the record that this agent has begun, and then the outcome. */
async function answerRequest(
  { record, observe, layout, clock, log }: AgentContext,
  { at: requestedAt, revision, timeoutMs }: Fields<HashRequest>,
  hashFile: HashFile,
): Promise<void> {
  const { member, status } = await observe();
  const leftMs = Math.ceil(Date.parse(requestedAt) + timeoutMs - clock.awsMs());
  const memberId = member?.id ?? null;
  if (memberId === null || status.learner || leftMs <= 0) return;
  const answer = (outcome: HashOutcome) => record.writeHash({ requestedAt, revision, memberId, outcome });
  await answer({ state: 'reading' });
  const beganMs = clock.monotonicMs();
  const outcome = await hashFile({ database: getDatabasePath(layout.dataDir), revision }, leftMs);
  const tookMs = Math.round(clock.monotonicMs() - beganMs);
  log('database file hashed', { revision, ...outcome, tookMs }, outcome.state === 'failed' ? 'warn' : 'info');
  await answer(outcome);
}
