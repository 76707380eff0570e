import { randomUUID } from 'node:crypto';
import { expect, test } from '@jest/globals';
import type { LockRecord, UpgradeRecord } from '#model/record/record.ts';
import type { ExecutionFacts, GroupFacts } from '../../../../infra/cli/status/facts.ts';
import { haltedUpgradeText } from '../../../../infra/cli/status/haltedUpgrade.ts';
import { warnOfLoss } from '../../../../infra/cli/status/lostUnderLock.ts';
import { clusterLines } from '../../../../infra/cli/status/text.ts';
import { partly } from '../../../partly.ts';
import { healthy } from './healthy.ts';

const hop = { from: '3.6.17', to: '3.5.36' };
const member = { members: ['i-1', 'i-2', 'i-3'].map((name) => ({ name })) };

test.each([
  [['3.5.36', '3.6.17', '3.6.17'], /^the downgrade .* --roll-back reverses the hop, --abandon/],
  [['3.5.36', '3.6.17'], /i-3 is lost, and no member can join .* --abandon cancels it/],
  [['3.5.36', '3.5.36'], /i-3 is lost, .* --abandon finishes it/],
])('the status of a halted downgrade with the members %j', (versions, text) => {
  const instances = versions.map((version, at) => ({
    instanceId: `i-${at + 1}`,
    agent: { member, etcd: { version } },
  }));
  const record = partly<UpgradeRecord>({ ...hop, current: hop });
  expect(haltedUpgradeText(record, { lock: null, group: partly<GroupFacts>({ instances }), executions: [] })).toMatch(
    text,
  );
});

test.each([
  ['tonight', 'FAILED', true],
  ['tonight', 'ABORTED', true],
  ['tonight', 'SUCCEEDED', false],
  [`maintenance-${randomUUID()}`, 'FAILED', false],
])('the status of the upgrade %s, which is %s, names its member, and offers Redrive: %s', (name, status, offers) => {
  const machine = 'etcd-main-RollingUpgrade';
  const step = { position: 'member 2 of 3', instanceId: 'i-2' };
  const text = haltedUpgradeText(partly<UpgradeRecord>({ ...hop, current: hop }), {
    lock: partly<LockRecord>({ holder: `arn:execution:${machine}:${name}`, step }),
    group: partly<GroupFacts>({ instances: [] }),
    executions: [partly<ExecutionFacts>({ machine, name, status })],
  });
  expect(text).toMatch(/member 2 of 3 \(i-2\).*no lost member is replaced/);
  expect(text.includes('Redrive')).toBe(offers);
});

const up = { from: hop.to, to: hop.from };
const open = { allowsJoining: true, allowsRepairs: true };
const groupAt = (clusterVersion: string) =>
  partly<GroupFacts>({
    instances: ['i-1', 'i-2'].map((instanceId) => ({ instanceId, agent: { member: { ...member, clusterVersion } } })),
  });

test.each([
  [open, '3.5.0', /--roll-back.*the agents replace a lost member$/],
  [open, '3.6.0', /continues, --abandon.*no longer possible.*downgrade to 3.5.36/],
  [{}, '3.5.0', /i-3 was lost.*"resume"/],
])(
  'the status of a halted upgrade with a lost member, the lock %j and the cluster version %s',
  (fields, version, text) => {
    const lock = partly<LockRecord>({ purpose: 'RollingUpgrade', ...fields });
    expect(
      haltedUpgradeText(partly<UpgradeRecord>({ ...up, current: up }), {
        lock,
        group: groupAt(version),
        executions: [],
      }),
    ).toMatch(text);
  },
);

test.each([
  ['RollingUpgrade', open, /i-3 was lost.*waits for full strength/],
  ['MigrateToTls', {}, /i-3 was lost.*"abandon"/],
])('the status says what a running %s does about a lost instance', (purpose, fields, text) => {
  const lock = partly<LockRecord>({ purpose, instances: ['i-1', 'i-2', 'i-3'], ...fields });
  expect(warnOfLoss({ ...healthy, lock, group: groupAt('3.5.0') })[0]?.text).toMatch(text);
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
