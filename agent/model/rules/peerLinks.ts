/**
 * Combines what the agents report about the links between members: their probes of the peer ports (peerPorts.ts), and
 * etcd's own view of its connections. A link has a direction. Raft works if either end can connect to the other, a
 * lease renewal needs the direction towards the leader, and a snapshot the opposite one. Pure.
 */
import type { Answer, Link } from './assessment.ts';
import type { PortState } from './peerPorts.ts';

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
  /** The voters with which its etcd had no connection within the last seconds, while it served. Absent: none, or unknown. */
  readonly unconnectedPeers?: readonly string[] | undefined;
  /** The peer ports of the voters, and its own. One without an entry is unknown. Absent: no member list yet. */
  readonly peerPorts?: Readonly<Record<string, PortState>> | undefined;
}

export interface LinkedMember extends PeerReport {
  /** Its id in etcd. */
  readonly id: string;
  readonly isLearner?: boolean;
  /** Its agent's answer, which is newer than its judgement of the ports. */
  readonly seesNoLeader?: boolean | undefined;
}

const probeAnswers: Readonly<Record<PortState, Answer>> = {
  open: 'yes',
  slow: 'yes',
  failing: 'unknown',
  closed: 'no',
};

function judgeProbe(from: PeerReport | undefined, toId: string): Answer {
  return probeAnswers[from?.peerPorts?.[toId] ?? 'failing'] ?? 'unknown';
}

/** etcd also reports a peer as inactive if it cannot dial it, while raft works over the connections of that peer. */
function lacksRaft(from: LinkedMember, to: LinkedMember): boolean {
  const isOpen = judgeProbe(from, to.id) === 'yes' || judgeProbe(to, from.id) === 'yes';
  return !isOpen && from.unconnectedPeers?.includes(to.id) === true;
}

/** Returns the links of which these members know something. One that does not work may lead to a member that is down. */
export function listLinks(members: readonly LinkedMember[]): readonly Link[] {
  return members.flatMap((from) =>
    [...new Set([...(from.unconnectedPeers ?? []), ...Object.keys(from.peerPorts ?? {})])]
      .filter((id) => id !== from.id)
      .map((id): Link => {
        const to = members.find((member) => member.id === id) ?? { id };
        return { from: from.id, to: id, raft: lacksRaft(from, to) ? 'no' : 'unknown', peerPort: judgeProbe(from, id) };
      }),
  );
}

/** Returns whether a member serves while not even its own agent reaches its peer port, as behind a firewall on its host. */
export function isClosedOnHost(member: LinkedMember): boolean {
  return judgeProbe(member, member.id) === 'no' && !member.seesNoLeader;
}

/** Returns whether a member's etcd has listened on its peer port for a while. Its own agent knows best about a restart. */
export function isListening(member: LinkedMember, members: readonly LinkedMember[]): boolean {
  if (isClosedOnHost(member)) return true;
  const witnesses = member.peerPorts === undefined ? members : [member];
  return witnesses.some((witness) => judgeProbe(witness, member.id) === 'yes');
}

/** One direction in which a member cannot connect to another that runs. */
export interface ClosedLink<Member> {
  readonly from: Member;
  readonly to: Member;
  /** Whether the other direction works. */
  readonly back: Answer;
}

/** Returns the links that have been closed for a while. A port that is closed because its member is down is none. */
export function findClosedLinks<Member extends LinkedMember>(
  members: readonly Member[],
): readonly ClosedLink<Member>[] {
  // etcd's report of one end alone can be from the seconds in which the other restarted.
  const isClosed = (from: Member, to: Member): boolean =>
    (judgeProbe(from, to.id) === 'no' && isListening(to, members)) || (lacksRaft(from, to) && lacksRaft(to, from));
  return members.flatMap((from) =>
    members
      .filter((to) => to !== from && isClosed(from, to))
      .map((to) => ({ from, to, back: isClosed(to, from) ? 'no' : judgeProbe(to, from.id) })),
  );
}

/**
 * Returns how many voters seem unable to connect to a member. It includes a fault that has not lasted yet, which is a
 * reason not to choose that member as the leader.
 */
export function countMissingLinks(to: LinkedMember, members: readonly LinkedMember[]): number {
  const isMissing = (from: LinkedMember): boolean => {
    const answer = judgeProbe(from, to.id);
    if (answer !== 'unknown') return answer === 'no';
    const hasFailed = from.peerPorts?.[to.id] === 'failing' || from.unconnectedPeers?.includes(to.id) === true;
    const mayHaveRestarted = to.peerPorts !== undefined && !isListening(to, members);
    return hasFailed && !mayHaveRestarted;
  };
  return members.filter((from) => from.id !== to.id && !from.isLearner && isMissing(from)).length;
}

/** Returns how many other voters have connected to a member for a while. */
export function countOpenLinks(to: LinkedMember, members: readonly LinkedMember[]): number {
  return members.filter((from) => from.id !== to.id && !from.isLearner && judgeProbe(from, to.id) === 'yes').length;
}
