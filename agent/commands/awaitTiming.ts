/** Waits until this agent has restarted its member for a new timing (`restartForSettings.ts`). */

import { sameTiming } from '#model/process/timing.ts';
import { Fault } from '#model/reports/faults.ts';
import type { Tuning } from '../duties/runtime/services/tuning.ts';
import { judge } from '../duties/runtime/view/observe.ts';
import { poll } from '../host/poll.ts';
import type { Commands, TimedMember } from '../protocol.ts';
import type { AwaitHealthyContext } from './awaitHealthy.ts';
import type { CommandContext } from './commandContext.ts';

const pollMs = 300;

export type AwaitTimingContext = Pick<CommandContext, 'identity' | 'observe' | 'receivedAtMs'> &
  Pick<AwaitHealthyContext, 'withDataMs'> & { readonly tuning: Pick<Tuning, 'current' | 'isPending'> };

/** @throws Fault `MemberNotHealthy` at the deadline, with what is missing */
export async function awaitTiming(
  { timing, timeoutMs }: Commands['awaitTiming']['input'],
  { identity, observe, receivedAtMs, withDataMs, tuning }: AwaitTimingContext,
): Promise<TimedMember> {
  let members = 1;
  const interval = `the heartbeat interval of ${timing.heartbeatIntervalMs} ms`;
  const attempt = async (): Promise<TimedMember | string> => {
    const known = sameTiming(tuning.current()?.timing, timing);
    const applied = known && !tuning.isPending();
    const observation = await observe();
    const health = judge(observation);
    // While its own etcd restarts, it lists no members.
    members = Math.max(members, observation.member?.members.length ?? 0);
    const waitedMs = Math.round(performance.now() - receivedAtMs);
    if (!known) return `has not read ${interval} from the DynamoDB table`;
    if (!applied) return `has not restarted with ${interval}: all other members must be healthy first`;
    if (health.verdict !== 'healthy') return `runs with ${interval} and is not healthy: ${health.reasons.join('; ')}`;
    return { member: identity.instanceId, waitedMs };
  };
  // Members restart one after the other, and this one may be the last. Each of them reads the same data when it starts.
  const patience = { everyMs: pollMs, withinMs: () => timeoutMs + members * withDataMs(0), sinceMs: receivedAtMs };
  return poll(patience, attempt, (why) => new Fault('MemberNotHealthy', `${identity.instanceId} ${why}`));
}
