/**
 * Defragments running members, one at a time, while the alarm NOSPACE stops the writes. Runs in the leader's agent.
 * Without the alarm, each agent does it without clients (defragmentOwn.ts).
 */

import { getDefragmentationTimeoutMs, type MemberDatabase } from '#model/data/fragmentation.ts';
import { countStreams } from '#model/data/oversize.ts';
import { mebibyte } from '#model/data/volumeSpace.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { whyNotStop } from '#model/rules/stopping.ts';
import { createEtcdClient } from '../../clients/etcd/etcdClient.ts';
import { etcdQuotaBytes, readSnapshotStreams } from '../../clients/etcd/etcdMetrics.ts';
import { fallBackTo } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { readFreeSpace } from '../runtime/view/freeSpace.ts';
import { findPeer, type Peer } from '../runtime/view/peers.ts';

export interface Defragmentation {
  /**
   * Returns the databases of all members. Queries those before 3.6 for their quota, since a restart for changed settings
   * may be pending.
   */
  stored(state: ClusterState): Promise<readonly MemberDatabase[]>;
  /**
   * Defragments one member, unless another one is being changed, or the quorum needs this one.
   * @param dataBytes what should be left of its database; null: unknown
   */
  run(member: MemberDatabase, dataBytes: number | null): Promise<void>;
}

const callTimeoutMs = 1_500;
/** How long the turn is held. The member then does not answer, which prevents all other changes. */
const keepTurnMs = 10_000;
const why = 'etcd has the alarm NOSPACE';

export function createDefragmentation(context: AgentContext): Defragmentation {
  const { record, turns, readClusterView, log, tuning, clock } = context;
  const latest = new Map<string, { readonly atMs: number; readonly dataBytes: number | null }>();

  async function readDatabase(state: ClusterState, member: KnownMember) {
    const { id: memberId, name, foreign, isLearner, peerPorts, unconnectedPeers } = member;
    const peer = findPeer(state.peers, member);
    const configured = (tuning.current() ?? state.settings).quotaMiB * mebibyte;
    const quota = (peer && (await etcdQuotaBytes(peer.address, callTimeoutMs))) || configured;
    const client = peer === undefined ? null : createEtcdClient({ ...peer, timeoutMs: callTimeoutMs });
    const free = await readFreeSpace(context, name);
    const streams = peer && (await readSnapshotStreams(peer.address, callTimeoutMs));
    const { atMs = Number.NEGATIVE_INFINITY, dataBytes = null } = latest.get(memberId) ?? {};
    return {
      memberId,
      name,
      healthy: peer?.healthy ?? false,
      isLeader: memberId === state.leaderId,
      ...(isLearner && { isLearner }),
      peerPorts,
      unconnectedPeers,
      database: (await client?.database(quota).catch(fallBackTo(null))) ?? null,
      sinceDefragmentedMs: clock.monotonicMs() - atMs,
      ...(dataBytes !== null && { defragmentedDataBytes: dataBytes }),
      ...(foreign && { foreign }),
      ...(free && { freeBytes: free.bytes }),
      ...(streams && countStreams(streams) > 0 && { sendsSnapshot: true }),
    };
  }

  async function defragment(peer: Peer, { name, database: before }: MemberDatabase) {
    log('defragmentation begins', { member: name, reason: why });
    await createEtcdClient({ ...peer, timeoutMs: getDefragmentationTimeoutMs(before) }).defragment();
    const after = await createEtcdClient({ ...peer, timeoutMs: callTimeoutMs }).database(before?.quotaBytes);
    log('defragmented', { member: name, before, after });
    await record.audit({ what: `${name} defragmented`, why, before, after });
  }

  return {
    stored: (state) => Promise.all(state.members.map((member) => readDatabase(state, member))),
    async run(member, dataBytes) {
      let running: Promise<Error | null> = Promise.resolve(null);
      const { busy } = await turns.take(`defragment ${member.name}`, async (turn) => {
        const unchanged = { changed: false, result: null };
        const { state } = await readClusterView();
        if (state === null) return unchanged;
        const listed = state.members.find(({ id }) => id === member.memberId);
        const peer = listed && findPeer(state.peers, listed);
        // Before 3.6.5, a defragmentation corrupts a database that is being replaced by a snapshot. Such a member does
        // not answer reads.
        if (!peer?.healthy) return unchanged;
        if (whyNotStop('defragmentationWithoutSpace', { ownId: member.memberId, members: state.members }) !== null)
          return unchanged;
        turn.check();
        latest.set(member.memberId, { atMs: clock.monotonicMs(), dataBytes });
        running = defragment(peer, member).then(
          () => null,
          (error: Error) => error,
        );
        await Promise.race([running, clock.sleep(keepTurnMs)]);
        return unchanged;
      });
      if (busy !== null) log('defragmentation postponed', { member: member.name, reason: busy });
      const error = await running;
      if (error !== null) throw error;
    },
  };
}
