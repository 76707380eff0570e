import { randomUUID } from 'node:crypto';
import { expect, test } from '@jest/globals';
import type { LockRecord } from '#model/record/record.ts';
import { faults } from '#model/reports/faults.ts';
import { summarizeFailedStep, summarizeHalt } from '../../../../tasks/advice/decide/haltSummary.ts';
import type { HaltFacts } from '../../../../tasks/advice/decide/wayOut.ts';
import { getMachineName } from '../../../../tasks/executions/decide/executionNames.ts';
import { listWaysOut } from '../../../../tasks/halts/decide/chooseWays.ts';
import { partly } from '../../../partly.ts';

const step = { position: 'member 2 of 3', unit: 'member' as const, instanceId: 'i-c8f6' };
const arnOf = (machine: string, name = 'tonight') => `arn:aws:states:r:1:execution:etcd-main-${machine}:${name}`;

function summarize(
  error: string,
  member?: string,
  holder = arnOf('RollingUpgrade'),
  lock: Partial<LockRecord> = { step },
) {
  const facts = partly<HaltFacts>({
    lock: { holder, token: 3, purpose: getMachineName(holder), ...lock },
    upgrade: { execution: holder, from: '3.5.31', to: '3.5.36', done: [] },
    regionChange: { execution: holder, from: { home: 3, second: 0 } },
    transport: { settled: 'plain', moving: 'tls' },
    haltedInput: {},
    reports: [],
    firing: [],
  });
  return summarizeHalt(holder, { error, text: '', member }, { lock: facts.lock, ways: listWaysOut(facts) }).summary;
}

test.each([
  ['InstanceNotReachable', 'i-c8f6', 'its agent'],
  ['States.HeartbeatTimeout', undefined, 'its agent'],
  ['InstanceNotReachable', 'i-0aa1', 'the agent of i-0aa1'],
])('a halt by %s begins with the member, the silent agent and Redrive', (error, member, agent) =>
  expect(summarize(error, member)).toMatch(
    new RegExp(
      `^Halted at member 2 of 3 \\(i-c8f6\\): ${agent} does not answer\\. .*Redrive.*no lost member is replaced`,
    ),
  ),
);

test.each([
  ['RotateInstances', 'tonight', /Redrive/],
  ['MultiregionMigration', 'tonight', /Redrive/],
  ['MigrateToTls', 'tonight', /start MigrateToTls with {"to": "tls"}/],
  ['RecoverCluster', 'tonight', /start RecoverCluster with .*unlock/],
  ['RollingUpgrade', `maintenance-${randomUUID()}`, /Maintenance .* decides/],
])('a halt of %s %s offers only the way that works', (machine, name, way) => {
  const summary = summarize('MemberNotHealthy', undefined, arnOf(machine, name));
  expect(summary).toMatch(way);
  expect(summary.includes('Redrive')).toBe(way.source === 'Redrive');
});

test('an execution that has lost the lock offers no Redrive, and does not name the member of another', () =>
  expect(summarize('LockHeld', undefined, arnOf('RollingUpgrade'), { holder: 'another', step })).not.toMatch(
    /Redrive|i-c8f6/,
  ));

test('a halt is explained although the lock cannot be read', () =>
  expect(
    summarizeHalt(arnOf('RollingUpgrade'), { error: 'AwsUnavailable', text: '' }, { lock: undefined }).summary,
  ).toMatch(/^Halted: a service of AWS failed[^.]*\. Run status/));

test.each([...Object.keys(faults), 'States.Timeout', 'TypeError'])(
  'the commands get the finding of %s without the advice',
  (error) => {
    const holder = arnOf('RollingUpgrade');
    const { finding } = summarizeHalt(holder, { error, text: '' }, { lock: partly<LockRecord>({ holder, step }) });
    expect(finding).toMatch(/^at member 2 of 3 \(i-c8f6\): [a-z](?!.*\. )/);
  },
);

test.each([
  ['MemberNotUpgraded', true],
  ['InstanceLost', false],
])('a hop that fails with %s leaves the advice to its upgrade, which may continue', (error, namesMember) => {
  const holder = arnOf('RollingUpgrade');
  const { summary } = summarizeFailedStep(holder, { error, text: '' }, partly<LockRecord>({ holder, step }));
  expect(summary).toMatch(/RollingUpgrade.*status/);
  expect(summary.includes('i-c8f6')).toBe(namesMember);
  expect(summary).not.toMatch(/Halted|Redrive/);
});
