/** Finds the old members that still serve clients. These clients fail when the member is removed. */
import { setTimeout as sleep } from 'node:timers/promises';
import { listClientAddresses } from '#model/dns/addresses.ts';
import type { OldRequests } from '#model/record/adoption.ts';
import { type ClientCounts, countRequestsBetween, parseClientCounts } from '#model/reports/clientRequests.ts';
import { selectSide } from '#model/rules/adoptionSteps.ts';
import { type KnownMember, nameMember } from '#model/rules/knownMembers.ts';
import { readMetricsPage } from '../clients/etcd/etcdMetrics.ts';
import type { ClusterState } from '../duties/runtime/view/clusterView.ts';
import { findPeer } from '../duties/runtime/view/peers.ts';
import type { Commands, InUse } from '../protocol.ts';
import { type AdoptionContext, retryWithState } from './adoptionContext.ts';

const timeoutMs = 3_000;
/** Resolvers can keep the answers for the old names longer than their TTL, so a busy member gets further observations. */
const observationsWithOldNames = 3;

export async function observeOldMembers(
  input: Commands['observeOldMembers']['input'],
  context: AdoptionContext,
): Promise<InUse> {
  const state = await retryWithState('the old members were not observed', input, context, async (known) => known);
  for (let left = state.settings.legacyNames === undefined ? 1 : observationsWithOldNames; ; left--) {
    const all = await Promise.all(selectSide('old', state.members).map((one) => observe(one, state, input.seconds)));
    const inUse = all.filter(({ requests, streams }) => requests !== 0 || streams > 0);
    if (inUse.length === 0 || left === 1) return { inUse };
  }
}

async function observe(member: KnownMember, state: ClusterState, seconds: number): Promise<OldRequests> {
  const address = findPeer(state.peers, member)?.address ?? listClientAddresses(member)[0] ?? '';
  const read = async (): Promise<ClientCounts | null> => {
    const answer = await readMetricsPage(address, timeoutMs);
    return answer?.status === 200 ? parseClientCounts(answer.body, state.version) : null;
  };
  const before = await read();
  await sleep(seconds * 1_000);
  const after = await read();
  const requests = before && after && countRequestsBetween(before, after, seconds * 1_000, state.settings.members);
  return { member: nameMember(member), address, requests, streams: after?.streams ?? 0 };
}
