/** The steps of AdoptCluster. Each one derives its work from the members and the record, so any agent can repeat it. */

import { longestPropagationMs } from '#model/dns/propagation.ts';
import { type AdoptionRecord, hasReached } from '#model/record/adoption.ts';
import { decideRemoval, selectHealthyVoters, selectSide } from '#model/rules/adoptionSteps.ts';
import { type KnownMember, nameMember } from '#model/rules/knownMembers.ts';
import { chooseSuccessors, moveLeaderFrom } from '#model/rules/successors.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { createHostedZone } from '../clients/aws/hostedZone.ts';
import { findFirstAnswering } from '../clients/etcd/currentClient.ts';
import { addAgentUser, deleteAgentUser } from '../clients/etcd/etcdUsers.ts';
import { buildDnsFacts } from '../duties/dns/clusterDns.ts';
import { awaitWithdrawn } from '../duties/dns/withdrawal.ts';
import { handOver } from '../duties/leadership/handOver.ts';
import { removeForAdoption } from '../duties/membership/adoption.ts';
import { holdLockKeys, releaseLockKeys, whyOldLeaderMayRemove } from '../duties/membership/oldLockKeys.ts';
import type { WrittenSets } from '../duties/runtime/services/dns.ts';
import type { ClusterState } from '../duties/runtime/view/clusterView.ts';
import { findPeer } from '../duties/runtime/view/peers.ts';
import type { AdoptionStep, Round } from '../protocol.ts';
import { type AdoptionContext, requireAdoption, retry, retryWithState } from './adoptionContext.ts';
import { requireLock } from './commandContext.ts';

const callTimeoutMs = 1_500;

export async function holdOldCluster(step: AdoptionStep, context: AdoptionContext): Promise<object> {
  const adoption = await requireAdoption(context);
  if (adoption.old.needsUser && adoption.phase === 'preparing')
    await retry('the user of the agents was not created', step, context, async () => {
      const member = await findAnsweringOldMember(adoption, context);
      await addAgentUser(member, () => context.oldAccess.credentials(member));
      return {};
    });
  return retryWithState('the old cluster is not ready for new members', step, context, async (state) => {
    await holdLockKeys(state, context);
    return (await whyOldLeaderMayRemove(state, context.identity.cluster, context.clock.awsMs())) ?? {};
  });
}

export function awaitNewVoter(step: AdoptionStep, context: AdoptionContext): Promise<Round> {
  return retryWithState('no further instance has joined', step, context, async ({ members, settings }) => {
    const joined = selectHealthyVoters(selectSide('new', members)).length;
    const isDone = joined >= settings.members;
    if (isDone || joined >= step.round) return { round: joined + 1, isDone };
    const down = members
      .filter(({ healthy }) => !healthy)
      .map((one) => `; ${nameMember(one)} is not healthy (member ID ${one.id})`);
    return `${joined} of ${settings.members} are healthy voters${down.join('')}`;
  });
}

export function takeLeadership(step: AdoptionStep, context: AdoptionContext): Promise<object> {
  return retryWithState('the leadership was not transferred to a new member', step, context, async (state) => {
    const own = selectHealthyVoters(selectSide('new', state.members));
    const isImpossible = compareVersions(state.version, moveLeaderFrom) < 0;
    return isImpossible || own.some(({ id }) => id === state.leaderId) ? {} : moveLeader(own, state, context);
  });
}

/** Ends once the clients of the old names get only the members of the side that stays. */
export function switchOldNames(step: AdoptionStep, context: AdoptionContext): Promise<object> {
  const { aws, dns, clock, log, readClusterView, receivedAtMs } = context;
  async function write(): Promise<WrittenSets> {
    await requireLock(context);
    const view = await readClusterView();
    if (view.state === null) throw new Error(view.reason);
    return dns.reconcileOldNames(buildDnsFacts(view.state));
  }
  return retryWithState('the old DNS records were not changed', step, context, async (state) => {
    const facts = buildDnsFacts(state);
    if (facts.oldNames === undefined) return {};
    const { adoption, hostedZoneId: zoneId, domain } = facts.oldNames;
    const before = hasReached(adoption, 'leaving') ? [facts] : adoption.old.records;
    const ttlSeconds = Math.max(0, ...before.map((one) => one.ttlSeconds ?? 0));
    // The state's timeout allows for the longest TTL.
    const untilMs = receivedAtMs + step.timeoutMs + longestPropagationMs + ttlSeconds * 1_000;
    const withdrawal = { zoneId, domain, ttlSeconds, isWithdrawn: () => true, write };
    const [result] = await awaitWithdrawn([withdrawal], { wait: clock.sleep, untilMs }, createHostedZone(aws), clock);
    if (result?.verdict === 'failed') return result.reason;
    log(`old names ${result?.verdict}`, { ...result }, result?.verdict === 'visible' ? 'info' : 'warn');
    return {};
  });
}

export async function removeAdoptionMember(step: AdoptionStep, context: AdoptionContext): Promise<Round> {
  const { phase } = await requireAdoption(context);
  if (phase !== 'removing' && phase !== 'leaving') throw new Error(`no member is removed in the phase ${phase}`);
  const side = phase === 'removing' ? 'old' : 'new';
  const decide = (state: ClusterState) => decideRemoval(state, side, side === 'old' ? state.settings.members : 1);
  const next = (isDone: boolean) => ({ round: step.round + 1, isDone });
  return retryWithState(`no ${side} member was removed`, step, context, async (first) => {
    const expected = decide(first);
    if (expected.action === 'wait') return expected.reason;
    if (expected.action === 'handOver') return moveLeader(expected.to, first, context);
    // Only the turn shows that no member is being added, so it is also taken to find that none is left.
    const taken = await context.turns.take<Round | string>(`remove the next ${side} member`, async (turn) => {
      const { state } = await context.readClusterView('fresh');
      const decision = state && decide(state);
      if (state === null || decision?.action !== 'remove')
        return { changed: false, result: decision?.action === 'done' ? next(true) : 'the cluster has changed' };
      await removeForAdoption(decision.member, side === 'old' ? 'AdoptCluster' : 'rollback', state, turn, context);
      return { changed: true, result: next(false) };
    });
    return taken.busy ?? taken.result;
  });
}

export async function releaseOldCluster(step: AdoptionStep, context: AdoptionContext): Promise<object> {
  const adoption = await requireAdoption(context);
  if (adoption.old.needsLockKey)
    await retryWithState('the old lock keys were not deleted', step, context, async (state) => {
      // A duty that had read the previous phase can have changed them again.
      if (adoption.phase === 'releasing') await context.dns.reconcileOldNames(buildDnsFacts(state));
      return (await releaseLockKeys(state, context)) ?? {};
    });
  if (!adoption.old.needsUser || adoption.phase !== 'releasing') return {};
  return retry('the user of the agents was not deleted', step, context, async () => {
    const member = await findAnsweringOldMember(adoption, context);
    await deleteAgentUser(member, await context.oldAccess.credentials(member));
    return {};
  });
}

/** Tries one of the members at random, since the leader may not reach the first. Returns the reason to check again. */
async function moveLeader(to: readonly KnownMember[], state: ClusterState, context: AdoptionContext): Promise<string> {
  const best = chooseSuccessors('adoption', state, ({ id }) => to.some((candidate) => candidate.id === id));
  const successor = best[Math.floor(Math.random() * best.length)];
  const leader = state.members.find(({ id }) => id === state.leaderId);
  const peer = leader && findPeer(state.peers, leader);
  if (successor === undefined || peer === undefined) return 'no other member can become the leader';
  if (await handOver({ leader: peer, to: successor.id, move: 'handOver', why: 'AdoptCluster' }, context))
    await context.record.audit({ what: `leadership moved to ${successor.name}`, why: 'AdoptCluster' });
  return `the leadership must be transferred from ${peer.address} to ${successor.name}`;
}

async function findAnsweringOldMember({ old }: AdoptionRecord, { transport }: AdoptionContext) {
  await transport.trustOldCluster();
  return findFirstAnswering(
    old.members.map(({ address }) => address),
    callTimeoutMs,
  );
}
