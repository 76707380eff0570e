/** How the duties reach etcd. It is a part of the context, so that tests can replace it. */
import { getMinorFacts } from '#model/versions/minors.ts';
import { createEtcdClient } from '../../../clients/etcd/etcdClient.ts';
import { cancelDowngrade } from '../../../clients/etcd/etcdDowngrade.ts';
import {
  createEtcdMembership,
  type EtcdMembership,
  type EtcdMembershipOptions,
} from '../../../clients/etcd/etcdMembership.ts';
import { fallBackTo } from '../../../host/errors.ts';
import { type Peer, queryPeers } from './peers.ts';

export interface EtcdAccess {
  /** Returns the members that answer at these addresses, healthy ones first. */
  peers(addresses: readonly string[]): Promise<readonly Peer[]>;
  /** Size of a member's database; 0 if it has none, or does not report it. */
  databaseBytes(peer: Peer): Promise<number>;
  /** Whether a member serves the v2 API although its release does not by default (3.4 and 3.5). */
  servesV2(peer: Peer): Promise<boolean>;
  /** Returns whether a downgrade was in progress. */
  cancelDowngrade(peer: Peer): Promise<boolean>;
  /** Membership calls through one member. */
  membership(options: EtcdMembershipOptions): EtcdMembership;
}

const callTimeoutMs = 1_500;

/** The client API of each version. */
export const etcdOverHttp: EtcdAccess = {
  peers: queryPeers,
  async databaseBytes(peer) {
    const client = createEtcdClient({ ...peer, timeoutMs: callTimeoutMs });
    return (await client.database().catch(fallBackTo(null)))?.bytes ?? 0;
  },
  async servesV2(peer) {
    const { enableV2, v2ByDefault } = getMinorFacts(peer.version);
    if (!enableV2 || v2ByDefault) return false;
    return createEtcdClient({ ...peer, timeoutMs: callTimeoutMs }).servesV2();
  },
  cancelDowngrade,
  membership: createEtcdMembership,
};
