/**
 * Takes over the leadership if the leader's agent does not run its duties: it hangs, is gone, or does not reach AWS.
 * Only the leader's agent archives writes, updates DNS, removes dead members and frees space. etcd itself keeps
 * running. A member that this cluster did not start has no agent.
 */

import { called } from '#etcd/rules/knownMembers.ts';
import { moveLeaderFrom, takeoverAfterMs } from '#etcd/rules/leadership.ts';
import { compareVersions } from '#etcd/versions/versions.ts';
import type { AgentContext } from '../context.ts';
import { peerOf } from '../view/peers.ts';
import { handOver } from './handOver.ts';

/** The leader's agent writes its note about once a minute. */
const lateAfterMs = 105_000;

/** Returns one round, to be called about twice a minute in the agent of every member. */
export function createIdleLeaderWatch(context: AgentContext): () => Promise<void> {
  const { identity, record, readClusterView, log, etcd, clock } = context;
  /** The leader and its last note, and since when this agent has read the same. */
  let idle: { readonly note: string; readonly sinceMs: number } | null = null;

  return async () => {
    const before = idle;
    // The time starts again after a failure: then AWS may not answer the leader's agent either.
    idle = null;
    // Before a takeover, this agent must show that it reaches EC2 and Auto Scaling itself.
    const isLate = before !== null && clock.monotonicMs() - before.sinceMs >= lateAfterMs;
    const [{ seen }, last] = await Promise.all([
      readClusterView(isLate ? 'instances' : 'members'),
      record.readDuties(),
    ]);
    const leader = seen?.members.find(({ id }) => id === seen.leaderId);
    const own = seen?.members.find(({ name }) => name === identity.instanceId);
    if (seen === null || leader === undefined || own === undefined) return;
    const note = `${leader.id} ${last?.at}`;
    idle = before?.note === note ? before : { note, sinceMs: clock.monotonicMs() };
    const afterMs = takeoverAfterMs(own.id, leader.id, seen.members);
    const peer = peerOf(seen.peers, leader);
    if (afterMs === null || clock.monotonicMs() - idle.sinceMs < afterMs || peer === undefined) return;
    if (compareVersions(peer.version, moveLeaderFrom) < 0) return;
    idle = null;
    const why = leader.foreign
      ? `${called(leader)} leads, but has no agent, because this cluster did not start it`
      : `the agent of ${leader.name} has not run the leader's duties for ${afterMs / 60_000} minutes: it hangs, or does not reach AWS`;
    log('taking over the leadership', { from: leader.name, why }, 'warn');
    await record.relieve(leader.name);
    const moved = await handOver(own.id, { ...peer, membership: etcd.membership, log });
    if (moved) await record.audit({ what: `leadership moved to ${own.name}`, why });
  };
}
