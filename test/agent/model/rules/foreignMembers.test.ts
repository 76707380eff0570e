/** Members that this cluster did not start: never removed, ignored for the size, and counted in every quorum. */
import { describe, expect, test } from '@jest/globals';
import { clusterValues } from '#model/reports/metrics.ts';
import { decideHousekeeping, newMemberDeadlineMs } from '#model/rules/housekeeping.ts';
import { decideJoin } from '#model/rules/joining.ts';
import { type KnownMember, settleMs } from '#model/rules/knownMembers.ts';
import { decideLeave } from '#model/rules/mayLeave.ts';
import { canPause } from '#model/rules/memberSafety.ts';
import { countMembersIn, sumWantedOrCurrent } from '#model/rules/regions.ts';
import { knownMember as member } from '../members.ts';

const foreign = (name: string, more: Partial<KnownMember> = {}) =>
  member(name, { instance: 'unknown', zone: null, region: null, foreign: true, ...more });
const down = { healthy: false } as const;
const ours = [member('a'), member('b'), member('c')];
const later = { sinceChangeMs: settleMs, version: '3.5.36' };

const leave = (members: readonly KnownMember[], more: object = {}) =>
  decideLeave({
    memberId: 'id-a',
    members,
    leaderId: 'id-b',
    wanted: 3,
    hasPlace: false,
    handedOver: false,
    ...later,
    ...more,
  });
const join = (members: readonly KnownMember[], more: object = {}) =>
  decideJoin({
    self: { name: 'new', peerUrl: 'http://new:2380', zone: 'z', region: 'r' },
    members,
    wanted: 3,
    registered: null,
    restartedBy: null,
    ...later,
    ...more,
  });
const keep = (members: readonly KnownMember[], wanted = 3) => {
  const seenForMs = new Map(members.map(({ id }) => [id, newMemberDeadlineMs]));
  return decideHousekeeping({ members, wanted, sinceChangeMs: settleMs, seenForMs });
};

describe('a member of this cluster that leaves', () => {
  test('stays while two foreign ones are down: 2 of 4 voters would be left, and 3 are needed', () => {
    const decision = leave([...ours, foreign('x', down), foreign('y', down)]);
    expect(decision).toMatchObject({ action: 'wait' });
    expect(decision.reason).toContain(
      '3 of 4 voters are needed and 2 would be healthy; not healthy: x, y. Start x, or run: etcdctl member remove id-x',
    );
  });

  test('leaves while the foreign ones are healthy', () =>
    expect(leave([...ours, foreign('x'), foreign('y')]).action).toBe('remove'));

  test('hands over to a member of this cluster, and to a foreign one only if no other is healthy', () => {
    expect(leave([foreign('x'), ...ours], { leaderId: 'id-a' })).toMatchObject({ action: 'handOver', to: 'id-b' });
    const alone = [foreign('x'), foreign('y'), member('a'), member('b', down)];
    expect(leave(alone, { leaderId: 'id-a' })).toMatchObject({ action: 'handOver', to: 'id-x' });
  });

  test('needs the quorum even with capacity 0, since the foreign members stay', () => {
    expect(leave([...ours, foreign('x', down)], { wanted: 0 }).action).toBe('remove');
    expect(leave([...ours, foreign('x', down), foreign('y', down)], { wanted: 0 }).action).toBe('wait');
    expect(leave(ours, { wanted: 0 }).action).toBe('remove');
  });
});

describe('a new member', () => {
  test('joins if this cluster has too few members, regardless of foreign ones', () => {
    expect(join([...ours.slice(1), foreign('x'), foreign('y')])).toMatchObject({ action: 'add', asLearner: true });
    expect(join([...ours, foreign('x')])).toMatchObject({ action: 'wait' });
  });

  test('is not blocked by a foreign member that never started', () =>
    expect(join([...ours.slice(1), foreign('', { id: 'id-x', healthy: false })]).action).toBe('add'));

  test.each(['2.3.8', '3.5.36'])('of an adoption waits while an old member of etcd %s joins', (version) => {
    const old = [foreign('x'), foreign('y'), foreign('z')];
    const adoption = { joinsOldCluster: true, version };
    expect(join([...old, foreign('', { id: 'id-w', ...down })], adoption)).toMatchObject({
      action: 'wait',
      reason: expect.stringContaining('id-w'),
    });
    expect(join([...old, foreign('w')], adoption).action).toBe('add');
  });

  test('joins as a voter next to a foreign learner, since etcd allows one, if the quorum permits it', () => {
    const learner = foreign('x', { isLearner: true, healthy: false });
    expect(join([...ours.slice(1), learner])).toMatchObject({ action: 'add', asLearner: false });
    expect(join([member('b'), learner])).toMatchObject({ action: 'wait' });
  });

  test('removes a registration at its own address that never started, even if that looks foreign', () => {
    const unstarted = foreign('', { id: 'id-x', peerUrls: ['http://new:2380'], ...down });
    expect(join([...ours, unstarted])).toMatchObject({ action: 'remove', memberId: 'id-x' });
  });

  test('never removes a foreign member, even at its own address', () => {
    const sameAddress = foreign('x', { peerUrls: ['http://new:2380'], ...down });
    expect(join([...ours.slice(1), sameAddress])).toMatchObject({
      action: 'wait',
      reason: expect.stringContaining('x, which this cluster did not start, is registered at http://new:2380'),
    });
  });
});

describe('housekeeping', () => {
  test('removes no foreign member, and reports none as surplus or late', () => {
    const members = [...ours, foreign('x', down), foreign('y', { isLearner: true, ...down })];
    expect(keep(members)).toEqual({ remove: null, findings: [] });
  });

  test('names a late member of this cluster by its id and its URLs if it has not started', () => {
    const text = 'the member id-x (http://x:2380, not started yet) was added over 120 s ago and is not a voter yet';
    expect(keep([...ours, member('x', { name: '', ...down })]).findings).toEqual([
      { kind: 'lateNewMember', text, memberId: 'id-x' },
    ]);
  });

  test('still removes a dead member of this cluster', () => {
    const dead = member('c', { instance: 'gone', ...down });
    expect(keep([member('a'), member('b'), dead, foreign('x')]).remove).toMatchObject({ memberId: 'id-c' });
    expect(keep([member('a'), member('b'), dead, foreign('x', down), foreign('y', down)]).remove).toBeNull();
  });
});

test('etcd may stop briefly only while the others are a quorum of all voters', () => {
  expect(canPause('id-a', [...ours, foreign('x', down)])).toBe(false);
  expect(canPause('id-a', [...ours, foreign('x')])).toBe(true);
  expect(canPause('id-a', [...ours, foreign('x', { isLearner: true, ...down })])).toBe(true);
});

test('a region counts only members of this cluster', () => {
  const members = [...ours, foreign('x')];
  expect(countMembersIn('r', members)).toBe(3);
  expect(sumWantedOrCurrent([{ region: 'r', wanted: null }], members)).toBe(3);
});

test('the metrics count foreign voters for the quorum, not for the wanted members', () => {
  const members = [member('a'), member('b'), member('c', down), foreign('x'), foreign('y', down)];
  const facts = {
    members,
    wanted: 3,
    versions: [],
    findings: null,
    alarms: null,
    dns: null,
    differing: null,
    archiveBehindMs: null,
    testedAt: null,
    lock: null,
    nowMs: 0,
  };
  expect(clusterValues(facts)).toMatchObject({ Voters: 5, HealthyVoters: 3, QuorumMargin: 0, MembersMissing: 1 });
});
