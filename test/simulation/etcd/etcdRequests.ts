/** What both APIs of the simulated etcd share: the quorum, the log, and the membership. */
import { createHash } from 'node:crypto';
import { quorum } from '#model/rules/membership.ts';
import { compareVersions, toClusterVersion } from '#model/versions/versions.ts';
import { changeTypes } from '#storage/rewrite/soleMember.ts';
import { message } from '../../protobuf.ts';
import { crawlingSyncMs, delayMs, overloadMs, slowSyncMs } from '../machinery/weather.ts';
import type { EtcdWorld } from '../machinery/world.ts';
import type { EtcdDisk } from './etcdDisk.ts';
import { type Entry, type EtcdNode, runs, type Store } from './etcdNode.ts';
import { endEtcd } from './etcdProcess.ts';
import type { Change, ConfigMember } from './etcdRules.ts';

/** Returns the content of a log entry: raftpb.ConfChange, 2 type, 3 member, 4 context. */
export function changeEntry(id: string, change: Change): Buffer {
  const add = 'learner' in change && change.learner ? 'addLearner' : 'addVoter';
  const type = change.kind === 'add' || change.kind === 'promote' ? add : change.kind;
  const context = 'peerUrl' in change ? Buffer.from(JSON.stringify({ peerURLs: [change.peerUrl] })) : null;
  return message([0, changeTypes[type], BigInt(`0x${id}`), context]);
}

export const v2Panic = 'panic: detected disallowed v2 WAL for stage --v2-deprecation=write-only';

/** Returns the last output of an etcd that cannot apply these entries; null if it can (etcdserver: v2ToV3Request). */
function applyFault(version: string, entries: readonly Entry[]): string | null {
  return entries.some(({ store }) => store === 'v2') && compareVersions(version, '3.6.0') >= 0 ? v2Panic : null;
}

/** etcd rejects a request. */
export class Refused extends Error {}

export interface EtcdRequests {
  /** The log: entry 1 is the first. */
  readonly entries: readonly Entry[];
  /** Lasts as long as a request. */
  pause(): Promise<void>;
  /** Waits until this member can commit. Throws Refused if it takes too long. */
  quorum(node: EtcdNode): Promise<void>;
  /** Waits until this member has connected to the peer port of its leader, or leads. Throws like `quorum`. */
  forward(node: EtcdNode): Promise<void>;
  /**
   * Adds an entry to the log of each member in sync.
   * @param data default: none
   */
  commit(store: Store, data?: Buffer): void;
  /** Adds the first members to the log. */
  begin(members: readonly ConfigMember[]): void;
  /** Returns the id of the changed member. Throws Refused. */
  change(node: EtcdNode, change: Change): Promise<string>;
  /** Returns the members that this member lists. */
  listed(node: EtcdNode): readonly ConfigMember[];
  /** Returns the id of the leader that this member follows; null if there is none. */
  leaderOf(node: EtcdNode): string | null;
  /** X.Y.0; null until it is decided. */
  readonly clusterVersion: string | null;
  /** X.Y.0 of the downgrade in progress; null if there is none. */
  downgrade: string | null;
  /** Lets the leader decide about the cluster version as long as a member runs. */
  decideVersion(): void;
  /** Hex. */
  clusterId(): string;
}

const longestMs = 7_000;
/** etcd: monitorVersionInterval */
const decisionMs = 4_000;
const firstDecisionMs = 100;

/**
 * @param disks of all members, by data directory
 * @param restored log of a cluster that continues from restored data, and its id in hex
 */
export function createRequests(
  world: EtcdWorld,
  disks: ReadonlyMap<string, EtcdDisk>,
  restored: { readonly clusterId: string | null; readonly entries: readonly Entry[] },
): EtcdRequests {
  const { etcd, timeline, random, weather } = world;
  const entries: Entry[] = [...restored.entries];
  let clusterVersion: string | null = null;
  let deciding = false;
  const wait = (ms: number) => new Promise<void>((resolve) => timeline.after(ms, resolve));
  const diskOf = (node: EtcdNode | undefined | null) => [...disks.values()].find((disk) => disk.node === node);

  function commit(store: Store, data: Buffer = Buffer.alloc(0), type = 0): void {
    entries.push({ by: diskOf(etcd.leader)?.version ?? null, store, data, type });
    const current = [...disks.values()].filter(({ node }) => runs(node) && etcd.inSync(node));
    for (const disk of current) {
      const applied = entries.slice(disk.last);
      disk.write(entries);
      const panic = applyFault(disk.version, applied);
      if (panic !== null) endEtcd(world, disk.node, 'exit 2', panic);
    }
  }

  /** The version changes only while the leader reaches every member (etcd: decideClusterVersion). */
  function decide(): void {
    deciding = [...disks.values()].some(({ node }) => node.pid !== null);
    if (!deciding) return;
    timeline.after(clusterVersion === null ? firstDecisionMs : decisionMs, decide);
    const versions = etcd.members().map(({ id }) => {
      const disk = diskOf(etcd.nodeOf(id));
      const isReached = disk !== undefined && etcd.dials(etcd.leader?.address ?? '', disk.node.address);
      return isReached && etcd.inSync(disk.node) ? disk.version : null;
    });
    if (versions.length === 0 || versions.includes(null) || !etcd.commits()) return;
    const [lowest = ''] = (versions as string[]).sort(compareVersions);
    const next = requests.downgrade ?? toClusterVersion(lowest);
    if (versions.every((version) => toClusterVersion(version ?? '') === next)) requests.downgrade = null;
    if (next === '' || next === clusterVersion) return;
    const falls = clusterVersion !== null && compareVersions(next, clusterVersion) < 0;
    if (falls && requests.downgrade === null) return;
    clusterVersion = next;
    commit(null);
  }

  async function waitFor(node: EtcdNode, untilMs: number, holds: () => boolean): Promise<void> {
    while (!holds()) {
      if (!runs(node) || timeline.nowMs > untilMs) throw new Refused('etcdserver: request timed out');
      await wait(20);
    }
  }

  const toLeaderMs = ({ address }: EtcdNode) => etcd.roundTripMs(address, etcd.leader?.address ?? '');

  /** A request travels to the leader, and from there to the nearest quorum. */
  function travelMs(node: EtcdNode): number {
    const voters = etcd.members().filter(({ learner }) => !learner);
    const inSync = voters.flatMap(({ id }) => etcd.nodeOf(id) ?? []).filter(etcd.inSync);
    return toLeaderMs(node) + (inSync.map(toLeaderMs).sort((a, b) => a - b)[quorum(voters.length) - 1] ?? 0);
  }

  const requests: EtcdRequests = {
    downgrade: null,
    entries,
    commit,
    begin(members) {
      for (const { id, peerUrl, learner } of members)
        entries.push({ by: null, store: null, type: 1, data: changeEntry(id, { kind: 'add', peerUrl, learner }) });
    },
    pause: () => wait(random.between(0.3, 2)),
    async quorum(node) {
      const untilMs = timeline.nowMs + longestMs;
      if ([node, etcd.leader].some((one) => weather.slowDisks.has(one?.instanceId ?? ''))) await wait(slowSyncMs);
      const sick = [node, etcd.leader].map((one) => weather.sickMembers.get(one?.address ?? ''));
      if (sick.includes('crawlingDisk')) await wait(crawlingSyncMs);
      if (sick.includes('overload')) await wait(overloadMs);
      if (sick.includes('delay')) await wait(2 * delayMs);
      const linksMs = travelMs(node);
      if (linksMs > 0) await wait(linksMs);
      await waitFor(node, untilMs, () => etcd.inSync(node) && etcd.commits());
    },
    async forward(node) {
      const reachesLeader = () => etcd.reportsLeader(node) && etcd.dials(node.address, etcd.leader?.address ?? '');
      await waitFor(node, timeline.nowMs + longestMs, reachesLeader);
      await wait(toLeaderMs(node));
    },
    async change(node, change) {
      const by = { instanceId: node.instanceId, changedIn: [], lookBeganMs: 0, token: 0 };
      const proposal = etcd.propose(node, change, by);
      if (typeof proposal === 'string') throw new Refused(proposal);
      for (const untilMs = timeline.nowMs + longestMs; proposal.outcome === undefined; await wait(5))
        if (timeline.nowMs > untilMs) break;
      if (!proposal.outcome?.committed) throw new Refused('etcdserver: request timed out');
      const { memberId } = proposal.outcome;
      commit(null, changeEntry(memberId, change), 1);
      return memberId;
    },
    listed: ({ data }) => etcd.history[(data?.applied ?? 1) - 1] ?? [],
    leaderOf: (node) => (etcd.reportsLeader(node) ? (etcd.leader?.data?.memberId ?? null) : null),
    get clusterVersion() {
      return clusterVersion;
    },
    decideVersion() {
      if (deciding) return;
      deciding = true;
      timeline.after(firstDecisionMs, decide);
    },
    clusterId: () =>
      restored.clusterId ??
      createHash('sha256')
        .update(etcd.clusterId ?? '')
        .digest('hex')
        .slice(0, 15)
        .replace(/^0+/, ''),
  };
  return requests;
}
