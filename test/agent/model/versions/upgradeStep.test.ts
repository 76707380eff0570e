import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { stepTimeoutMs } from '#model/rules/deadlines.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { quorum } from '#model/rules/membership.ts';
import { whyNotStop } from '#model/rules/stopping.ts';
import { decideUpgradeStep, type UpgradeStepFacts, whyOlderCannotStart } from '#model/versions/upgradeStep.ts';
import { minorRange } from '#model/versions/versions.ts';
import { forAll } from '../../../forAll.ts';
import { knownMember } from '../members.ts';

const member = (id: string, changes: Partial<KnownMember> = {}) => knownMember(`i-${id}`, { id, ...changes });
const start = (version: string, snapshotCount = 0, v2Api = false) => ({ version, snapshotCount, v2Api });
const facts = (changes: Partial<UpgradeStepFacts> = {}): UpgradeStepFacts => ({
  ownId: '1',
  runs: start('3.4.45'),
  wanted: start('3.5.36'),
  ownHealthy: false,
  members: [member('1'), member('2'), member('3')],
  leaderId: '2',
  clusterVersion: '3.4.0',
  handedOver: false,
  ...changes,
});

describe('the upgrade step of a member', () => {
  test('swaps a follower while the others are healthy', () => {
    expect(decideUpgradeStep(facts())).toEqual({ action: 'swap' });
  });

  test('refuses to start 2.3 on the data of 3.0', () => {
    const back = { runs: start('3.0.17'), wanted: start('2.3.7'), clusterVersion: '2.3.0' };
    expect(decideUpgradeStep(facts(back))).toMatchObject({ action: 'refuse' });
  });

  test('hands over the leadership first if etcd supports it, once, and not before 3.3', () => {
    const leads = { leaderId: '1' };
    expect(decideUpgradeStep(facts(leads))).toMatchObject({ action: 'handOver', to: [{ id: '2' }, { id: '3' }] });
    expect(decideUpgradeStep(facts({ ...leads, handedOver: true }))).toEqual({ action: 'swap' });
    const first = { runs: start('3.3.0'), wanted: start('3.3.27'), clusterVersion: null };
    expect(decideUpgradeStep(facts({ ...leads, ...first }))).toMatchObject({ action: 'handOver' });
    expect(decideUpgradeStep(facts({ ...leads, members: [member('1')] }))).toEqual({ action: 'swap' });
    const old = { runs: start('3.2.32'), wanted: start('3.3.27'), clusterVersion: '3.2.0' };
    expect(decideUpgradeStep(facts({ ...leads, ...old }))).toEqual({ action: 'swap' });
  });

  test.each([
    ['another voter is not healthy', [member('1'), member('2', { healthy: false }), member('3')], 'not healthy: i-2'],
    [
      'a learner has not caught up',
      [member('1'), member('2'), member('3', { isLearner: true })],
      'i-3 is still a learner',
    ],
    ['the others are no quorum', [member('1'), member('2')], '1 of 2 voters are healthy without it, and 2 are needed'],
    [
      'a learner is down',
      [member('1'), member('2'), member('3', { isLearner: true, healthy: false })],
      'i-3 is still a learner',
    ],
  ])('waits while %s', (_why, members, reason) => {
    expect(decideUpgradeStep(facts({ members }))).toEqual({ action: 'wait', reason });
  });

  test.each([
    ['3.0.0', { action: 'wait', reason: 'the leader has not raised the cluster version 3.0.0 yet' }],
    ['3.3.0', { action: 'wait', reason: 'the leader has not raised the cluster version 3.3.0 yet' }],
    ['3.4.0', { action: 'swap' }],
  ])('of 3.5 waits only while a new cluster has its initial version: %s', (clusterVersion, decision) => {
    const restart = { runs: start('3.5.36'), wanted: start('3.5.36', 100) };
    expect(decideUpgradeStep(facts({ ...restart, clusterVersion }))).toEqual(decision);
  });

  test('stops the only member of a cluster of one', () => {
    expect(decideUpgradeStep(facts({ members: [member('1')], leaderId: '1' }))).toEqual({ action: 'swap' });
  });

  test('is done once the member runs the wanted release and all members are healthy', () => {
    const there = { runs: start('3.5.36'), ownHealthy: true };
    expect(decideUpgradeStep(facts({ ...there, ownHealthy: false }))).toEqual({ action: 'awaitHealthy' });
    expect(decideUpgradeStep(facts(there))).toEqual({ action: 'done' });
    const members = [member('1'), member('2', { healthy: false }), member('3')];
    expect(decideUpgradeStep(facts({ ...there, members }))).toEqual({ action: 'wait', reason: 'not healthy: i-2' });
  });

  test('restarts a member if only its flags differ', () => {
    expect(decideUpgradeStep(facts({ runs: start('3.5.36', 100), ownHealthy: true }))).toEqual({ action: 'swap' });
    expect(decideUpgradeStep(facts({ runs: start('3.5.36', 0, true), ownHealthy: true }))).toEqual({ action: 'swap' });
  });

  test.each([
    ['3.6.0', '3.5.36', 'the cluster version is 3.6 already: a member with 3.5.36 can no longer start'],
    ['3.4.0', '3.6.17', 'the cluster version is 3.4: 3.6.17 is more than one minor away'],
    ['3.4.0', '9.0.0', `etcd 9.0.0 is not a version from ${minorRange}`],
  ])('rejects in a cluster of %s the release %s', (clusterVersion, version, reason) => {
    expect(decideUpgradeStep(facts({ clusterVersion, wanted: start(version) }))).toEqual({ action: 'refuse', reason });
  });

  test('returns to the old release while the cluster version has not changed', () => {
    expect(decideUpgradeStep(facts({ runs: start('3.5.36'), wanted: start('3.4.45') }))).toEqual({ action: 'swap' });
  });

  test('never stops a member without a healthy quorum of all other voters', () => {
    const others = fc.array(fc.record({ healthy: fc.boolean(), isLearner: fc.boolean() }), { maxLength: 6 });
    forAll(others, fc.boolean(), fc.boolean(), (rest, leads, handedOver) => {
      const members = [member('1'), ...rest.map((changes, index) => member(String(index + 2), changes))];
      const { action } = decideUpgradeStep(facts({ members, leaderId: leads ? '1' : '2', handedOver }));
      if (action !== 'swap' && action !== 'handOver') return;
      const voters = members.filter(({ isLearner }) => !isLearner);
      const up = voters.filter(({ id, healthy }) => id !== '1' && healthy).length;
      expect(up).toBe(voters.length - 1);
      if (members.length > 1) expect(up).toBeGreaterThanOrEqual(quorum(voters.length));
    });
  });

  test('is rolled back if the others are a quorum without it, or nothing depends on it', () => {
    const unhealthy = { isDown: false, isAlone: false, ownId: '1', members: facts().members };
    expect(whyNotStop('rollback', unhealthy)).toBeNull();
    const lost = [member('1'), member('2', { healthy: false }), member('3')];
    expect(whyNotStop('rollback', { ...unhealthy, members: lost })).toBe(
      '1 of 3 voters are healthy without it, and 2 are needed',
    );
    expect(whyNotStop('rollback', { ...unhealthy, members: lost, isDown: true })).toBeNull();
    expect(whyNotStop('rollback', { ...unhealthy, members: null })).toContain('the quorum may depend on this one');
    expect(whyNotStop('rollback', { ...unhealthy, members: null, isAlone: true })).toBeNull();
  });

  test('rolls back to an older minor only while a member reports a cluster version that allows it', () => {
    expect(whyOlderCannotStart('3.4.45', ['3.4.0', '3.4.0'], false)).toBeNull();
    expect(whyOlderCannotStart('3.4.45', ['3.4.0', '3.5.0'], false)).toContain('the cluster version is 3.5.0');
    expect(whyOlderCannotStart('3.4.45', [], false)).toContain('no other member reports');
    expect(whyOlderCannotStart('3.4.45', [], true)).toBeNull();
    expect(whyOlderCannotStart('3.4.45', ['3.4.0'], false)).toBeNull();
    expect(whyOlderCannotStart('2.0.5', [null, null], false)).toBeNull();
    expect(whyOlderCannotStart('2.0.5', ['2.1.0', null], false)).toContain('the cluster version is 2.1.0');
  });

  test('gets more time with more data', () => {
    expect(stepTimeoutMs(60_000, 0)).toBe(60_000);
    expect(stepTimeoutMs(60_000, 500_000_000)).toBe(160_000);
  });
});
