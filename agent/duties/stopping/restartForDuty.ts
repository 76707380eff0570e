/** Restarts of this member that its agent decides itself: when they are allowed, and the return to the clients. */
import { canPause, selectOwnMembers } from '#model/rules/knownMembers.ts';
import { moveLeaderFrom, selectPreferredSuccessors, whyNoSuccessor } from '#model/rules/leadership.ts';
import { compareVersions } from '#model/versions/versions.ts';
import type { Draining } from '../dns/drain.ts';
import type { AgentContext } from '../ground/context.ts';
import type { ClusterView } from '../ground/view/clusterView.ts';
import {
  type Restart,
  type RestartContext,
  type RestartProgress,
  type RestartStep,
  restartMember,
} from './restartMember.ts';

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
    while (!(await observe()).status.readAndWrite.ok && clock.monotonicMs() < deadlineMs) await clock.sleep(pollMs);
  }
  try {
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

/**
 * Allows the restart while all other voters of this cluster are healthy and the remaining voters are a quorum, so that
 * a wrong setting stops only one member. With the alarm NOSPACE the quorum is enough: a higher quota ends the alarm.
 */
export function decideRestartStep(
  view: ClusterView,
  instanceId: string,
  handedOver: boolean,
  alarms: readonly string[],
): RestartStep {
  if (view.state === null) return waitBecause(view.reason);
  const { members, leaderId, version } = view.state;
  const own = members.find(({ name }) => name === instanceId);
  if (own === undefined) return waitBecause('this instance is not a member yet');
  const others = members.filter(({ id, isLearner }) => id !== own.id && !isLearner);
  const down = selectOwnMembers(others).find(({ healthy }) => !healthy);
  if (down !== undefined && !alarms.includes('NOSPACE')) return waitBecause(`${down.name || down.id} is not healthy`);
  if (others.length > 0 && !canPause(own.id, members)) return waitBecause('the other members are no quorum');
  const successors = others.filter(({ healthy }) => healthy);
  const leads = leaderId === own.id && successors.length > 0;
  if (leads && !handedOver && compareVersions(version, moveLeaderFrom) >= 0) {
    const reason = whyNoSuccessor(successors);
    return reason === null
      ? { action: 'handOver', to: selectPreferredSuccessors(successors, members) }
      : waitBecause(reason);
  }
  return { action: 'restart' };
}
