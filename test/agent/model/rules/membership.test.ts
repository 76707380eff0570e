import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  applyChange,
  canPause,
  type MembershipChange,
  type ViewedMember,
  whyChangeIsUnsafe,
} from '#model/rules/memberSafety.ts';
import { quorum } from '#model/rules/membership.ts';
import { forAll } from '../../../forAll.ts';

const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g'] as const;
const cluster = fc
  .tuple(
    fc.subarray([...names], { minLength: 1 }),
    fc.array(fc.boolean(), { minLength: 7, maxLength: 7 }),
    fc.nat({ max: 20 }),
  )
  .map(([chosen, health, learner]): ViewedMember[] =>
    chosen.map((id, index) => ({ id, healthy: health[index] ?? false, isLearner: index === learner && index > 0 })),
  );
const change: fc.Arbitrary<MembershipChange> = fc.oneof(
  fc.record({ kind: fc.constant('add' as const), id: fc.constantFrom(...names, 'new'), isLearner: fc.boolean() }),
  fc.record({ kind: fc.constant('promote' as const), id: fc.constantFrom(...names) }),
  fc.record({ kind: fc.constant('remove' as const), id: fc.constantFrom(...names) }),
);
const voters = (members: readonly ViewedMember[]) => members.filter(({ isLearner }) => !isLearner);
const up = (members: readonly ViewedMember[]) => voters(members).filter(({ healthy }) => healthy);
const members = (text: string): ViewedMember[] =>
  text.split(' ').map((word) => ({ id: word[0] ?? '', healthy: word[1] !== '-', isLearner: word.endsWith('?') }));

describe('quorum', () => {
  test.each([
    [1, 1],
    [2, 2],
    [3, 2],
    [4, 3],
    [5, 3],
    [6, 4],
    [7, 4],
  ])('%i voters need %i', (count, needed) => expect(quorum(count)).toBe(needed));

  test('any two quorums share a voter', () => {
    forAll(fc.integer({ min: 1, max: 1000 }), (count) => expect(2 * quorum(count)).toBeGreaterThan(count));
  });
});

describe('a change that is reported as safe', () => {
  test('leaves a quorum of healthy voters, the new member counted as down', () => {
    forAll(cluster, change, (before, wanted) => {
      if (whyChangeIsUnsafe(before, wanted) !== null) return;
      const after = applyChange(before, wanted);
      expect(up(after).length).toBeGreaterThanOrEqual(quorum(voters(after).length));
      expect(new Set(after.map(({ id }) => id)).size).toBe(after.length);
      expect(Math.abs(voters(after).length - voters(before).length)).toBeLessThanOrEqual(1);
    });
  });

  test('stays safe when one more member is healthy', () => {
    forAll(cluster, change, fc.nat({ max: 6 }), (before, wanted, index) => {
      if (whyChangeIsUnsafe(before, wanted) !== null) return;
      const better = before.map((member, at) => (at === index ? { ...member, healthy: true } : member));
      expect(whyChangeIsUnsafe(better, wanted)).toBeNull();
    });
  });
});

describe('the cluster after the change', () => {
  test.each<[string, MembershipChange, 'safe' | 'unsafe', string]>([
    ['a b c', { kind: 'remove', id: 'a' }, 'safe', ''],
    ['a b- c', { kind: 'remove', id: 'b' }, 'safe', ''],
    [
      'a b- c',
      { kind: 'remove', id: 'a' },
      'unsafe',
      '2 of 2 voters are needed and 1 would be healthy; not healthy: b',
    ],
    ['a', { kind: 'remove', id: 'a' }, 'unsafe', 'no voter would be left'],
    ['a', { kind: 'add', id: 'b', isLearner: false }, 'unsafe', '2 of 2 voters are needed'],
    ['a', { kind: 'add', id: 'b', isLearner: true }, 'safe', ''],
    ['a b c', { kind: 'add', id: 'd', isLearner: false }, 'safe', ''],
    ['a b c-', { kind: 'add', id: 'd', isLearner: false }, 'unsafe', '3 of 4 voters are needed and 2 would be healthy'],
    ['a b c', { kind: 'add', id: 'a', isLearner: false }, 'unsafe', 'a is a member already'],
    [
      'a b c d?',
      { kind: 'add', id: 'e', isLearner: true },
      'unsafe',
      'd is still a learner, and etcd accepts one at a time',
    ],
    ['a b d?', { kind: 'promote', id: 'd' }, 'safe', ''],
    ['a b d-?', { kind: 'promote', id: 'd' }, 'unsafe', 'd is not healthy'],
    ['a b c', { kind: 'promote', id: 'a' }, 'unsafe', 'a is a voter already'],
    ['a b c', { kind: 'remove', id: 'x' }, 'unsafe', 'x is not a member'],
  ])('%s, %j: %s %s', (before, wanted, verdict, reason) => {
    expect(whyChangeIsUnsafe(members(before), wanted)).toEqual(
      verdict === 'safe' ? null : expect.stringContaining(reason),
    );
  });
});

test('a promotion makes a voter of that learner only', () =>
  expect(applyChange(members('a b? c?'), { kind: 'promote', id: 'b' })).toEqual(members('a b c?')));

test('a learner that is added again is not reported as its own obstacle', () => {
  expect(whyChangeIsUnsafe(members('a d?'), { kind: 'add', id: 'd', isLearner: true })).toBe('d is a member already');
});

describe('while b and c serve only through a', () => {
  const lacking: Readonly<Record<string, readonly string[]>> = { b: ['c'], c: ['b'] };
  const linked = members('a b c').map((one) => ({ ...one, unconnectedPeers: lacking[one.id] ?? [] }));

  test('a is neither removed nor paused', () => {
    expect(whyChangeIsUnsafe(linked, { kind: 'remove', id: 'a' })).toMatch(/no connection between b and c/);
    expect(canPause('a', linked)).toBe(false);
  });

  test('the member at an end of the link can be repaired or replaced', () => {
    expect(whyChangeIsUnsafe(linked, { kind: 'remove', id: 'b' })).toBeNull();
    expect(canPause('b', linked)).toBe(true);
    expect(whyChangeIsUnsafe(linked, { kind: 'add', id: 'd', isLearner: true })).toBeNull();
  });
});
