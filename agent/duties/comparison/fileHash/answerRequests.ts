/** Hashes this member's data when an agent requests that. */

import type { HashOutcome, HashRequest } from '#model/data/hashRequests.ts';
import type { Fields } from '#model/record/items.ts';
import { getDatabasePath } from '#storage/bbolt/database.ts';
import { fallBackTo } from '../../../host/errors.ts';
import { repeatDuring } from '../../../host/repeatDuring.ts';
import type { AgentContext } from '../../runtime/context.ts';
import { type HashFile, hashByChild } from './hashProcess.ts';

/** Never throws: a failure is an outcome. */
export type ComputeHash = (revision: number, timeoutMs: number) => Promise<HashOutcome>;

const checkRequestEveryMs = 5_000;

/** Returns one round, to be called every few seconds. */
export function createHashAnswering(
  context: AgentContext,
  hashByEtcd: ComputeHash,
  hashFile: HashFile = hashByChild,
): () => Promise<void> {
  /** Gives up once a later request has replaced this one: its agent no longer waits for the hash. */
  function hashUntilReplaced({ at, revision }: HashRequest, timeoutMs: number): Promise<HashOutcome> {
    const replaced = new AbortController();
    async function checkRequest(): Promise<void> {
      const newest = await context.record.read('hash-request').catch(fallBackTo(null));
      if (newest !== null && newest.at > at) replaced.abort();
    }
    const task = { database: getDatabasePath(context.layout.dataDir), revision };
    return repeatDuring(hashFile(task, timeoutMs, replaced.signal), checkRequestEveryMs, checkRequest);
  }
  let answeredAt: string | null = null;
  return async () => {
    const request = await context.record.read('hash-request');
    if (request === null || request.at === answeredAt) return;
    const ofFile: ComputeHash = (_, timeoutMs) => hashUntilReplaced(request, timeoutMs);
    await answerRequest(context, request, request.byEtcd ? hashByEtcd : ofFile);
    answeredAt = request.at;
  };
}

/** Notes in the record that this agent has begun, and then the outcome. */
async function answerRequest(
  { record, observe, clock, log }: AgentContext,
  { at: requestedAt, revision, timeoutMs, byEtcd }: Fields<HashRequest>,
  computeHash: ComputeHash,
): Promise<void> {
  const { member, status } = await observe();
  const leftMs = Math.ceil(Date.parse(requestedAt) + (byEtcd?.timeoutMs ?? timeoutMs) - clock.awsMs());
  const memberId = member?.id ?? null;
  if (memberId === null || status.learner || leftMs <= 0) return;
  if (byEtcd !== undefined && byEtcd.memberId !== memberId) return;
  const answer = (outcome: HashOutcome) => record.writeHash({ requestedAt, revision, memberId, outcome });
  await answer({ state: 'reading' });
  const beganMs = clock.monotonicMs();
  const outcome = await computeHash(revision, leftMs);
  const tookMs = Math.round(clock.monotonicMs() - beganMs);
  const event = byEtcd ? 'database hashed by etcd' : 'database file hashed';
  log(event, { revision, ...outcome, tookMs }, outcome.state === 'failed' ? 'warn' : 'info');
  await answer(outcome);
}
