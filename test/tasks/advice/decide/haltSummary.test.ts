import { randomUUID } from 'node:crypto';
import { expect, test } from '@jest/globals';
import type { LockRecord } from '#model/record/record.ts';
import { detailsMark, faults } from '#model/reports/faults.ts';
import { splitCause } from '../../../../infra/cli/operations/failure.ts';
import { summarizeFailedStep, summarizeHalt } from '../../../../tasks/advice/decide/haltSummary.ts';
import type { HaltFacts } from '../../../../tasks/advice/decide/wayOut.ts';
import { getMachineName } from '../../../../tasks/executions/decide/executionNames.ts';
import { splitSummary } from '../../../../tasks/executions/decide/explainError.ts';
import { listWaysOut } from '../../../../tasks/halts/decide/chooseWays.ts';
import { partly } from '../../../partly.ts';

const step = { position: 'member 2 of 3', instanceId: 'i-c8f6' };
const arnOf = (machine: string, name = 'tonight') => `arn:aws:states:r:1:execution:etcd-main-${machine}:${name}`;

function summarize(error: string, cause = '', holder = arnOf('RollingUpgrade'), lock: Partial<LockRecord> = { step }) {
  const facts = partly<HaltFacts>({
    lock: { holder, token: 3, purpose: getMachineName(holder), ...lock },
    upgrade: { execution: holder, from: '3.5.31', to: '3.5.36', done: [] },
    regionChange: { execution: holder, from: { home: 3, second: 0 } },
    transport: { settled: 'plain', moving: 'tls' },
    haltedInput: {},
    reports: [],
    firing: [],
  });
  return summarizeHalt(holder, { error, cause }, { lock: facts.lock, ways: listWaysOut(facts) });
}

test.each([
  ['InstanceNotReachable', 'the agent on i-c8f6 does not answer: /run/agent.sock', 'its agent'],
  ['States.HeartbeatTimeout', '', 'its agent'],
  ['InstanceNotReachable', 'Run Command did not reach the instance i-0aa1', 'the agent of i-0aa1'],
])('a halt by %s begins with the member, the silent agent and Redrive', (error, cause, agent) =>
  expect(summarize(error, cause)).toMatch(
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
  const summary = summarize('MemberNotHealthy', '', arnOf(machine, name));
  expect(summary).toMatch(way);
  expect(summary.includes('Redrive')).toBe(way.source === 'Redrive');
});

test('an execution that has lost the lock offers no Redrive, and does not name the member of another', () =>
  expect(summarize('LockHeld', '', arnOf('RollingUpgrade'), { holder: 'another', step })).not.toMatch(
    /Redrive|i-c8f6/,
  ));

test('a halt is explained although the lock cannot be read', () =>
  expect(summarizeHalt(arnOf('RollingUpgrade'), { error: 'AwsUnavailable', cause: '' }, { lock: undefined })).toMatch(
    /^Halted: a service of AWS failed[^.]*\. Run status/,
  ));

test.each([...Object.keys(faults), 'States.Timeout', 'TypeError'])(
  'the commands read the same details with and without the summary of %s',
  (error) => {
    const details = `it failed.${detailsMark}none (runbook: docs/runbook.md#a). The operation lock stays held: start again`;
    const summary = summarize(error);
    const cause = `${summary}${detailsMark}${details}`;
    expect(splitSummary(cause)).toEqual({ summary, details });
    expect(splitCause('FAILED', cause)).toEqual({
      ...splitCause('FAILED', details),
      finding: expect.stringMatching(/^at member 2 of 3 \(i-c8f6\): [a-z]/),
    });
  },
);

test.each([
  ['MemberNotUpgraded', true],
  ['InstanceLost', false],
])('a hop that fails with %s leaves the advice to its upgrade, which may continue', (error, namesMember) => {
  const holder = arnOf('RollingUpgrade');
  const summary = summarizeFailedStep(holder, { error, cause: '' }, partly<LockRecord>({ holder, step }));
  expect(summary).toMatch(/RollingUpgrade.*status/);
  expect(summary.includes('i-c8f6')).toBe(namesMember);
  expect(summary).not.toMatch(/Halted|Redrive/);
  expect(splitSummary(`${summary}${detailsMark}lost`).details).toBe('lost');
});
