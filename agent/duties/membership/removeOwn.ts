/** Removes this instance's member from the cluster, through another member. */

import type { LeaveStep } from '#model/rules/leaveStep.ts';
import { whyNotStop } from '#model/rules/stopping.ts';
import { describeError } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { TurnInHand } from '../runtime/membershipTurns.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { choosePeerForChanges, findPeer, type Peer } from '../runtime/view/peers.ts';
import { recordRemoval, requestRemoval } from './removeMember.ts';

/**
 * @returns false if no other member can take the request
 * @throws Error if the member may not have been removed. etcd then runs, with the same data
 */
export async function removeOwn(
  context: AgentContext,
  step: Extract<LeaveStep, { action: 'remove' }>,
  state: ClusterState,
  turn: TurnInHand,
): Promise<boolean> {
  const { identity, supervisor, interventions, etcd } = context;
  const others = state.peers.filter(({ address }) => address !== identity.address);
  const first = choosePeerForChanges({ ...state, peers: others });
  if (first === undefined) return false;
  let through = null as Peer | null;
  const removeThrough = async (peer: Peer) => {
    await requestRemoval(context, turn, { memberId: step.memberId, through: peer });
    through = peer;
  };
  const stop = { purpose: 'removal', facts: { ownId: step.memberId, members: state.members } } as const;
  if (step.stopsFirst && (await interventions.clearStop(stop)) === null && noteStop(context))
    await supervisor.swap('removal', async () => {
      // etcd waits several seconds for its watches before it exits.
      await turn.renew();
      await removeThrough(
        requireQuorumWithout(step.memberId, state, await etcd.peers(others.map(({ address }) => address))),
      );
      return null;
    });
  // The supervisor does not swap an etcd that it no longer runs.
  if (through === null) await removeThrough(first);
  const why = 'Auto Scaling terminates its instance';
  const removal = { memberId: step.memberId, members: state.members, through: through ?? first };
  await recordRemoval(context, { ...removal, what: step.reason, why, details: { decision: step } });
  return true;
}

/** Notes the attempt, so that the next one removes the member first, also after a crash. Returns whether it is noted. */
function noteStop({ notes, log }: AgentContext): boolean {
  try {
    notes.noteStoppedToLeave();
    return true;
  } catch (error) {
    log('etcd is not stopped before its removal', { error: describeError(error) }, 'warn');
    return false;
  }
}

/**
 * Checks the quorum again: etcd does not check it for the removal of a member that is down, and a request that it
 * cannot commit now may be committed once this member is back.
 * @returns the member that takes the request
 * @throws Error if another member has failed while etcd stopped
 */
function requireQuorumWithout(memberId: string, state: ClusterState, peers: readonly Peer[]): Peer {
  const members = state.members.map((one) => ({
    ...one,
    healthy: one.healthy && findPeer(peers, one)?.healthy === true,
  }));
  const through = choosePeerForChanges({ members, peers, leaderId: peers[0]?.leaderId ?? null });
  if (through !== undefined && whyNotStop('removal', { ownId: memberId, members }) === null) return through;
  throw new Error('the other members have no quorum without this one, so its etcd starts again');
}
