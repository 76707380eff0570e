/** Removes this instance's member from the cluster, through another member. */

import { canPause } from '#etcd/rules/knownMembers.ts';
import type { LeaveStep } from '#etcd/rules/leaveStep.ts';
import type { ClusterState } from '../view/clusterView.ts';
import { etcdOverHttp } from '../view/etcdAccess.ts';
import { changesThrough, type Peer, peerOf } from '../view/peers.ts';
import type { LeaveOptions } from './leaveOptions.ts';
import type { TurnInHand } from './membershipTurns.ts';
import { recordRemoval, requestRemoval } from './removeMember.ts';

/**
 * @returns false if no other member can take the request
 * @throws Error if the member may not have been removed. etcd then runs, with the same data
 */
export async function removeOwn(
  options: LeaveOptions,
  step: Extract<LeaveStep, { action: 'remove' }>,
  seen: ClusterState,
  turn: TurnInHand,
): Promise<boolean> {
  const { identity, supervisor, etcd = etcdOverHttp } = options;
  const others = seen.peers.filter(({ address }) => address !== identity.address);
  const first = changesThrough({ ...seen, peers: others });
  if (first === undefined) return false;
  let through = null as Peer | null;
  const removeThrough = async (peer: Peer) => {
    await requestRemoval(options, turn, { memberId: step.memberId, through: peer });
    through = peer;
  };
  if (step.stopsFirst && noteStop(options))
    await supervisor.swap(async () => {
      // etcd waits several seconds for its watches before it exits.
      await turn.renew();
      await removeThrough(withQuorum(step.memberId, seen, await etcd.peers(others.map(({ address }) => address))));
      return null;
    });
  // The supervisor does not swap an etcd that it no longer runs.
  if (through === null) await removeThrough(first);
  const why = 'Auto Scaling terminates its instance';
  const removal = { memberId: step.memberId, members: seen.members, through: through ?? first };
  await recordRemoval(options, { ...removal, what: step.reason, why, details: { decision: step } });
  return true;
}

/** Notes the attempt, so that the next one removes the member first, also after a crash. @returns whether it is noted */
function noteStop({ notes, log }: LeaveOptions): boolean {
  try {
    notes.noteStoppedToLeave();
    return true;
  } catch (error) {
    log('etcd is not stopped before its removal', { error: (error as Error).message }, 'warn');
    return false;
  }
}

/**
 * Checks the quorum again: etcd does not check it for the removal of a member that is down, and a request that it
 * cannot commit now may be committed once this member is back.
 * @returns the member that takes the request @throws Error if another member has failed while etcd stopped
 */
function withQuorum(memberId: string, seen: ClusterState, peers: readonly Peer[]): Peer {
  const members = seen.members.map((one) => ({
    ...one,
    healthy: one.healthy && peerOf(peers, one)?.healthy === true,
  }));
  const through = changesThrough({ members, peers, leaderId: peers[0]?.leaderId ?? null });
  if (through !== undefined && canPause(memberId, members)) return through;
  throw new Error('the other members have no quorum without this one, so its etcd starts again');
}
