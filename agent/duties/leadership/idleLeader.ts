/**
 * Takes over the leadership after minutes in which the leader's agent has not noted its duties. This covers what
 * silentLeader.ts cannot see: an agent that gets no view of the cluster, and a member that this cluster did not start,
 * which has no agent.
 */

import type { LeadershipRecord } from '#model/record/record.ts';
import { nameMember } from '#model/rules/knownMembers.ts';
import { idleAllowedMs } from '#model/rules/takeover.ts';
import type { AgentContext } from '../runtime/context.ts';
import { findPossibleTakeover, takeOver } from './takeOver.ts';

/** The leader's agent writes its note about once a minute. */
const lateAfterMs = 105_000;

interface Idleness {
  /** The leader and the time of its last note. */
  readonly note: string;
  /** Since when this agent has read the same. */
  readonly sinceMs: number;
  /** The item at that time. */
  readonly leadership: LeadershipRecord | null;
}

/** Returns one round, to be called about twice a minute in the agent of every member. */
export function createIdleLeaderWatch(context: AgentContext): () => Promise<void> {
  const { identity, record, readClusterView, clock } = context;
  let idle: Idleness | null = null;

  return async () => {
    const before = idle;
    // The time starts again after a failure: then AWS may not answer the leader's agent either.
    idle = null;
    // Before a takeover, this agent must show that it reaches EC2 and Auto Scaling itself.
    const isLate = before !== null && clock.monotonicMs() - before.sinceMs >= lateAfterMs;
    const [{ state }, last] = await Promise.all([
      readClusterView(isLate ? 'instances' : 'members'),
      record.read('duties'),
    ]);
    if (state === null) return;
    const note = `${state.leaderId} ${last?.at}`;
    idle =
      before?.note === note
        ? before
        : { note, sinceMs: clock.monotonicMs(), leadership: await record.read('leadership') };
    const possible = findPossibleTakeover(state, identity.instanceId);
    if (possible === null) return;
    const afterMs = possible.choice === 'first' ? idleAllowedMs : 2 * idleAllowedMs;
    if (clock.monotonicMs() - idle.sinceMs < afterMs) return;
    const { leader } = possible;
    const { leadership } = idle;
    idle = null;
    const why = leader.foreign
      ? `${nameMember(leader)} leads, but has no agent, because this cluster did not start it`
      : `the agent of ${leader.name} has not run the leader's duties for ${afterMs / 60_000} minutes: it hangs, or does not reach AWS`;
    await takeOver(possible, { why, leadership }, context);
  };
}
