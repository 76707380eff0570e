/** Queries members for their own view of the cluster. */
import { isAt, stripPort } from '#model/dns/addresses.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { isSupported } from '#model/versions/versions.ts';
import {
  createEtcdClient,
  type EtcdClient,
  type MemberList,
  readEtcdVersion,
} from '../../../clients/etcd/etcdClient.ts';
import { fallBackTo } from '../../../host/errors.ts';

export interface Peer {
  readonly address: string;
  /** X.Y.Z */
  readonly version: string;
  readonly clusterVersion: string | null;
  /** The members that it lists. */
  readonly list: MemberList;
  readonly leaderId: string | null;
  /** Whether it answered a linearizable read on a new connection, as a new client makes it. */
  readonly healthy: boolean;
}

/** Timeout of each call. */
const timeoutMs = 1_500;

/** Returns healthy members first, and omits those that do not answer. */
export async function queryPeers(addresses: readonly string[]): Promise<readonly Peer[]> {
  const answers = await Promise.all(addresses.map((address) => queryPeer(address).catch(fallBackTo(null))));
  return answers.filter((peer) => peer !== null).sort((a, b) => Number(b.healthy) - Number(a.healthy));
}

async function queryPeer(address: string): Promise<Peer | null> {
  const { server: version, cluster: clusterVersion } = await readEtcdVersion(address, timeoutMs);
  if (!isSupported(version)) return null;
  const how = { address, version, clusterVersion, timeoutMs };
  const client = createEtcdClient(how);
  const leader = client.status().then((status) => status.leaderId, fallBackTo(null));
  const [list, leaderId, reads] = await Promise.all([
    client.members(),
    leader,
    // Without a leader, the read would only time out, and members that start wait for this response.
    leader.then((id) => id !== null && isRead(createEtcdClient({ ...how, newConnection: true }))),
  ]);
  // A server that answers every request with 200 is not a member.
  const healthy = reads && list.clusterId !== '' && list.members.length > 0;
  return { address, version, clusterVersion, list, leaderId, healthy };
}

function isRead(client: EtcdClient): Promise<boolean> {
  return client.linearizableRead().then(() => true, fallBackTo(false));
}

/** Returns the member's own answer. Members that this cluster did not start can have other ports. */
export function findPeer(peers: readonly Peer[], { peerUrls }: Pick<KnownMember, 'peerUrls'>): Peer | undefined {
  return peers.find(({ address }) => isAt(peerUrls, stripPort(address)));
}

/**
 * Returns the member to which a change of the membership is sent: the leader, if it answers. Others forward it without
 * the user, which the leader refuses if authentication is on (etcd issue 20757), and refuse it themselves if their own
 * connections are broken.
 */
export function choosePeerForChanges(state: {
  readonly peers: readonly Peer[];
  readonly members: readonly KnownMember[];
  readonly leaderId: string | null;
}): Peer | undefined {
  const healthy = state.peers.filter((peer) => peer.healthy);
  const leader = state.members.find(({ id }) => id === state.leaderId);
  return (leader && findPeer(healthy, leader)) ?? healthy[0];
}
