/** Takes this instance's member away from its clients before it stops, and gives it back afterwards. */

import { leadsTo, selectClientSets } from '#model/dns/clientSets.ts';
import { clusterDomain } from '#model/dns/dnsRecords.ts';
import { decideOwnership } from '#model/dns/ownership.ts';
import { longestPropagationMs } from '#model/dns/propagation.ts';
import { createHostedZone } from '../../clients/aws/hostedZone.ts';
import { describeError } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { ReconcileFacts, WrittenSets } from '../runtime/services/dns.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { buildDnsFacts, type Exceptions, reconcileDns } from './clusterDns.ts';
import { nothingWritten } from './dns.ts';
import { awaitWithdrawn, type WaitLimits, type Withdrawal } from './withdrawal.ts';

export interface DrainLimits extends Pick<WaitLimits, 'wait'> {
  /** The caller's deadline, on the monotonic clock; absent: only the limits of the drain itself apply. */
  readonly untilMs?: number | undefined;
}

export interface Draining {
  /** Takes the member out of the clients' records and the load balancer, and waits until clients no longer get it. */
  readonly drain: (state: ClusterState, limits: DrainLimits) => Promise<void>;
  /** Puts it back, if it is healthy. */
  readonly undrain: (state: ClusterState) => Promise<void>;
}

type DrainContext = Pick<AgentContext, 'identity' | 'aws' | 'dns' | 'readClusterView' | 'log' | 'clock'>;

/** The TTL can be an hour. Both limits together are 12 minutes, and the lifecycle hook times out after 15. */
const longestMs = { names: longestPropagationMs + 300_000, target: 300_000 } as const;
const targetPollMs = 3_000;
/** After this time the view is too old to be written, and the leader's agent undrains the member. */
const undrainForMs = 5_000;

/** Returns the drain of a member that restarts. */
export function createDraining(context: DrainContext): Draining {
  const { identity, dns, log, clock } = context;
  return {
    drain: (state, limits) => drainMember(context, state, async () => ({ drained: identity.instanceId }), limits),
    async undrain(state) {
      const view = state.drained === identity.instanceId ? { ...state, drained: null } : state;
      const untilMs = clock.monotonicMs() + undrainForMs;
      for (let pauseMs = 500; ; pauseMs *= 2) {
        const { verdict, reason, isUnpublished } = await reconcileDns(dns, view, { urgent: true });
        if (verdict !== 'unknown' || isUnpublished) return;
        if (clock.monotonicMs() + pauseMs > untilMs)
          return log('member not put back into the client DNS records', { error: reason }, 'warn');
        await clock.sleep(pauseMs);
      }
    },
  };
}

/**
 * Drains the member, and logs the result. It also ends if Route 53 is down.
 * @param readExceptions returns how the records leave this member out. It is called before each write
 * @throws Error only if `wait` does
 */
export async function drainMember(
  context: DrainContext,
  state: ClusterState,
  readExceptions: () => Promise<Exceptions>,
  { wait, untilMs = Number.POSITIVE_INFINITY }: DrainLimits,
): Promise<void> {
  const within = (ms: number) => ({ wait, untilMs: Math.min(untilMs, context.clock.monotonicMs() + ms) });
  await drainNames(context, state, readExceptions, within(longestMs.names));
  await awaitUnusedTarget(context, state, within(longestMs.target));
}

async function drainNames(
  { identity, aws, dns, readClusterView, log, clock }: DrainContext,
  state: ClusterState,
  readExceptions: () => Promise<Exceptions>,
  limits: WaitLimits,
): Promise<void> {
  const beganAtMs = clock.monotonicMs();
  const { zoneId, zoneName, ttlSeconds, oldNames } = buildDnsFacts(state);
  const isWithdrawn = (value: string) => leadsTo({ name: identity.instanceId, address: identity.address }, value);
  const ownDomain = clusterDomain(identity.cluster, zoneName);
  /** By domain: why clients still get this member, although the last write has succeeded. */
  const obstacles = new Map<string, string>();

  function createWithdrawal(
    zoneId: string,
    domain: string,
    write: (facts: ReconcileFacts) => Promise<WrittenSets>,
  ): Withdrawal {
    let isFirst = true;
    async function writeCurrent(): Promise<WrittenSets> {
      // A later attempt would write the health that the other members had at the first one.
      const view = isFirst ? { state } : await readClusterView();
      isFirst = false;
      if (view.state === null) throw new Error(view.reason);
      obstacles.delete(domain);
      const written = await write(buildDnsFacts(view.state, { ...(await readExceptions()), urgent: true }));
      const staying = selectClientSets(written.desired, domain).filter(({ values }) => values.some(isWithdrawn));
      const names = [...new Set(staying.map(({ name }) => name))];
      if (names.length > 0) obstacles.set(domain, `no other member can serve ${names.join(', ')}`);
      return written;
    }
    return { zoneId, domain, ttlSeconds, isWithdrawn, write: writeCurrent };
  }

  async function writeOwnNames({ oldNames: _, ...facts }: ReconcileFacts): Promise<WrittenSets> {
    const result = await dns.reconcile(facts);
    if (result.isUnpublished) return nothingWritten;
    if (result.verdict === 'unknown') throw new Error(result.reason);
    if (result.verdict !== 'notOurs') return result;
    const ownership = decideOwnership({ ...facts, cluster: identity.cluster }, result.actual, ownDomain);
    if (ownership.verdict !== 'foreign') return result;
    obstacles.set(ownDomain, result.reason);
    return nothingWritten;
  }

  async function writeOldNames(facts: ReconcileFacts): Promise<WrittenSets> {
    if (facts.members.some(({ healthy, learner }) => healthy && !learner)) return dns.reconcileOldNames(facts);
    obstacles.set(oldNames?.domain ?? '', `no other member can serve the DNS records below ${oldNames?.domain}`);
    return nothingWritten;
  }

  const withdrawals = [
    createWithdrawal(zoneId, ownDomain, writeOwnNames),
    ...(oldNames ? [createWithdrawal(oldNames.hostedZoneId, oldNames.domain, writeOldNames)] : []),
  ];
  const results = await awaitWithdrawn(withdrawals, limits, createHostedZone(aws), clock);
  const reasons = [...results.map(({ reason }) => reason).filter((one) => one !== ''), ...obstacles.values()];
  const attempts = Math.max(...results.map((one) => one.attempts));
  const fields = { waitMs: Math.round(clock.monotonicMs() - beganAtMs), attempts };
  if (reasons.length === 0) return log('member drained: clients use the other members', fields);
  const isWritten = obstacles.size === 0 && results.every(({ verdict }) => verdict !== 'failed');
  log(isWritten ? 'drain not confirmed' : 'member not drained', { ...fields, reason: reasons.join('; ') }, 'warn');
}

/** Waits until the member's target is unused: the load balancer sends it new connections for about 2 minutes. */
export async function awaitUnusedTarget(
  { dns: { drainTarget }, log, clock }: Pick<DrainContext, 'dns' | 'log' | 'clock'>,
  { settings: { loadBalancer } }: ClusterState,
  { wait, untilMs }: WaitLimits,
): Promise<void> {
  if (drainTarget === undefined || loadBalancer === undefined) return;
  let reason = 'it is still draining';
  const failed = (error: Error) => {
    reason = describeError(error);
    return false;
  };
  do {
    if (await drainTarget(loadBalancer.targetGroupArn).catch(failed)) return log('target unused', {});
    await wait(targetPollMs);
  } while (clock.monotonicMs() < untilMs);
  log('target not unused in time', { reason }, 'warn');
}
