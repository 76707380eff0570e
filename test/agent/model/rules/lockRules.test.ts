import { describe, expect, test } from '@jest/globals';
import type { LockRecord } from '#model/record/record.ts';
import { getPauseReason, holdsLock, type PausingDuty } from '#model/rules/lockRules.ts';
import { readPauseReason } from '../../../../agent/duties/runtime/view/operationLock.ts';

const nowMs = 1_000_000;
const free: LockRecord = { cluster: 'etcd', item: 'lock', token: 7 };
const held: LockRecord = { ...free, holder: 'upgrade-1', purpose: 'RollingUpgrade', leaseUntilMs: nowMs + 1 };

const duties: readonly PausingDuty[] = [
  'join',
  'dns',
  'restart',
  'serveRenewed',
  'makeRoom',
  'changeMembers',
  'replaceDamagedData',
  'replaceData',
  'backUp',
  'takeAgentRelease',
  'defragment',
  'freeSpace',
];

describe('duties that run', () => {
  test.each<[string, LockRecord | null, readonly PausingDuty[]]>([
    ['before any operation: all', null, duties],
    ['while the lock is free: all', free, duties],
    ['under an operation: none', held, []],
    [
      'while the operation lets instances join',
      { ...held, allowsJoining: true },
      ['join', 'dns', 'replaceDamagedData'],
    ],
    [
      'while the operation changes settings',
      { ...held, allowsRestarts: true },
      ['restart', 'serveRenewed', 'makeRoom'],
    ],
    ['in the last millisecond of the lease: none', { ...held, leaseUntilMs: nowMs }, []],
    ['after the lease ended', { ...held, leaseUntilMs: nowMs - 1 }, ['serveRenewed', 'makeRoom', 'freeSpace']],
    [
      'under a drill: all that repair',
      { ...held, isDrill: true },
      ['join', 'dns', 'changeMembers', 'replaceDamagedData', 'replaceData', 'backUp', 'freeSpace'],
    ],
    ['after the lease of a drill: all', { ...held, isDrill: true, leaseUntilMs: nowMs - 1 }, duties],
  ])('%s', (_, lock, expected) => {
    expect(duties.filter((duty) => getPauseReason(duty, lock, nowMs) === null)).toEqual(expected);
  });

  test('the reason names the holder and its purpose', () => {
    expect(getPauseReason('join', held)).toBe('upgrade-1 holds the lock (RollingUpgrade)');
  });
});

test('only the operation with the current fencing token holds the lock', () => {
  expect(holdsLock(held, 7)).toBe(true);
  expect(holdsLock(held, 6)).toBe(false);
  expect(holdsLock(free, 7)).toBe(false);
  expect(holdsLock(null, 0)).toBe(false);
});

test('a lock that cannot be read counts as held', async () => {
  const record = { read: () => Promise.reject(new Error('no answer')) };
  expect(await readPauseReason('changeMembers', record)).toContain('cannot be read');
});
