/**
 * Measures the disk latency of this member. Compares it with the other members while it is high.
 * Write times would not tell the members apart: every write waits for the leader's disk.
 * The same page of metrics shows the member's connections to its peers.
 */

import { listClientAddresses } from '#model/dns/addresses.ts';
import {
  type Latencies,
  type LatencyP99,
  listFasterVoters,
  measureLatency,
  parseLatencies,
  slowFsyncMs,
} from '#model/reports/latency.ts';
import { answersReads } from '#model/rules/health.ts';
import { parseConnectedPeers } from '#model/rules/peerLinks.ts';
import { createEtcdClient, type ListedMember } from '../../clients/etcd/etcdClient.ts';
import { exchangeWithEtcd } from '../../clients/etcd/etcdHttp.ts';
import { fallBackTo, logIfProgrammingError } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { Observation } from '../runtime/view/observe.ts';

export interface LatencyAccess {
  /** Returns null if the member does not answer. */
  latencies(address: string): Promise<(Latencies & { readonly connectedPeers?: readonly string[] | null }) | null>;
  /** The members that this one lists. */
  members(address: string, version: string): Promise<readonly ListedMember[]>;
}

export interface DiskRound {
  /**
   * Milliseconds for which this disk has been slow while another voter's disk was fast; 0 if it is not slow, or all
   * are.
   */
  readonly slowForMs: number;
  /** p99 since the last round; null if there was no fsync. */
  readonly fsyncMs: number | null;
  /** The other voters with fast disks; empty while this disk is not slow. */
  readonly fast: readonly { readonly member: ListedMember; readonly fsyncMs: number }[];
}

export interface DiskWatch {
  /** Must be called every few seconds. */
  round(): Promise<DiskRound>;
  /** Latency of the last minute; null before the second round. */
  latency(): LatencyP99 | null;
  /** The p99 that two rounds in a row have had, whatever the other disks do; null: it is not slow. */
  slowFsyncMs(): number | null;
  /** As in `Description`, from the last round. */
  unconnectedPeers(): readonly string[] | undefined;
}

const timeoutMs = 1_500;
const keptForMs = 60_000;
/** Outlasts the restart of a slow member, so that its names do not return before it is measured again. */
const measuredForMs = 180_000;

const overHttp: LatencyAccess = {
  async latencies(address) {
    try {
      const page = await exchangeWithEtcd({ address, method: 'GET', path: '/metrics', timeoutMs });
      return page.status === 200
        ? { ...parseLatencies(page.body), connectedPeers: parseConnectedPeers(page.body) }
        : null;
    } catch (error) {
      logIfProgrammingError(error);
      return null;
    }
  },
  members: async (address, version) => (await createEtcdClient({ address, version, timeoutMs }).members()).members,
};

interface Sample {
  readonly atMs: number;
  readonly latencies: Latencies;
}

export function createDiskWatch(
  { identity, observe, clock }: AgentContext,
  access: LatencyAccess = overHttp,
): DiskWatch {
  let samples: readonly Sample[] = [];
  let others = new Map<string, Latencies>();
  let slowSinceMs: number | null = null;
  let last: DiskRound = { slowForMs: 0, fsyncMs: null, fast: [] };
  let measured = { fsyncMs: 0, lastingMs: 0, atMs: 0 };
  let unconnected: readonly string[] = [];

  /** One slow round can be a single fsync behind a snapshot. */
  function noteFsync(fsyncMs: number | null): void {
    if (fsyncMs === null) return;
    // etcd's buckets double. A disk at the limit between two must not move names back and forth.
    const isAlike = fsyncMs > slowFsyncMs && 2 * fsyncMs >= measured.lastingMs;
    const lastingMs = Math.max(isAlike ? measured.lastingMs : 0, Math.min(measured.fsyncMs, fsyncMs));
    measured = { fsyncMs, lastingMs, atMs: clock.monotonicMs() };
  }

  /** Returns the latency since the last round, or since the member's start if it had no fsync since then. */
  async function readFsyncLatency(member: ListedMember): Promise<readonly [string, number | null] | null> {
    const [address] = listClientAddresses(member);
    const latencies = address === undefined ? null : await access.latencies(address);
    const { id } = member;
    if (latencies === null) return null;
    const fsyncMs =
      measureLatency(others.get(id) ?? null, latencies).fsyncMs ?? measureLatency(null, latencies).fsyncMs;
    others.set(id, latencies);
    return [id, fsyncMs];
  }

  /** Returns the other voters with faster disks. */
  async function readFasterVoters({ status, member }: Observation, own: LatencyP99, timesOut: boolean) {
    if (status.serverVersion === null) return [];
    const listed = await access.members(identity.address, status.serverVersion).catch(fallBackTo([]));
    const voters = listed.filter(({ id, isLearner }) => id !== member?.id && !isLearner);
    const answers = new Map((await Promise.all(voters.map(readFsyncLatency))).filter((answer) => answer !== null));
    const faster = listFasterVoters({ own, timesOut, others: answers });
    return voters
      .filter(({ id }) => faster.includes(id))
      .map((voter) => ({ member: voter, fsyncMs: answers.get(voter.id) ?? 0 }));
  }

  return {
    unconnectedPeers: () => (unconnected.length === 0 ? undefined : unconnected),
    slowFsyncMs() {
      const isCurrent = clock.monotonicMs() - measured.atMs <= measuredForMs;
      return isCurrent && measured.lastingMs > slowFsyncMs ? measured.lastingMs : null;
    },
    latency() {
      const [oldest, newest] = [samples[0], samples.at(-1)];
      return oldest === undefined || newest === undefined || oldest === newest
        ? null
        : measureLatency(oldest.latencies, newest.latencies);
    },
    async round() {
      const beganAtMs = clock.monotonicMs();
      const observation = await observe();
      // After the health check, like those of the other voters. Otherwise its fsync would count a round later than theirs.
      const latencies = await access.latencies(identity.address);
      const { status, member } = observation;
      unconnected = listUnconnectedPeers(observation, latencies?.connectedPeers);
      const before = samples.at(-1);
      const recent = samples.filter(({ atMs }) => beganAtMs - atMs <= keptForMs);
      samples = latencies === null ? recent : [...recent, { atMs: beganAtMs, latencies }];
      const own = before && latencies ? measureLatency(before.latencies, latencies) : noLatency;
      const { fsyncMs } = own;
      noteFsync(fsyncMs);
      // Requests of a follower also wait for the leader and for a quorum, so only a leader's timeout counts.
      const timesOut = member?.isLeader === true && !status.readAndWrite.ok && status.readAndWrite.isTimeout === true;
      // Without an fsync, there is no new information.
      if (!timesOut && fsyncMs === null) return last;
      if (!timesOut && (fsyncMs ?? 0) <= slowFsyncMs) {
        slowSinceMs = null;
        others = new Map();
        last = { slowForMs: 0, fsyncMs, fast: [] };
        return last;
      }
      const fast = await readFasterVoters(observation, own, timesOut);
      slowSinceMs = fast.length === 0 ? null : (slowSinceMs ?? before?.atMs ?? beganAtMs);
      last = { slowForMs: slowSinceMs === null ? 0 : beganAtMs - slowSinceMs, fsyncMs, fast };
      return last;
    },
  };
}

/** Returns none for a member that does not serve: it may be starting, and has a problem of its own. */
function listUnconnectedPeers(
  { status, member }: Observation,
  connected?: readonly string[] | null,
): readonly string[] {
  if (connected == null || member === null || !answersReads(status)) return [];
  const others = member.members.filter(({ id, isLearner }) => id !== member.id && !isLearner);
  return others.map(({ id }) => id).filter((id) => !connected.includes(id));
}

const noLatency: LatencyP99 = { fsyncMs: null, commitMs: null, roundTripMs: null };
