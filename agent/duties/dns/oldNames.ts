/** Keeps the DNS names of an adopted cluster up to date, together with the cluster's own names. */

import { planChanges } from '#model/dns/dnsChanges.ts';
import { canonicalName } from '#model/dns/dnsNames.ts';
import { formatSetTitle } from '#model/dns/dnsRecords.ts';
import { buildOldSets, buildRollbackSets, listForeignValues, selectOldSets } from '#model/dns/oldNames.ts';
import { hasReached } from '#model/record/adoption.ts';
import type { Problem } from '#model/reports/problems.ts';
import { createHostedZone } from '../../clients/aws/hostedZone.ts';
import { describeError } from '../../host/errors.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { Dns, DnsWithOldNames, ReconcileFacts, WrittenSets } from '../runtime/services/dns.ts';
import { requireCurrentView } from './currentView.ts';
import { nothingWritten } from './dns.ts';
import { createReadPace, lookAgainMs } from './readPace.ts';

const reportedMs = 3_600_000;

export function withOldNames(dns: Dns, { identity, aws, record, log, reports, clock }: AgentBasics): DnsWithOldNames {
  const zone = createHostedZone(aws);
  const pace = createReadPace(clock);
  let checked: { readonly facts: string; readonly atMs: number } | null = null;
  let overwritten: { readonly text: string; readonly atMs: number } | null = null;

  async function reconcileOldNames({ oldNames, ...facts }: ReconcileFacts): Promise<WrittenSets> {
    if (oldNames === undefined) return nothingWritten;
    const { domain, hostedZoneId, adoption, listed } = oldNames;
    const desired = hasReached(adoption, 'leaving')
      ? buildRollbackSets(adoption.old, listed)
      : buildOldSets(facts, domain);
    if (desired === null) throw new Error('no member serves clients');
    // The preflight has not read the names, so a rollback cannot restore them.
    if (desired.length === 0) return nothingWritten;
    const actual = selectOldSets(await zone.recordSets(hostedZoneId, canonicalName(domain)), domain);
    const changes = planChanges(desired, actual).flat();
    if (changes.length === 0) return { desired, actual, changeIds: [] };
    pace.noteTrouble();
    requireCurrentView(facts);
    const changeId = await zone.change(hostedZoneId, changes, `etcd-appliance: cluster ${identity.cluster}`);
    log('old names changed', {
      what: changes.map(({ action, recordSet }) => `${action} ${formatSetTitle(recordSet)}`),
    });
    const foreign = hasReached(adoption, 'removing') ? listForeignValues(actual, domain) : [];
    const text = `something else had changed the DNS records below ${domain} to ${foreign.join(', ')}, and the agent has corrected them: check that no old instance runs etcd`;
    if (foreign.length > 0) overwritten = { text, atMs: clock.monotonicMs() };
    const [before, after] = [actual, desired].map((sets) =>
      Object.fromEntries(sets.map((s) => [formatSetTitle(s), s.values])),
    );
    await record
      .audit({ what: 'old DNS names changed', why: foreign.length > 0 ? text : adoption.phase, before, after })
      .catch((error: Error) => log('dns change not in the audit trail', { reason: describeError(error) }, 'error'));
    return { desired, actual, changeIds: [changeId] };
  }

  async function reconcileAndFindProblem(facts: ReconcileFacts): Promise<Omit<Problem, 'heading'> | null> {
    try {
      await reconcileOldNames(facts);
      return overwritten !== null && clock.monotonicMs() - overwritten.atMs < reportedMs
        ? { text: overwritten.text }
        : null;
    } catch (error) {
      checked = null;
      const text = `the DNS records below ${facts.oldNames?.domain} are not up to date: ${describeError(error)}`;
      return { text, code: 'namesNotUpdated' };
    }
  }

  return {
    ...dns,
    reconcileOldNames,
    async reconcile(facts) {
      const text = JSON.stringify(facts);
      // During an adoption, the old instances can write these names too.
      const intervalMs = facts.oldNames?.adoption.phase === 'adopted' ? pace.intervalMs(text) : lookAgainMs;
      if (facts.oldNames === undefined || (text === checked?.facts && clock.monotonicMs() - checked.atMs < intervalMs))
        return dns.reconcile(facts);
      checked = { facts: text, atMs: clock.monotonicMs() };
      const [state, problem] = await Promise.all([dns.reconcile(facts), reconcileAndFindProblem(facts)]);
      reports.set('old names', problem === null ? [] : [{ ...problem, heading: 'old-names' }], 6 * lookAgainMs);
      return state;
    },
  };
}
