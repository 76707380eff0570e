/** The status on a terminal. */

import { expect, test } from '@jest/globals';
import type { RecordSet } from '#model/dns/dnsRecords.ts';
import type { LockRecord, UpgradeRecord } from '#model/record/record.ts';
import { toStart } from '#model/reports/wayOut.ts';
import { outcomeText } from '../../../../../infra/cli/shared/form.ts';
import type { StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { statusOutcome } from '../../../../../infra/cli/status/print/terminalView.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { partly } from '../../../../partly.ts';
import { agent, healthy, instance } from '../healthy.ts';
import { changeAgents, inRegions, isAtHome, seeOnlyHome } from '../inRegions.ts';

test('the members have a header, and the problems stand above the verdict, with commands', () => {
  const problem = {
    text: 'the quorum is lost',
    heading: 'no-leader',
    ways: [toStart('go on', 'RecoverCluster')],
  } as const;
  const text = outcomeText(statusOutcome(healthy, [problem], (command) => command));
  expect(text).toMatch(/\n {2}member +region +instance +role +etcd +health\n.* i-\w+ +(leader|follower) .* healthy\n/);
  expect(text).toMatch(/To go on:\n +recover\n.* runbook no-leader\n\nDegraded: clients are served.* No leader\.\n$/);
});

function shown(changes: Partial<StatusFacts>, isVerbose = false): string {
  const facts = { ...healthy, ...changes };
  return outcomeText(statusOutcome(facts, problemsOf(facts), (...words) => `npx ${words.join(' ')}`, isVerbose));
}

test.each([
  [[true, true, true], /^Auth +on, .*shop/m],
  [[true, false, true], /^Auth +off/m],
  [[], /^Auth +not known/m],
])('members that report auth as %j give the line %s', (reported, line) => {
  const instances = reported.map((enabled, at) =>
    instance(at + 1, { agent: agent(at + 1, { auth: { enabled, servesV2: false } }) }),
  );
  expect(shown({ group: { ...healthy.group, instances }, access: { auth: true, users: ['shop'] } })).toMatch(line);
});

test('the executions of all state machines have one order, without the dry runs that succeeded', () => {
  const executions = [
    ['old', '01', 'SUCCEEDED'],
    ['dry-run-fine', '02', 'SUCCEEDED'],
    ['dry-run-refused', '03', 'FAILED'],
    ['new', '04', 'RUNNING'],
  ].map(([name = '', day, status = '']) => ({
    machine: 'M',
    name,
    status,
    startedAt: `2026-01-${day}`,
    stoppedAt: null,
  }));
  expect(shown({ executions }, true).match(/(?<= M +)\S+/g)).toEqual(['new', 'dry-run-refused', 'old']);
  expect(shown({ executions })).not.toContain('dry-run-refused');
});

const hop = { from: '3.5.36', to: '3.6.17' };
const upgrade = partly<UpgradeRecord>({ ...hop, beganAt: healthy.at, current: hop, done: [] });
const holder = 'arn:aws:states:eu-west-1:123456789012:execution:etcd-RollingUpgrade:night';
const lockOf = (purpose: string) => partly<LockRecord>({ holder, purpose, leaseUntilMs: Date.parse(healthy.at) });
const mixed = changeAgents(healthy, {
  1: { etcd: { ...agent(1).etcd, version: '3.6.9' } },
  2: { etcd: { ...agent(1).etcd, version: '3.6.17' } },
  3: { etcd: { ...agent(1).etcd, version: '3.6.9' } },
});

test('five healthy members in three regions fit a screen of 30 lines and 80 columns, after months of use', () => {
  const { columns } = process.stdout;
  process.stdout.columns = 80;
  const done = { machine: 'M', name: 'n', status: 'SUCCEEDED', startedAt: healthy.at, stoppedAt: null };
  const archiving = { archiveBehindMs: 0, lastBackupAt: healthy.at, restoreTestedAt: healthy.at };
  const text = shown({
    ...changeAgents(inRegions([2, 2, 1]), { 1: archiving }),
    upgrade: partly<UpgradeRecord>({ ...hop, beganAt: healthy.at, endedAt: healthy.at, done: [hop] }),
    alarms: { on: [], unread: [] },
    maintenance: null,
    executions: Array(30).fill(done),
  });
  process.stdout.columns = columns;
  const rows = text.split('\n').reduce((sum, line) => sum + Math.ceil((line.length || 1) / 80), 0);
  // The command and the line that names the cluster stand above, and the prompt is the last of these rows.
  expect(rows + 2).toBeLessThanOrEqual(30);
  expect(text).toMatch(/\nHealthy: clients are served, 5 of 5 .*\n$/);
  expect(text.match(/i-\d+/g)).toHaveLength(5);
  expect(text).not.toMatch(/\.\d+Z/);
});

test('the voters of a region that does not answer stay in the table', () => {
  const all = inRegions([2, 1]);
  const text = shown({ ...seeOnlyHome(all), silent: [{ region: 'eu-central-1', reason: 'timeout' }] });
  for (const one of all.group.instances)
    expect(text).toMatch(new RegExp(`^  .* ${one.instanceId} +${isAtHome(one) ? '.* healthy' : 'voter'}`, 'm'));
  expect(text).toMatch(/\nDegraded: clients are served, \d of 3 voters/);
});

test('a time that is the value of an option keeps its milliseconds', () => {
  const problem = { text: `at ${healthy.at}, run 'recover --to ${healthy.at}'`, heading: 'no-leader' } as const;
  expect(outcomeText(statusOutcome(healthy, [problem], String))).toContain(
    `At 2026-01-01T02:00:00Z, run 'recover --to ${healthy.at}'`,
  );
});

test('only the hop of a running upgrade is under way, and the same input resumes a stopped one', () => {
  const running = { upgrade, lock: lockOf('RollingUpgrade') };
  expect(shown(running)).toMatch(/under\s+way/);
  const stopped = shown({ ...running, holderEnded: true }).replaceAll(/\s+/g, ' ');
  expect(stopped).not.toContain('under way');
  expect(stopped).toMatch(/same input .*resumes/);
});

test.each(['RollingUpgrade', 'RotateInstances', 'Drill'])(
  'the halt of %s names its execution, and no ARN',
  (purpose) => {
    const [problem] = problemsOf({ ...healthy, upgrade, lock: lockOf(purpose), holderEnded: true });
    expect(problem?.text).toContain('execution night');
    expect(problem?.text).not.toContain('arn:');
  },
);

test('mixed releases have a way to the newest one, unless the upgrade would be refused', () => {
  expect(shown(mixed)).toMatch(/^ +npx upgrade --to 3\.6\.17$/m);
  const unhealthy = changeAgents(mixed, { 3: { answersReads: false } });
  for (const facts of [healthy, unhealthy, { ...mixed, lock: lockOf('RotateInstances') }])
    expect(shown(facts)).not.toContain('upgrade --to');
});

test('only --verbose lists the records that differ', () => {
  const desired = [partly<RecordSet>({ name: 'etcd.example.', type: 'A', routing: 'simple', values: ['10.0.0.9'] })];
  const dns = { verdict: 'differs', reason: 'a record is missing', desired, actual: [] } as const;
  expect(shown({ dns }, true)).toContain('10.0.0.9');
  expect(shown({ dns })).not.toContain('10.0.0.9');
  expect(shown({ dns })).toContain(dns.reason);
});

test('a member behind a broken link is partitioned, and not unhealthy', () => {
  const health = { verdict: 'unhealthy', reasons: ['sees no leader'] } as const;
  const facts = changeAgents(healthy, {
    1: { peerPorts: { 1: 'open', 2: 'open', 3: 'closed' } },
    2: { peerPorts: { 1: 'open', 2: 'open', 3: 'open' } },
    3: { peerPorts: { 1: 'closed', 2: 'open', 3: 'open' }, answersReads: false, seesNoLeader: true, health },
  });
  expect(shown(facts)).toMatch(/ i-00000003 .* partitioned$/m);
});
