/**
 * Finds the broken links between regions. In three regions, one link can fail unnoticed while the leader is in the
 * third region. The quorum needs that link as soon as the leader's region fails. Pure.
 */
import type { Link } from './assessment.ts';

/**
 * Returns the ids of the members with which etcd has a connection; null if it reports none, as releases without the
 * metric do. A peer that was never connected has no line (rafthttp: peer_status.go).
 * @param page body of `/metrics`
 */
export function parseConnectedPeers(page: string): readonly string[] | null {
  const lines = [...page.matchAll(/^etcd_network_active_peers\{[^}]*Remote="([0-9a-f]+)"[^}]*\} (\S+)$/gm)];
  return lines.length === 0 ? null : lines.flatMap(([, id = '', active]) => (Number(active) > 0 ? id : []));
}

/** What a member's agent reports about the links to its peers, by their ids in etcd. */
export interface PeerReport {
  /** The voters with which its etcd has no connection. Absent: none, or unknown. */
  readonly unconnectedPeers?: readonly string[] | undefined;
}

/** Returns the links of which these members know something. */
export function listLinks(members: readonly (PeerReport & { readonly id: string })[]): readonly Link[] {
  return members.flatMap(({ id: from, unconnectedPeers = [] }) =>
    unconnectedPeers.map((to): Link => ({ from, to, raft: 'no', peerPort: 'unknown' })),
  );
}

/** A voter that serves. */
export interface LinkedVoter {
  readonly id: string;
  readonly region: string;
  /** Ids of the voters with which its etcd has no connection. */
  readonly unconnectedPeers?: readonly string[] | undefined;
}

/**
 * Returns the pairs of voters in different regions that have no connection. Both must report that: the report of one
 * alone can be from the seconds in which the other restarted.
 */
export function findBrokenLinks<Voter extends LinkedVoter>(
  voters: readonly Voter[],
): readonly (readonly [Voter, Voter])[] {
  const lacks = (one: Voter, other: Voter): boolean => one.unconnectedPeers?.includes(other.id) ?? false;
  return voters.flatMap((one, at) =>
    voters
      .slice(at + 1)
      .filter((other) => one.region !== other.region && lacks(one, other) && lacks(other, one))
      .map((other) => [one, other] as const),
  );
}
