import { randomUUID } from 'node:crypto';
import { expect, test } from '@jest/globals';
import type { LockRecord, UpgradeRecord } from '#model/record/record.ts';
import { formatFinding } from '#model/reports/findings.ts';
import { formatWays } from '#model/reports/wayOut.ts';
import type { ExecutionFacts, GroupFacts, StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { clusterLines } from '../../../../../infra/cli/status/print/plainText.ts';
import { statusOutcome } from '../../../../../infra/cli/status/print/terminalView.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { describeHalt } from '../../../../../infra/cli/status/problems/haltedOperation.ts';
import { warnOfLoss } from '../../../../../infra/cli/status/problems/lostUnderLock.ts';
import { partly } from '../../../../partly.ts';
import { healthy } from '../healthy.ts';

const halted = { ...healthy, holderEnded: true };
const held = { holder: 'arn:x', purpose: 'RollingUpgrade' };
function textOf(upgrade: UpgradeRecord, facts: Partial<StatusFacts>): string {
  const { text, ways = [] } = describeHalt({ ...halted, upgrade, ...facts });
  return `${text}\n${formatWays(ways, true)}`;
}
const hop = { from: '3.6.17', to: '3.5.36' };
const member = { members: ['i-1', 'i-2', 'i-3'].map((name) => ({ name })) };

test.each([
  [['3.5.36', '3.6.17', '3.6.17'], /^the downgrade .* to etcd 3.6.17.*"rollBack".*"abandon"/s],
  [['3.5.36', '3.6.17'], /i-3 was lost.*cannot join .*"abandon".*cancels it/s],
  [['3.5.36', '3.5.36'], /i-3 was lost.*"abandon".*finishes it/s],
])('the status of a halted downgrade with the members %j', (versions, text) => {
  const instances = versions.map((version, at) => ({
    instanceId: `i-${at + 1}`,
    lifecycleState: 'InService',
    agent: { member, etcd: { version } },
  }));
  const record = partly<UpgradeRecord>({ ...hop, current: hop, done: [] });
  expect(
    textOf(record, {
      lock: partly<LockRecord>(held),
      group: partly<GroupFacts>({ suspended: [{ process: 'AZRebalance' }], instances }),
      executions: [],
    }),
  ).toMatch(text);
});

test.each([
  ['tonight', 'FAILED', true],
  ['tonight', 'ABORTED', true],
  ['tonight', 'SUCCEEDED', false],
  [`maintenance-${randomUUID()}`, 'FAILED', false],
])('the status of the upgrade %s, which is %s, names its member, and offers Redrive: %s', (name, status, offers) => {
  const machine = 'etcd-main-RollingUpgrade';
  const holder = `arn:execution:${machine}:${name}`;
  const step = { position: 'member 2 of 3', instanceId: 'i-2' };
  const text = textOf(partly<UpgradeRecord>({ ...hop, current: hop, done: [], execution: holder }), {
    lock: partly<LockRecord>({ ...held, holder, step }),
    group: partly<GroupFacts>({ suspended: [{ process: 'AZRebalance' }], instances: [] }),
    executions: [partly<ExecutionFacts>({ machine, name, status })],
  });
  expect(text).toMatch(/member 2 of 3 \(i-2\).*no lost member is replaced/);
  expect(text.includes('Redrive')).toBe(offers);
});

const up = { from: hop.to, to: hop.from };
const open = { allowsJoining: true, allowsRepairs: true };
const groupAt = (clusterVersion: string) =>
  partly<GroupFacts>({
    suspended: [{ process: 'AZRebalance' }],
    instances: ['i-1', 'i-2'].map((instanceId) => ({
      instanceId,
      lifecycleState: 'InService',
      agent: {
        etcd: { version: instanceId === 'i-1' ? up.to : clusterVersion },
        member: { ...member, clusterVersion },
      },
    })),
  });

test.each([
  [open, '3.5.0', /the agents would replace a member if one were lost\n.*"rollBack"/],
  [open, '3.6.0', /"resume"}. To downgrade to etcd 3.5.36/],
  [{}, '3.5.0', /i-3 was lost.*"resume"/s],
])(
  'the status of a halted upgrade with a lost member, the lock %j and the cluster version %s',
  (fields, version, text) => {
    const lock = partly<LockRecord>({ ...held, ...fields });
    expect(
      textOf(partly<UpgradeRecord>({ ...up, current: up, done: [] }), {
        lock,
        group: groupAt(version),
        executions: [],
      }),
    ).toMatch(text);
  },
);

test.each([
  ['RollingUpgrade', open, /i-3 was lost.*waits until all members are healthy voters.*upgrade --stop/],
  ['MigrateToTls', {}, /i-3 was lost.*"abandon"/],
])('the status says what a running %s does about a lost instance', (purpose, fields, text) => {
  const lock = partly<LockRecord>({
    holder: `arn:aws:states:r:1:execution:etcd-${purpose}:one`,
    purpose,
    instances: ['i-1', 'i-2', 'i-3'],
    ...fields,
  });
  expect(warnOfLoss({ ...healthy, lock, group: groupAt('3.5.0') }).map(formatFinding)[0]).toMatch(text);
});

const endedAt = '2026-01-01T01:05:00.000Z';
const doneUpTo = (...releases: string[]) => releases.map((to) => ({ to, endedAt }));
const firstHop = { from: '3.5.31', to: '3.5.36' };

test.each<[string, Partial<UpgradeRecord>, boolean]>([
  ['all its hops', { done: doneUpTo('3.5.36', '3.6.17') }, false],
  ['nothing to do', { to: '3.5.31' }, false],
  ['a rollback', { to: '3.5.31', done: doneUpTo('3.5.31') }, false],
  ['a part of its first hop', { current: firstHop }, true],
  ['one hop of two', { done: doneUpTo('3.5.36') }, true],
  ['a part of a rollback', { to: '3.5.31', current: { ...firstHop, back: true } }, true],
])('the status tells whether an upgrade that ended after %s was abandoned', (_, progress, isAbandoned) => {
  const upgrade = partly<UpgradeRecord>({ from: '3.5.31', to: '3.6.17', beganAt: '', endedAt, done: [], ...progress });
  const line = clusterLines({ ...healthy, upgrade }).find((one) => one.startsWith('Upgrade'));
  expect(line).toContain(`ended ${endedAt}`);
  expect(line?.includes('abandoned')).toBe(isAbandoned);
});

test.each<[Partial<UpgradeRecord>, string]>([
  [{ done: doneUpTo('3.5.31'), endedAt }, 'rolled back to 3.5.31,'],
  [{ done: [], current: { ...firstHop, back: true } }, 'rollback from 3.5.36 to 3.5.31,'],
])('the status calls a rollback with %j by its name', (progress, text) => {
  const upgrade = partly<UpgradeRecord>({ from: '3.5.31', to: '3.5.31', ...progress });
  expect(clusterLines({ ...healthy, upgrade })).toContainEqual(expect.stringContaining(text));
});

test('on a terminal, each command that ends a halt is a line of its own, below its reason', () => {
  const upgrade = partly<UpgradeRecord>({ ...firstHop, current: firstHop, done: [] });
  const facts = { ...halted, upgrade, lock: partly<LockRecord>(held) };
  const { details = [] } = statusOutcome(facts, problemsOf(facts), (...words) => `npx ${words.join(' ')}`);
  const ways = details.flatMap((line, at) => (line.includes('npx upgrade') ? [[details[at - 1], line.trim()]] : []));
  expect(ways).toEqual(
    ['resume', 'roll-back', 'abandon'].map((option) => [expect.stringMatching(/^ +To /), `npx upgrade --${option}`]),
  );
});
