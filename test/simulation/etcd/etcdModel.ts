/**
 * A model of etcd for membership changes: voters, learners, a leader, and a quorum of members that are up, connected
 * and in sync. Changes need the quorum to commit, and reach each member's own list a little later.
 */
import { quorum } from '#model/rules/membership.ts';
import { checkCommit } from '../machinery/commitChecks.ts';
import type { Proposer } from '../machinery/life.ts';
import type { Random } from '../machinery/random.ts';
import type { Timeline } from '../machinery/timeline.ts';
import type { Watch } from '../machinery/watch.ts';
import type { Weather } from '../machinery/weather.ts';
import { createPeerLinks, type PeerLinks } from './etcdLinks.ts';
import { type EtcdNode, runs } from './etcdNode.ts';
import { type Change, type ConfigMember, noticesSilence, refusal } from './etcdRules.ts';

export interface Proposal {
  readonly change: Change;
  readonly by: Proposer;
  /** Undefined while it is unknown. */
  outcome: { readonly committed: boolean; readonly memberId: string } | undefined;
}

export interface EtcdModel extends Pick<PeerLinks, 'dials' | 'sameSide' | 'roundTripMs'> {
  readonly version: string;
  readonly nodes: EtcdNode[];
  /** Null until the cluster is formed. */
  clusterId: string | null;
  /** All configurations, the newest last. */
  readonly history: (readonly ConfigMember[])[];
  /** Ids of all members that have ever run. */
  readonly ran: Set<string>;
  readonly leader: EtcdNode | null;
  /** When the leader was elected. */
  ledSinceMs: number;
  /** How often the leadership was moved on request. */
  moves: number;
  /** When a member was last up, connected and in sync, by member id. */
  readonly lastWellMs: Map<string, number>;
  /** The instance that added its member, by member id. */
  readonly addedBy: ReadonlyMap<string, string>;
  members(): readonly ConfigMember[];
  nodeOf(memberId: string): EtcdNode | undefined;
  memberOf(node: EtcdNode): ConfigMember | undefined;
  /** Whether the node is up, connected to the leader and in sync with it. */
  inSync(node: EtcdNode): boolean;
  /**
   * A member knows the leader from its first message, also while it catches up (etcd-io/raft: `stepFollower`). A process
   * reports that only once it has been in sync.
   */
  reportsLeader(node: EtcdNode): boolean;
  /** The moment up to which this node knows writes to be committed. Moments stand for log indexes. */
  committedAt(node: EtcdNode): number;
  commits(): boolean;
  /** Whether a pending proposal may still commit. */
  isChanging(): boolean;
  /** Call this before and after each change of a process, a connection or the configuration. */
  settle(): void;
  /** Proposes a change through a node. Returns the reason for a rejection, or the proposal. */
  propose(through: EtcdNode, change: Change, by: Proposer): string | Proposal;
  /** Moves the leadership. Returns false if the leader does not hand over. */
  moveLeader(from: EtcdNode, toId: string): boolean;
  publish(memberId: string, name: string): void;
}

export interface EtcdModelOptions {
  readonly timeline: Timeline;
  readonly random: Random;
  readonly watch: Watch;
  readonly weather: Weather;
  readonly version: string;
  readonly inGroup: (instanceId: string) => boolean;
  /** Whether the cluster has begun with one member, from stored data. */
  readonly isRestored?: boolean;
}

/** Twice etcd's usual election timeout. */
const firstCampaignMs = 2_000;

export function createEtcdModel(options: EtcdModelOptions): EtcdModel {
  const { timeline, random, watch, weather } = options;
  const history: (readonly ConfigMember[])[] = [];
  const nodes: EtcdNode[] = [];
  const lastWellMs = new Map<string, number>();
  const addedBy = new Map<string, string>();
  const links = createPeerLinks(options, nodes, settle);
  let pending: Proposal | null = null;
  let leader: EtcdNode | null = null;
  let electing = false;
  /** Writes are acknowledged up to this moment. A member that lacks them cannot lead. */
  let lastCommitMs = 0;
  let nextId = 0xa1;

  const model: EtcdModel = {
    get version() {
      return options.version;
    },
    nodes,
    clusterId: null,
    ledSinceMs: 0,
    moves: 0,
    history,
    ran: new Set(),
    lastWellMs,
    addedBy,
    get leader() {
      return leader;
    },
    members: () => history.at(-1) ?? [],
    nodeOf: (memberId) => nodes.find(({ data }) => data?.memberId === memberId),
    memberOf: ({ data }) => model.members().find(({ id }) => id === data?.memberId),
    dials: links.dials,
    sameSide: links.sameSide,
    roundTripMs: links.roundTripMs,
    inSync: (node) => runs(node) && node.syncedAtMs <= timeline.nowMs && connectedToLeader(node),
    reportsLeader(node) {
      const hasBeenInSync = (node.data?.wholeUntilMs ?? -1) > node.startedAtMs;
      return hasBeenInSync ? connectedToLeader(node) : model.inSync(node);
    },
    committedAt(node) {
      const wholeUntilMs = node.data?.wholeUntilMs ?? 0;
      return model.inSync(node) && model.commits() ? timeline.nowMs : Math.min(wholeUntilMs, lastCommitMs);
    },
    commits: () => leader !== null && votersWhere((node) => model.inSync(node)) >= needed(),
    isChanging: () => pending !== null,
    settle,
    propose,
    moveLeader,
    publish(memberId, name) {
      if (!model.members().some((member) => member.id === memberId && member.name !== name)) return;
      apply(model.members().map((member) => (member.id === memberId ? { ...member, name } : member)));
    },
  };

  function voters(): readonly ConfigMember[] {
    return model.members().filter(({ learner }) => !learner);
  }

  function needed(): number {
    return quorum(voters().length);
  }

  function isWell(memberId: string): boolean {
    const node = model.nodeOf(memberId);
    return node !== undefined && model.inSync(node);
  }

  function votersWhere(holds: (node: EtcdNode) => boolean): number {
    return voters().filter(({ id }) => {
      const node = model.nodeOf(id);
      return node !== undefined && holds(node);
    }).length;
  }

  function connectedToLeader(node: EtcdNode): boolean {
    return leader !== null && runs(leader) && runs(node) && model.sameSide(node.address, leader.address);
  }

  function isVoter(node: EtcdNode): boolean {
    return voters().some(({ id }) => id === node.data?.memberId);
  }

  function canLead(node: EtcdNode): boolean {
    const reached = votersWhere((other) => runs(other) && model.sameSide(node.address, other.address));
    return runs(node) && isVoter(node) && reached >= needed();
  }

  /** Nodes in sync, and whether writes were committed, at the last call of `settle`. */
  let wasInSync: EtcdNode[] = [];
  let wasCommitting = false;

  function settle(): void {
    const { nowMs } = timeline;
    for (const node of wasInSync) {
      if (node.data === null) continue;
      node.data.wholeUntilMs = nowMs;
      lastWellMs.set(node.data.memberId, nowMs);
    }
    if (wasCommitting) lastCommitMs = nowMs;
    links.update();
    if (leader !== null && (isDeposed() || !canLead(leader))) loseLeader();
    if (leader === null) elect();
    for (const node of nodes) connect(node);
    wasInSync = nodes.filter((node) => node.data !== null && model.inSync(node));
    wasCommitting = model.commits();
    if (wasCommitting) for (const node of wasInSync) node.isReady = true;
    learn();
    commit();
  }

  /** Since when each voter without pre-vote has run without a connection to the leader. */
  const campaignsSinceMs = new Map<EtcdNode, number>();

  /** Such a voter returns with a higher term, to which the leader yields (etcd-io/raft: `Step`). */
  function isDeposed(): boolean {
    let hasHigherTerm = false;
    for (const node of nodes.filter(({ lacksPreVote }) => lacksPreVote)) {
      const sinceMs = campaignsSinceMs.get(node) ?? timeline.nowMs;
      const isConnected = connectedToLeader(node);
      if (isConnected && timeline.nowMs - sinceMs > firstCampaignMs) hasHigherTerm = true;
      if (runs(node) && isVoter(node) && !isConnected) campaignsSinceMs.set(node, sinceMs);
      else campaignsSinceMs.delete(node);
    }
    return hasHigherTerm;
  }

  function loseLeader(): void {
    watch.say('ETCD', `${leader?.instanceId} leads no more`);
    leader = null;
    if (pending !== null && random.chance(0.5)) settleProposal({ committed: false, memberId: '' });
  }

  function elect(): void {
    if (electing || !nodes.some(canWin)) return;
    electing = true;
    timeline.after(random.between(300, 2_500), () => {
      electing = false;
      // The election takes place in the highest term.
      campaignsSinceMs.clear();
      const able = nodes.filter(canWin);
      if (leader === null && able.length > 0) lead(random.pick(able));
      settle();
    });
  }

  /**
   * Voters elect no member whose log ends before their own. Without a member that lost entries, the leader has all
   * committed ones.
   */
  function canWin(node: EtcdNode): boolean {
    const endsAt = ({ data }: EtcdNode) => data?.wholeUntilMs ?? -1;
    // etcd reads its log before it starts raft, so it never votes with a damaged one.
    const votes = votersWhere(
      (other) =>
        runs(other) &&
        !other.data?.corrupt &&
        model.sameSide(node.address, other.address) &&
        endsAt(other) <= endsAt(node),
    );
    return canLead(node) && votes >= needed();
  }

  function lead(node: EtcdNode): void {
    leader = node;
    watch.say('ETCD', `${node.instanceId} leads`);
    const lostMs = lastCommitMs - (node.data?.wholeUntilMs ?? 0);
    if (lostMs > 0) watch.violated(`${node.instanceId} leads without the acknowledged writes of the last ${lostMs} ms`);
    for (const other of nodes) disconnect(other);
    node.syncedAtMs = timeline.nowMs;
    model.ledSinceMs = timeline.nowMs;
  }

  function disconnect(node: EtcdNode): void {
    node.syncedAtMs = Number.POSITIVE_INFINITY;
  }

  /** Connections survive a change of leader, but a node must get in sync again. */
  function connect(node: EtcdNode): void {
    const { nowMs } = timeline;
    if (!connectedToLeader(node) || node.data === null) {
      disconnect(node);
      return;
    }
    if (node.syncedAtMs !== Number.POSITIVE_INFINITY) return;
    const behindMs = nowMs - node.data.wholeUntilMs;
    const catchUpMs = node === leader ? 0 : behindMs < 5_000 ? random.between(1, 100) : random.between(200, 4_000);
    const fresh = node.data.wholeUntilMs < 0 ? random.between(500, 15_000) * weather.slowness : catchUpMs;
    node.syncedAtMs = nowMs + fresh;
    timeline.after(fresh, settle);
  }

  /** Each member applies committed changes a little later; a removed member then exits. */
  function learn(): void {
    for (const node of nodes) {
      const { data } = node;
      if (data === null || !connectedToLeader(node) || data.applied === history.length) continue;
      if (node.syncedAtMs > timeline.nowMs && data.wholeUntilMs >= 0) continue;
      const seen = history.length;
      timeline.after(random.chance(0.02) ? random.between(500, 4_000) : random.between(1, 80), () => {
        if (node.data === data && runs(node)) data.applied = Math.max(data.applied, seen);
      });
    }
  }

  function apply(members: readonly ConfigMember[]): void {
    history.push(members);
    settle();
  }

  /** Whether a member has not noticed that its connection to another one is silent. */
  function isMissedBy(member: EtcdNode, silent: EtcdNode): boolean {
    if (noticesSilence(options.version) || silent.pid === null) return false;
    return links.lostAtMs(member, silent) > Math.max(member.startedAtMs, silent.startedAtMs);
  }

  function propose(through: EtcdNode, change: Change, by: Proposer): string | Proposal {
    const connectedSince = (node: EtcdNode | undefined, ms: number) =>
      node !== undefined &&
      (node === through || links.connectedForMs(through, node) >= ms || isMissedBy(through, node));
    const refused = refusal(change, {
      version: options.version,
      members: history[Math.min(through.data?.applied ?? 0, history.length) - 1] ?? [],
      connectedFor5s: ({ id }) => connectedSince(model.nodeOf(id), 5_000),
      connected: ({ id }) => connectedSince(model.nodeOf(id), 0),
      inSync: ({ id }) => isWell(id),
    });
    if (refused !== null) return refused;
    if (leader === null || !connectedToLeader(through)) return 'etcdserver: no leader';
    // Only the leader knows whether a learner is ready, and a follower asks its peer port (etcd: PromoteMember).
    if (change.kind === 'promote' && !links.dials(through.address, leader.address))
      return 'etcdserver: request timed out';
    // raft accepts one configuration change at a time and drops another one.
    if (pending !== null) return 'etcdserver: request timed out';
    const proposal: Proposal = { change, by, outcome: undefined };
    pending = proposal;
    timeline.after(random.between(3, 40), commit);
    return proposal;
  }

  function commit(): void {
    if (pending === null || !model.commits()) return;
    const { change, by } = pending;
    const members = model.members();
    // A restored cluster has an earlier id.
    while (model.ran.has(nextId.toString(16))) nextId++;
    const memberId = change.kind === 'add' ? (nextId++).toString(16) : change.id;
    const after = changed(members, change, memberId);
    // etcd checks a change again when it applies it, and ignores an invalid one.
    if (after === null) return settleProposal({ committed: false, memberId });
    watch.say('ETCD', `member ${memberId}: ${change.kind}`, {
      by: by.instanceId,
      members: after.map(({ name, id }) => name || id),
    });
    watch.count(`${change.kind}s`);
    by.changedIn.push(by.token);
    if (change.kind === 'add') addedBy.set(memberId, by.instanceId);
    checkCommit({ ...options, isWell, lastWellMs, addedBy, change, by, memberId, before: members, after });
    settleProposal({ committed: true, memberId });
    const committer = leader?.data;
    apply(after);
    // A leader also applies the addition with which it loses its quorum.
    if (committer && leader === null && change.kind === 'add') committer.applied = history.length;
  }

  function settleProposal(outcome: { committed: boolean; memberId: string }): void {
    if (pending !== null) pending.outcome = outcome;
    pending = null;
  }

  function moveLeader(from: EtcdNode, toId: string): boolean {
    const to = model.nodeOf(toId);
    if (leader !== from || to === undefined || !model.inSync(to) || !isVoter(to)) return false;
    settle();
    model.moves++;
    lead(to);
    settle();
    return true;
  }

  return model;
}

function changed(members: readonly ConfigMember[], change: Change, id: string): readonly ConfigMember[] | null {
  switch (change.kind) {
    case 'add':
      if (members.some(({ peerUrl: url }) => url === change.peerUrl)) return null;
      return [...members, { id, name: '', peerUrl: change.peerUrl, learner: change.learner }];
    case 'remove':
      return members.some((member) => member.id === id) ? members.filter((member) => member.id !== id) : null;
    case 'update':
      return members.map((member) => (member.id === id ? { ...member, peerUrl: change.peerUrl } : member));
    case 'promote':
      return members.map((member) => (member.id === id ? { ...member, learner: false } : member));
  }
}

export function firstConfiguration(initialCluster: string): readonly ConfigMember[] {
  return initialCluster.split(',').map((entry) => {
    const [name = '', url = ''] = entry.split('=');
    return { id: firstId(name), name, peerUrl: url, learner: false };
  });
}

function firstId(name: string): string {
  // 64 bits.
  return name.replace('i-', 'f').slice(0, 16);
}
