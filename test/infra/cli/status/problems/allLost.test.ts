import { expect, test } from '@jest/globals';
import { outcomeText } from '../../../../../infra/cli/shared/form.ts';
import type { InstanceFacts, StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { statusOutcome } from '../../../../../infra/cli/status/print/terminalView.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { agent, healthy, instance } from '../healthy.ts';

const withoutEtcd = (number: number, phase: 'joining' | 'crashLooping') =>
  instance(number, {
    agent: agent(number, { phase, member: null, answersReads: false, etcd: { ...agent(1).etcd, pid: null } }),
  });
const waiting = [4, 5, 6].map((number) => withoutEtcd(number, 'joining'));
const terminating = instance(1, { lifecycleState: 'Terminating:Wait', agent: null, unreachable: 'not registered' });
const terminated: InstanceFacts = { ...terminating, address: null, isTerminated: true };

function factsWith(others: readonly InstanceFacts[], more: Partial<StatusFacts> = {}): StatusFacts {
  const actual = [{ name: 'etcd.internal.', type: 'A', ttlSeconds: 10, values: ['10.0.0.1'], routing: 'simple' }];
  const dns = { ...healthy.dns, verdict: 'unknown', desired: [], actual } as StatusFacts['dns'];
  return { ...healthy, dns, group: { ...healthy.group, instances: [...others, ...waiting] }, ...more };
}
const headingsOf = (facts: StatusFacts) => problemsOf(facts).map(({ heading }) => heading);

test.each([[[]], [[terminated]]])('instances that all wait to join have lost their cluster (%#)', (others) => {
  expect(headingsOf(factsWith(others))).toEqual(['all-members-lost', 'no-leader']);
});

test.each<[string, StatusFacts]>([
  ['a terminating instance still runs', factsWith([terminating])],
  ['an agent does not answer', factsWith([{ ...terminating, lifecycleState: 'InService' }])],
  ['a member crashes', factsWith([withoutEtcd(1, 'crashLooping')])],
  ['a region does not answer', factsWith([], { silent: [{ region: 'eu-central-1', reason: 'timed out' }] })],
  ['the record is unknown', factsWith([], { unread: [{ service: 'DynamoDB', reason: 'timed out' }] })],
  ['the cluster was never created', factsWith([], { bootstrap: null })],
  [
    'a recovery has begun',
    factsWith([], { lock: { cluster: 'etcd', item: 'lock', token: 5, holder: 'arn:x', purpose: 'RecoverCluster' } }),
  ],
])('the members do not count as lost if %s', (_, facts) => {
  expect(headingsOf(facts)).not.toContain('all-members-lost');
});

test('a terminal names the command, and shows neither terminated members nor all DNS records', () => {
  const facts = factsWith([terminated]);
  const text = outcomeText(statusOutcome(facts, problemsOf(facts), (...words) => words.join(' ')));
  expect(text.replaceAll(/\s+/g, ' ')).toMatch(/1\. All members lost All members are lost: .* recover --dry-run/);
  expect(text.match(/^.*i-00000001.*$/gm)).toEqual([expect.stringContaining('terminated')]);
  expect(text).not.toContain('10 A 10.0.0.1');
});
