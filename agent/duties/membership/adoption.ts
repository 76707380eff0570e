/**
 * The duties of the agents while the cluster has old and new members. They do not depend on a running execution: an
 * adoption can wait for the operator for days.
 */

import { findOldInstance, hasReached, isMixed, parseEndpointAddress } from '#model/record/adoption.ts';
import { selectHealthyVoters, selectSide, whyRemovalIsUnsafe } from '#model/rules/adoptionSteps.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { findFirstAnswering } from '../../clients/etcd/currentClient.ts';
import { describeError } from '../../host/errors.ts';
import { reconcileDns } from '../dns/clusterDns.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { TurnInHand } from '../runtime/membershipTurns.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { readPauseReason } from '../runtime/view/operationLock.ts';
import { choosePeerForChanges, findPeer } from '../runtime/view/peers.ts';
import { noteForeignVoters } from './foreignVoters.ts';
import { holdLockKeys } from './oldLockKeys.ts';
import { removeMember } from './removeMember.ts';

/** Returns the round of the duty. It no longer reads the record once the cluster has members of its own for good. */
export function createAdoptionWatch(context: AgentContext) {
  let isOver = false;
  return async (): Promise<ClusterState | null> => {
    if (isOver) return null;
    const hadMember = context.disk.hasMember();
    const adoption = await context.record.read('adoption');
    isOver = hadMember && (adoption === null || hasReached(adoption, 'adopted'));
    return isMixed(adoption) ? watchAdoption(context) : null;
  };
}

/** Runs one round, in every agent. Returns the state of the cluster if this agent acts for an old leader. */
export async function watchAdoption(context: AgentContext): Promise<ClusterState | null> {
  const { identity, record, readClusterView, dns } = context;
  if (!isMixed(await record.read('adoption'))) return null;
  const { state } = await readClusterView();
  if (state === null) return null;
  await holdLockKeys(state, context);
  await removeTerminated(state, context);
  // An old leader has no agent.
  const [deputy] = selectHealthyVoters(selectSide('new', state.members)).map(({ name }) => name);
  const isOldLeader = selectSide('old', state.members).some(({ id }) => id === state.leaderId);
  if (!isOldLeader || deputy !== identity.instanceId) return null;
  await noteForeignVoters(state, context);
  await reconcileDns(dns, state, { paused: (await readPauseReason('dns', record)) !== null });
  return state;
}

/**
 * Removes an old member whose instance is terminated. The lock key prevents the old leader from doing that, and from
 * 3.1 on etcd adds no member while a voter is down.
 */
async function removeTerminated(state: ClusterState, context: AgentContext): Promise<void> {
  for (const { id, name } of selectSide('old', state.members).filter(({ healthy }) => !healthy)) {
    const instanceId = state.adoption ? findOldInstance(state.adoption.old, name) : undefined;
    if (instanceId === undefined) continue;
    // EC2 forgets a terminated instance after an hour.
    if (((await context.instances.byId(instanceId))?.state ?? 'terminated') !== 'terminated') continue;
    await context.turns.take(`remove ${id}`, async (turn) => {
      const { state: stateInTurn } = await context.readClusterView('fresh');
      const dead = stateInTurn?.members.find((member) => member.id === id && !member.healthy);
      if (stateInTurn === null || dead === undefined || whyRemovalIsUnsafe(stateInTurn, dead) !== null)
        return { changed: false, result: null };
      await removeForAdoption(dead, `its instance ${instanceId} is terminated`, stateInTurn, turn, context);
      return { changed: true, result: null };
    });
  }
}

/**
 * Removes a member through another one.
 * @throws Error as EtcdMembership.remove
 */
export async function removeForAdoption(
  member: KnownMember,
  why: string,
  state: ClusterState,
  turn: TurnInHand,
  context: Pick<AgentContext, 'record' | 'log' | 'etcd'>,
): Promise<void> {
  const through = choosePeerForChanges({
    ...state,
    peers: state.peers.filter((peer) => peer !== findPeer(state.peers, member)),
  });
  if (through === undefined) throw new Error('no other member answers a linearizable read');
  const what = `${member.foreign ? 'old' : 'new'} member ${member.name || member.id} removed`;
  const removal = { memberId: member.id, members: state.members, through, what, why };
  await removeMember(context, turn, { ...removal, details: { what, why } });
}

const prepareEveryMs = 60_000;
const callTimeoutMs = 1_500;

/**
 * Returns a function that tells why an instance without a member waits for AdoptCluster; null if it does not. Meanwhile
 * the instance installs the release of the old cluster.
 */
export function createAdoptionWait({ record, releases, transport, clock }: AgentContext) {
  let prepared: { readonly reason: string; readonly atMs: number } | null = null;

  async function prepare(endpoints: readonly string[]): Promise<string> {
    await transport.trustOldCluster();
    const { version } = await findFirstAnswering(endpoints.map(parseEndpointAddress), callTimeoutMs);
    await releases.install(version);
    return `etcd ${version}, the release of the old cluster, is installed`;
  }

  /** @param isAdopted whether the bootstrap record is that of an adoption */
  return async (isAdopted: boolean): Promise<string | null> => {
    if (isAdopted && hasReached(await record.read('adoption'), 'joining')) return null;
    const { adopt } = (await record.read('settings')) ?? {};
    if (adopt === undefined) return isAdopted ? 'the adoption was rolled back' : null;
    if (prepared === null || clock.monotonicMs() - prepared.atMs >= prepareEveryMs) {
      const reason = await prepare(adopt.endpoints).catch(
        (error: Error) => `it is not prepared: ${describeError(error)}`,
      );
      prepared = { reason, atMs: clock.monotonicMs() };
    }
    return prepared.reason;
  };
}
