import { describe, expect, test } from '@jest/globals';
import type { DormantRecord } from '#model/record/dormant.ts';
import type { RecoveringRecord } from '#model/record/recoveryRecord.ts';
import { findPermanentQuorumLoss, isReplaced, type OtherMember, reachesFurther } from '#model/rules/recovery.ts';
import { partly } from '../../../partly.ts';

const terminated: OtherMember = { name: 'i-2', state: 'terminated', gone: true, log: null };

test('logs are compared by term first, then by index', () => {
  const log = { lastTerm: 5, lastIndex: 100 };
  expect(reachesFurther({ lastTerm: 6, lastIndex: 1 }, log)).toBe(true);
  expect(reachesFurther({ lastTerm: 5, lastIndex: 101 }, log)).toBe(true);
  expect(reachesFurther(log, log)).toBe(false);
  expect(reachesFurther({ lastTerm: 4, lastIndex: 900 }, log)).toBe(false);
});

describe('a quorum is permanently lost', () => {
  const gone = (name: string) => ({ ...terminated, name });
  const silent = { ...terminated, name: 'i-9', state: 'running', gone: false };

  test('once EC2 reports most of the listed members as terminated', () => {
    expect(findPermanentQuorumLoss(['i-1', 'i-2', 'i-3'], [gone('i-3'), gone('i-2')])).toEqual({
      text: 'the quorum is permanently lost: i-2, i-3 are terminated',
      heading: 'quorum-permanently-lost',
    });
    expect(findPermanentQuorumLoss(['i-1', 'i-2', 'i-3', 'i-9'], [gone('i-2'), gone('i-3'), silent])).not.toBeNull();
    expect(findPermanentQuorumLoss(['i-1', 'i-2', 'i-9'], [gone('i-2'), silent])).toBeNull();
  });

  test('not because of instances that had left before', () => {
    expect(findPermanentQuorumLoss(['i-1', 'i-9', 'i-8'], [gone('i-2'), gone('i-3'), silent])).toBeNull();
  });

  test('if no members are listed, once all others are terminated', () => {
    expect(findPermanentQuorumLoss(null, [gone('i-2')])).not.toBeNull();
    expect(findPermanentQuorumLoss(null, [gone('i-2'), gone('i-3'), silent])).toBeNull();
    expect(findPermanentQuorumLoss(null, [])).toBeNull();
    expect(findPermanentQuorumLoss(null, [gone('i-2')], ['eu-north-1'])).toBeNull();
  });
});

describe('RecoverCluster replaces the stored data', () => {
  const data = partly<DormantRecord['data']>({ key: 'recovered/a', member: 'i-1' });
  const lock = { cluster: 'etcd', item: 'lock', holder: 'recovery', since: 4, token: 5 } as const;
  test.each<[string, Partial<RecoveringRecord>, number, boolean]>([
    ['until it has chosen data', { folder: 'other/' }, 0, true],
    ['not if it has chosen that data', {}, 0, false],
    ['not after one start that did not load it', {}, 1, false],
    ['after two such starts', {}, 2, true],
    ['if an earlier attempt did not load that member’s data', { notLoaded: ['i-1'] }, 0, true],
    ['not if it has ended', { endedAt: 'then' }, 2, false],
    ['under a lock that was taken over from it', { token: 4 }, 2, true],
    ['not under the lock of a later operation', { token: 3 }, 2, false],
  ])('%s', (_when, more, notLoaded, expected) => {
    const recovering = partly<RecoveringRecord>({ token: 5, folder: 'recovered/', ...more });
    expect(isReplaced({ data, notLoaded }, recovering, lock)).toBe(expected);
  });
});
