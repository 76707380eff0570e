import { expect, test } from '@jest/globals';
import type { LockRecord } from '#model/record/record.ts';
import { buildLock, type LockRequest, mayTakeOver } from '../../../../tasks/lock/decide/lockRules.ts';

const arn = (machine: string, name: string) => `arn:aws:states:eu-west-1:1:execution:etcd-${machine}:${name}`;

test.each([
  ['the same state machine', arn('RollingUpgrade', 'a'), 'RollingUpgrade', true],
  ['RecoverCluster', arn('RollingUpgrade', 'a'), 'RecoverCluster', true],
  ['no other state machine', arn('RollingUpgrade', 'a'), 'RotateInstances', false],
  ['no execution if the holder is none', 'an operator', 'RecoverCluster', false],
])('the lock of an ended holder goes to %s', (_what, holder, machine, expected) =>
  expect(mayTakeOver(holder, arn(machine, 'b'))).toBe(expected),
);

const free = { cluster: 'etcd', item: 'lock', token: 4 } as const;
const held = { ...free, holder: 'a', purpose: 'test', takenAt: 'then', leaseUntilMs: 5_000 };
const take = (current: LockRecord | null, more: Partial<LockRequest> = {}) => {
  const request = { cluster: 'etcd', execution: 'b', purpose: 'test', nowMs: 5_000, leaseSeconds: 60 };
  return buildLock(current, { ...request, allowsJoining: false, holderEnded: false, ...more });
};

test.each<[string, LockRecord | null, Partial<LockRequest>, object]>([
  ['the first holder has the token 1', null, {}, { token: 1 }],
  ['the next holder has the next token', free, { allowsJoining: true }, { token: 5, allowsJoining: true }],
  ['the same holder keeps all', { ...held, holder: 'b', since: 2 }, {}, { token: 4, since: 2, takenAt: 'then' }],
  ['a takeover notes the token of the ended holder', held, { holderEnded: true }, { token: 5, since: 4 }],
  ['a second takeover keeps the first token', { ...held, since: 2 }, { holderEnded: true }, { token: 5, since: 2 }],
])('%s', (_what, current, more, expected) => {
  const taken = { ...held, holder: 'b', takenAt: '1970-01-01T00:00:05.000Z', leaseUntilMs: 65_000 };
  expect(take(current, more)).toStrictEqual({ ...taken, ...expected });
});

test.each([
  [5_000, 'its lease is valid'],
  [5_001, 'its lease has expired'],
])('a held lock is refused at %i ms: %s', (nowMs, text) => expect(() => take(held, { nowMs })).toThrow(text));
