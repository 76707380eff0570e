/**
 * Computes etcd's `HashKV` of a large database, during which this member serves nothing. So it first leaves the client
 * DNS records and hands over the leadership, as for a restart. etcd keeps running: its index is part of the evidence.
 */
import type { HashOutcome } from '#model/data/hashRequests.ts';
import { Compacted } from '#model/data/memberData.ts';
import { readHash } from '../../clients/etcd/etcdHash.ts';
import { etcdUptimeSeconds } from '../../clients/etcd/etcdMetrics.ts';
import { describeError, logIfProgrammingError } from '../../host/errors.ts';
import { repeatDuring } from '../../host/repeatDuring.ts';
import type { ComputeHash } from '../comparison/fileHash/answerRequests.ts';
import type { Draining } from '../dns/drain.ts';
import type { AgentContext } from '../runtime/context.ts';
import { decideRestartStep, restartAndUndrain } from './restartForDuty.ts';
import type { Restart } from './restartMember.ts';

const retryAfterMs = 2_000;
/** The cluster needs this member while another one is down. After half a minute, the comparison does without its hash. */
const mostObstacles = 15;
const renewTurnEveryMs = 10_000;

export function createHashAside(
  context: AgentContext,
  draining: Draining,
  uptimeSeconds = etcdUptimeSeconds,
): ComputeHash {
  const { identity, supervisor, readClusterView, observe, clock } = context;
  const { instanceId, address } = identity;

  async function hashAside(revision: number, deadlineMs: number): Promise<HashOutcome> {
    const progress = { handedOver: false, drained: false };
    let obstacles = 0;
    let outcome: HashOutcome | null = null;
    async function hash(): Promise<HashOutcome> {
      const leftMs = Math.floor(deadlineMs - clock.monotonicMs());
      if (leftMs <= 0) throw new Error('the time was over before etcd could begin');
      return { state: 'hashed', ...(await readHash({ address, version: supervisor.version ?? '' }, revision, leftMs)) };
    }
    const next: Restart['next'] = async () => {
      const view = await readClusterView();
      return { view, step: decideRestartStep('hash', view, { instanceId, handedOver: progress.handedOver }) };
    };
    const restart: Restart['restart'] = async (turn) => {
      // The hash cannot be stopped, also if the turn is lost.
      outcome = await repeatDuring(hash(), renewTurnEveryMs, () => turn.renew().catch(logIfProgrammingError));
    };
    for (; clock.monotonicMs() < deadlineMs; await clock.sleep(retryAfterMs)) {
      const withheld = await context.interventions.readObstacle('hash');
      if (withheld !== null) return { state: 'failed', reason: withheld };
      const { step } = await next();
      if (step.action === 'wait' && ++obstacles > mostObstacles) return { state: 'failed', reason: step.reason };
      if (step.action === 'wait') continue;
      const plan = { purpose: `hash ${instanceId}`, next, restart, observe };
      await restartAndUndrain(plan, progress, { ...context, ...draining, uptimeSeconds });
      if (outcome !== null) return outcome;
    }
    return { state: 'failed', reason: 'this member could not leave its clients in time' };
  }

  return (revision, timeoutMs) =>
    hashAside(revision, clock.monotonicMs() + timeoutMs).catch((error: Error) =>
      error instanceof Compacted ? { state: 'compacted' } : { state: 'failed', reason: describeError(error) },
    );
}
