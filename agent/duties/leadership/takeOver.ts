/** Takes the leadership from a member whose agent does not run the leader's duties. Its etcd keeps running. */
import type { LeadershipRecord } from '#model/record/record.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { moveLeaderFrom } from '#model/rules/successors.ts';
import { listTakeoverTimes, rankForTakeover } from '#model/rules/takeover.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { describeError } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { findPeer, type Peer } from '../runtime/view/peers.ts';
import { handOver } from './handOver.ts';

/** A move of the leadership to this member that etcd can make. */
export interface PossibleTakeover {
  readonly own: KnownMember;
  readonly leader: KnownMember;
  /** The leader's etcd, which gets the request. */
  readonly peer: Peer;
  readonly choice: 'first' | 'second';
}

/** Returns null if this member must not lead, is about to restart, or the leader cannot hand over. */
export function findPossibleTakeover(state: ClusterState | null, instanceId: string): PossibleTakeover | null {
  const leader = state?.members.find(({ id }) => id === state.leaderId);
  const own = state?.members.find(({ name }) => name === instanceId);
  if (state === null || leader === undefined || own === undefined) return null;
  const choice = rankForTakeover(own.id, leader.id, state.members, state.drained);
  const peer = findPeer(state.peers, leader);
  if (choice === null || peer === undefined || compareVersions(peer.version, moveLeaderFrom) < 0) return null;
  return { own, leader, peer, choice };
}

/**
 * Claims the takeover in the record, and moves the leadership.
 * @param leadership the item as it was when this agent began to doubt. If another agent has claimed since, nothing moves
 * @returns whether this member leads
 */
export async function takeOver(
  { own, leader, peer }: PossibleTakeover,
  { why, leadership }: { readonly why: string; readonly leadership: LeadershipRecord | null },
  { record, etcd, log, interventions }: Pick<AgentContext, 'record' | 'interventions' | 'etcd' | 'log'>,
): Promise<boolean> {
  if ((await interventions.readObstacle('takeover', listTakeoverTimes(leadership))) !== null) return false;
  if (!(await record.claimTakeover(leadership, leader.name))) return false;
  log('taking over the leadership', { from: leader.name, why }, 'warn');
  const access = { membership: etcd.membership, interventions, log };
  if (!(await handOver({ leader: peer, to: own.id, move: 'takeover', why }, access))) return false;
  await record
    .audit({ what: `leadership moved to ${own.name}`, why })
    .catch((error: Error) => log('takeover not in the audit trail', { reason: describeError(error) }, 'error'));
  return true;
}
