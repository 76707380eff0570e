/**
 * Measures the round trip to the nearest voter of this region while this member's requests are slow. Other regions are
 * left out: their distance is no fault. etcd's own metric is too late, with one sample in 30 s (rafthttp:
 * statusMonitoringInterval).
 */
import { listClientAddresses } from '#model/dns/addresses.ts';
import { fastRoundTripMs, slowRoundTripMs } from '#model/reports/latency.ts';
import { readEtcdVersion } from '../../clients/etcd/etcdClient.ts';
import { fallBackTo } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';

export interface NetworkState {
  /** null: not measured, or no voter of the region answers. */
  readonly roundTripMs: number | null;
  /** Milliseconds from the first to the last of the slow measurements in a row. */
  readonly slowForMs: number;
}

export interface NetworkWatch {
  /** Must be called every few seconds. */
  round(): Promise<void>;
  state(): NetworkState;
}

/** The first one can include a handshake, and another a lost packet. */
const attempts = 3;
const timeoutMs = 5_000;

export function createNetworkWatch({ identity, observe, readClusterView, clock }: AgentContext): NetworkWatch {
  let state: NetworkState = { roundTripMs: null, slowForMs: 0 };
  let slowSinceMs: number | null = null;
  let neighbours = { memberList: '', addresses: [] as readonly string[] };

  async function updateNeighbours(memberList: string): Promise<void> {
    const members = (await readClusterView('members')).state?.members;
    if (members === undefined) return;
    const near = members.filter(
      ({ name, region, isLearner }) => name !== identity.instanceId && region === identity.region && !isLearner,
    );
    neighbours = { memberList, addresses: near.flatMap((member) => listClientAddresses(member).slice(0, 1)) };
  }

  /** Returns the time in which the first of them answers a request that needs no disk and no quorum. */
  async function measureAnswer(addresses: readonly string[]): Promise<number> {
    const beganAtMs = clock.monotonicMs();
    await Promise.any(addresses.map((address) => readEtcdVersion(address, timeoutMs)));
    return clock.monotonicMs() - beganAtMs;
  }

  /** Subtracts the time of this member's own answer at the same moment: a busy instance delays both. */
  async function measureRoundTrip(): Promise<number> {
    let shortestMs = Number.POSITIVE_INFINITY;
    for (let left = attempts; left > 0 && shortestMs > fastRoundTripMs; left--) {
      const [nearestMs, ownMs] = await Promise.all([
        measureAnswer(neighbours.addresses),
        measureAnswer([identity.address]),
      ]);
      shortestMs = Math.min(shortestMs, nearestMs - ownMs);
    }
    return Math.max(0, Math.round(shortestMs));
  }

  return {
    state: () => state,
    async round() {
      const beganAtMs = clock.monotonicMs();
      const { member, status } = await observe();
      const isSuspect = slowSinceMs !== null || clock.monotonicMs() - beganAtMs > slowRoundTripMs;
      const memberList = member === null ? neighbours.memberList : JSON.stringify(member.members);
      if (isSuspect && memberList !== neighbours.memberList) await updateNeighbours(memberList);
      const roundTripMs =
        isSuspect && status.serverVersion !== null ? await measureRoundTrip().catch(fallBackTo(null)) : null;
      slowSinceMs = (roundTripMs ?? 0) > slowRoundTripMs ? (slowSinceMs ?? beganAtMs) : null;
      state = { roundTripMs, slowForMs: beganAtMs - (slowSinceMs ?? beganAtMs) };
    },
  };
}
