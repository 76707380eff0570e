import { type StopFacts, type StopPurpose, whyNotStop } from '#model/rules/stopping.ts';
import { planHandOver } from '#model/rules/successors.ts';
import { pollUntil } from '../../host/poll.ts';
import type { Draining } from '../dns/drain.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { ClusterView } from '../runtime/view/clusterView.ts';
import {
  type Restart,
  type RestartContext,
  type RestartProgress,
  type RestartStep,
  readNextStep,
  restartMember,
} from './restartMember.ts';
import { toStopFacts } from './stopFacts.ts';

interface DutyRestart extends Omit<Restart, 'awaitHealthy'>, Pick<AgentContext, 'observe'> {
  /** Milliseconds that this start takes longer than others. */
  readonly extraMs?: number;
}

const pollMs = 200;
/** How long a restarted member may take before only the leader's agent puts it back into the client DNS records. */
const undrainWithinMs = 300_000;

/** Returns why the member was not restarted; null if it was. */
export async function restartAndUndrain(
  { observe, extraMs = 0, ...restart }: DutyRestart,
  progress: RestartProgress,
  context: AgentContext & Draining & Pick<RestartContext, 'uptimeSeconds'>,
): Promise<string | null> {
  const { clock, etcd } = context;
  async function awaitHealthy(deadlineMs: number): Promise<void> {
    const patience = { everyMs: pollMs, withinMs: deadlineMs - clock.monotonicMs(), clock };
    await pollUntil(patience, observe, ({ status }) => status.readAndWrite.ok);
  }
  try {
    // Taking the turn would already drain the member.
    const { step } = await readNextStep(restart, context);
    if (step.action === 'wait') return step.reason;
    return await restartMember({ ...restart, awaitHealthy }, progress, { ...context, membership: etcd.membership });
  } finally {
    if (progress.drained) {
      await awaitHealthy(clock.monotonicMs() + undrainWithinMs + extraMs);
      const { state } = await context.readClusterView();
      if (state !== null) await context.undrain(state);
    }
  }
}

export function waitBecause(reason: string): RestartStep {
  return { action: 'wait', reason };
}

interface RestartingMember extends Pick<StopFacts, 'mayRestoreLeader'>, Pick<RestartProgress, 'handedOver'> {
  readonly instanceId: string;
}

export function decideRestartStep(
  purpose: StopPurpose,
  view: ClusterView,
  { instanceId, handedOver, mayRestoreLeader = false }: RestartingMember,
): RestartStep {
  const facts = { ...toStopFacts(view, instanceId), mayRestoreLeader };
  const stop = { purpose, facts };
  const obstacle = whyNotStop(purpose, facts);
  if (view.state === null) return obstacle === null ? { action: 'restart', stop } : waitBecause(view.reason);
  if (facts.ownId === null) return waitBecause('this instance is not a member yet');
  if (obstacle !== null) return waitBecause(obstacle);
  const handOver = handedOver ? null : planHandOver(facts.ownId, view.state.version, view.state);
  return handOver?.action === 'wait' ? handOver : { ...(handOver ?? { action: 'restart' }), stop };
}
