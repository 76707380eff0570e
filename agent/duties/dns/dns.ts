/**
 * Reconciles the cluster's DNS records with what Route 53 contains, not with what was written last. It repairs manual
 * changes and leaves records of others alone. clusterDns.ts lists who calls it, and when.
 */

import { type Batch, hasSeveralValuesByLatency } from '#model/dns/dnsBatches.ts';
import { type DnsDecision, decideDnsChanges } from '#model/dns/dnsChanges.ts';
import {
  clusterDomain,
  formatSetTitle,
  isMadeByCluster,
  listMemberProblems,
  type RecordSet,
  whyUnusable,
} from '#model/dns/dnsRecords.ts';
import { hasStrandedName, listNameValues } from '#model/dns/nameTargets.ts';
import { decideOwnership } from '#model/dns/ownership.ts';
import { classifyFailedCall } from '#model/reports/failedCalls.ts';
import { AwsCallError } from '../../clients/aws/awsErrors.ts';
import { createHostedZone } from '../../clients/aws/hostedZone.ts';
import { describeError } from '../../host/errors.ts';
import { logChanges } from '../../host/log.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { Dns, DnsState, ReconcileFacts, WrittenSets } from '../runtime/services/dns.ts';
import { readTakeoverObstacle } from './afterRestore.ts';
import { requireCurrentView } from './currentView.ts';
import { readNameTargets } from './nameTargets.ts';
import { createReadPace } from './readPace.ts';
import { createServedNames, hasAllNames } from './servedNames.ts';

export const nothingWritten: WrittenSets = { desired: [], actual: [], changeIds: [] };

/** Rounds begin every 5 s, and their reads a moment later. Without this margin, a read would miss its round. */
const roundMarginMs = 2_000;
/**
 * Back-off after errors, in milliseconds. It doubles with each further error, and throttling adds up to as much again.
 * A longer one would keep a dead member in the records after Route 53 is back.
 */
const pausesMs = { first: 2_000, longest: 4_000 } as const;

/** How long the agent does without latency records that Route 53 has rejected, before it tries them again. */
const withoutLatencyMs = 600_000;

/** Errors of Route 53 for a batch that never succeeds. */
const refusal = new Set(['InvalidChangeBatch', 'InvalidInput']);

function isRefusal(error: unknown): boolean {
  return error instanceof AwsCallError && refusal.has(error.code);
}

/** An overloaded Route 53 gets the same relief as one that throttles. */
function isSlowDown(error: unknown): boolean {
  const isOverloaded = error instanceof AwsCallError && error.code === 'ServiceUnavailable';
  return isOverloaded || classifyFailedCall(error) === 'throttled';
}

export function createDns({ identity: { cluster, address }, aws, record, log, clock }: AgentBasics): Dns {
  const servedNames = createServedNames(clock);
  const zone = createHostedZone(aws);
  const pace = createReadPace(clock);
  /** The state to return without a request, until the facts change, or the back-off or the pace allows the next one. */
  let quiet: {
    readonly sinceMs: number;
    readonly backOffMs?: number;
    readonly facts: string;
    readonly state: DnsState;
  } | null = null;
  let pauseMs = 0;
  /** No latency records are created until this time, since Route 53 rejected them. */
  let alikeUntilMs = Number.NEGATIVE_INFINITY;
  const logChange = logChanges(log);

  /** @param again whether Route 53 has already rejected a batch in this round */
  async function reconcileOnce(facts: ReconcileFacts, again = false): Promise<DnsState> {
    const reason = whyUnusable({ ...facts, cluster });
    if (reason !== null) return unknown(reason);
    const domain = clusterDomain(cluster, facts.zoneName);
    const members = await servedNames(facts, domain);
    // A renewed certificate moves names, but does not change the facts.
    if (members.some(({ certified }) => certified !== undefined && !hasAllNames(certified, domain))) pace.noteTrouble();
    const sets = await zone.recordSets(facts.zoneId, domain);
    const taken = sets.some((one) => isMadeByCluster(one, domain) && hasSeveralValuesByLatency(one));
    const alike = clock.monotonicMs() < alikeUntilMs && !taken;
    const regions = alike ? facts.regions.slice(0, 1) : facts.regions;
    const known = { ...facts, cluster, members, regions };
    const decision = decideDnsChanges(known, sets);
    const values = listNameValues(known, sets, decision.verdict !== 'notOurs');
    // After the changes, which must not wait for the record.
    const withTargets = async (state: DnsState): Promise<DnsState> =>
      'targets' in state ? state : { ...state, targets: await readNameTargets(values, { record, log }) };
    if (decision.verdict === 'change' || (decision.verdict === 'notOurs' && decision.batches.length > 0))
      return withTargets(await submitBatches(facts, decision, again));
    // The records are in sync as far as possible: some members may have none.
    const remarks = [...(alike ? [answeredAlike] : []), ...decision.taken, ...listMemberProblems(members)];
    const { verdict, desired, actual } = decision;
    const remark = 'reason' in decision ? decision.reason : remarks.join('; ');
    return withTargets({ verdict, reason: remark, desired, actual, changeIds: [] });
  }

  async function submitBatches(
    facts: ReconcileFacts,
    decision: DnsDecision & { readonly batches: readonly Batch[] },
    again: boolean,
  ): Promise<DnsState> {
    const { batches, desired, actual } = decision;
    const domain = clusterDomain(cluster, facts.zoneName);
    const takesOver = decideOwnership({ ...facts, cluster }, actual, domain).verdict === 'takeover';
    const obstacle = takesOver ? await readTakeoverObstacle(address) : null;
    if (obstacle !== null) return unknown(obstacle);
    const changeIds: string[] = [];
    for (const batch of batches) {
      requireCurrentView(facts);
      try {
        changeIds.push(await submit(facts.zoneId, batch, decision));
      } catch (error) {
        if (again || !batch.doubtful || !isRefusal(error)) throw error;
        // Route 53 rejected this batch only. The same records for all regions are better than none, or outdated ones.
        alikeUntilMs = clock.monotonicMs() + withoutLatencyMs;
        log('latency records rejected', { reason: describeError(error), until: answeredAlike }, 'warn');
        return reconcileOnce(facts, true);
      }
    }
    return { verdict: 'changed', reason: batches.map(describeBatch).join(', '), desired, actual, changeIds };
  }

  /**
   * Returns the id of the change.
   * @throws Error as HostedZone.change
   */
  async function submit(zoneId: string, batch: Batch, { desired, actual }: DnsDecision): Promise<string> {
    const changeId = await zone.change(zoneId, batch.changes, `etcd-appliance: cluster ${cluster}`);
    log('dns changed', { zoneId, what: describeBatch(batch) });
    const names = new Set(batch.changes.map(({ recordSet }) => recordSet.name));
    const changed = (sets: readonly RecordSet[]) =>
      Object.fromEntries(sets.filter(({ name }) => names.has(name)).map((set) => [formatSetTitle(set), set.values]));
    await record
      .audit({
        what: 'DNS records changed',
        why: 'the hosted zone did not match the members',
        before: changed(actual),
        after: changed(desired),
      })
      .catch((error: Error) => log('dns change not in the audit trail', { reason: describeError(error) }, 'error'));
    return changeId;
  }

  function backOffAfterFailure(error: Error, facts: string): DnsState {
    pauseMs = Math.min(Math.max(pausesMs.first, pauseMs * 2), pausesMs.longest);
    const isThrottled = isSlowDown(error);
    const what = isThrottled ? 'Route 53 throttles the requests' : 'the request to Route 53 failed';
    const why = `${what} (${describeError(error)})`;
    // Jitter: other clusters of the account are throttled at the same moment.
    const waitMs = isThrottled ? pauseMs * (1 + Math.random()) : pauseMs;
    const state = unknown(`${why}; next retry in ${Math.ceil(waitMs / 1_000)} s`);
    quiet = { sinceMs: clock.monotonicMs(), backOffMs: waitMs, facts, state };
    return state;
  }

  async function reconcile({ urgent, ...facts }: ReconcileFacts): Promise<DnsState> {
    const text = JSON.stringify(facts);
    const beganAtMs = clock.monotonicMs();
    const intervalMs = pace.intervalMs(text) - roundMarginMs;
    if (!urgent && quiet?.facts === text && beganAtMs < quiet.sinceMs + (quiet.backOffMs ?? intervalMs))
      return quiet.state;
    quiet = null;
    try {
      const state = await reconcileOnce(facts);
      pauseMs = 0;
      if (state.verdict !== 'changed') quiet = { sinceMs: beganAtMs, facts: text, state };
      return state;
    } catch (error) {
      return backOffAfterFailure(error as Error, text);
    }
  }

  return {
    async reconcile(facts) {
      const state = await reconcile(facts);
      // An operation may wait for the repair of a name.
      if (state.verdict !== 'inSync' || state.targets === null || hasStrandedName(state.targets)) pace.noteTrouble();
      const news = state.verdict === 'changed' ? null : `${state.verdict} ${state.reason}`;
      logChange(news, `dns ${state.verdict}`, { reason: state.reason }, state.verdict === 'inSync' ? 'info' : 'warn');
      return state;
    },
  };
}

const answeredAlike =
  'Route 53 rejects latency records with several members: clients of both regions get the same answer';

function unknown(reason: string): DnsState {
  return { verdict: 'unknown', reason, ...nothingWritten };
}

function describeBatch({ changes }: Batch): string {
  return changes.map(({ action, recordSet }) => `${action} ${formatSetTitle(recordSet)}`).join(', ');
}
