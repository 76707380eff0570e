/** The verdict is what a client of the endpoints sees, also if the cluster has a quorum. */
import { expect, test } from '@jest/globals';
import type { RecordSet } from '#model/dns/dnsRecords.ts';
import type { DnsStatus, EndpointStatus, StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { findWaysOut } from '../../../../../infra/cli/status/problems/haltedOperation.ts';
import { describeService } from '../../../../../infra/cli/status/verdict/clientService.ts';
import { verdictOf } from '../../../../../infra/cli/status/verdict/summarizeStatus.ts';
import { partly } from '../../../../partly.ts';
import { showOnPage } from '../../../local/page/statusOnPage.ts';
import { healthy, leader } from '../healthy.ts';
import { changeInstances, inRegions, seeOnlyHome } from '../inRegions.ts';

const endpoint = (...members: string[]): EndpointStatus => ({ url: 'https://endpoint', members, state: 'ours' });
const withDns = (dns: Partial<DnsStatus>, facts = healthy): StatusFacts => ({
  ...facts,
  dns: { ...healthy.dns, verdict: 'differs', ...dns },
});
const none = { endpoints: [endpoint(), endpoint()] };
const third = 'i-00000003';
const thirdIsStopped = changeInstances(healthy, (one) =>
  one.instanceId === third ? { ...one, agent: null, state: 'stopped' } : one,
);
const srv = partly<RecordSet>({ name: '_etcd-client._tcp.etcd.', type: 'SRV', values: [`0 0 2379 ${leader}.etcd.`] });
const farRegionIsUnread = {
  ...seeOnlyHome(inRegions([2, 1])),
  silent: [{ region: 'eu-central-1', reason: 'timeout' }],
};

test.each<[string, StatusFacts, string]>([
  ['have no record', withDns(none), 'down'],
  ['point to a former member', withDns({ endpoints: [endpoint('10.0.0.9')] }), 'down'],
  ['point to a stopped member', withDns({ endpoints: [endpoint(third)] }, thirdIsStopped), 'down'],
  ['have no record, beside a load balancer or old names', withDns({ ...none, hasOtherNames: true }), 'degraded'],
  ['have no record, beside an SRV record', withDns({ ...none, actual: [srv] }), 'degraded'],
  [
    "have no record but an operator's",
    withDns({ endpoints: [endpoint(), { ...endpoint(), state: 'taken' }] }),
    'degraded',
  ],
])('if the endpoints %s, their clients are not served, and no recovery is advised', (_, facts, level) => {
  const problems = problemsOf(facts);
  expect(verdictOf(facts, problems)).toMatchObject({ level, text: expect.stringMatching(/^clients.* are not served/) });
  expect([problems[0]?.heading, showOnPage(facts).health.verdict]).toEqual(['endpoints-not-served', level]);
  expect(describeService(facts).serves).toBe(true);
  expect([...findWaysOut(facts), ...(problems[0]?.ways ?? [])]).toEqual([]);
});

test.each<[string, StatusFacts]>([
  ['one of them points to a serving member', withDns({ endpoints: [endpoint(), endpoint(leader)] })],
  ['their records cannot be read', withDns({ verdict: 'unknown' })],
  ['an operator manages all of them', withDns({ endpoints: [{ ...endpoint(), state: 'reserved' }] })],
  ['they may point to a member that is not seen', withDns({ endpoints: [endpoint('10.1.0.3')] }, farRegionIsUnread)],
])('the endpoints do not change the verdict if %s', (_, facts) => {
  expect(verdictOf(facts, problemsOf(facts)).text).toMatch(/^clients are served/);
});
