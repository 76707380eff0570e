import { describe, expect, test } from '@jest/globals';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { decideLeaveStep, type LeavingInstance } from '#model/rules/leaveStep.ts';
import { knownMember } from '../members.ts';

/** The next step of i-2, which has drained. */
function stepOf(cluster: object, done: object = {}) {
  const progress = { backedUp: true, drained: true, handedOver: true, stopped: false, ...done };
  const facts = {
    instanceId: 'i-2',
    isStored: false,
    stoppedByRecovery: null,
    disk: 'member',
    dormant: null,
    done: progress,
  };
  return decideLeaveStep({ ...facts, cluster: { isDeleted: false, ...cluster } } as LeavingInstance);
}

describe('with a quorum', () => {
  const cluster = (members: readonly KnownMember[], more: object = {}) => ({
    hasQuorum: true,
    memberId: 'id-i-2',
    members,
    leaderId: 'id-i-1',
    wanted: 1,
    hasPlace: false,
    version: '3.5.36',
    sinceChangeMs: 60_000,
    leavers: [],
    ...more,
  });
  /** One letter for each member: voter, down, learner. */
  const members = (kinds: string) =>
    [...kinds].map((kind, at) => knownMember(`i-${at + 1}`, { healthy: kind !== 'd', isLearner: kind === 'l' }));

  test.each([
    ['vvv', true],
    ['vvvv', true],
    ['vvvvd', true],
    ['vv', false],
    ['vvl', false],
    ['vvvd', false],
    ['vlvv', false],
    ['vdvv', false],
  ])('of the members %s, the second stops before its removal: %s', (kinds, stopsFirst) => {
    expect(stepOf(cluster(members(kinds)))).toMatchObject({ action: 'remove', stopsFirst });
  });

  test.each([
    ['i-1', ['i-2', 'i-3'], 'wait'],
    ['i-1', ['i-2'], 'drain'],
    [null, ['i-2', 'i-3'], 'drain'],
  ])('if %s restarts and %j leave, the next step is: %s', (restarting, terminating, action) => {
    expect(stepOf(cluster(members('vvv'), { restarting, terminating }), { drained: false }).action).toBe(action);
  });

  test('a leader hands over before it stops, and is removed first if it still leads', () => {
    const leads = cluster(members('vvv'), { leaderId: 'id-i-2' });
    expect(stepOf(leads, { handedOver: false }).action).toBe('handOver');
    expect(stepOf(leads)).toMatchObject({ action: 'remove', stopsFirst: false });
  });

  test.each([
    ['stays for a voter whose agent does not leave', {}, { wanted: 0 }, 'wait'],
    ['does not stay if that agent leaves too', {}, { wanted: 0, leavers: ['i-1'] }, 'remove'],
    ['does not stay if a member is wanted', {}, {}, 'remove'],
    ['does not stay for a foreign member', { foreign: true }, { wanted: 0 }, 'remove'],
  ])('a member %s', (_, first, more, action) => {
    expect(stepOf(cluster([knownMember('i-1', first), knownMember('i-2')], more)).action).toBe(action);
  });
});

describe('without a quorum, a member whose log ends at 7', () => {
  const log = (lastIndex: number) => ({ lastTerm: 2, lastIndex });
  const other = (name: string, more = {}) => ({
    name,
    state: 'running',
    gone: false,
    log: log(8),
    isLeaving: true,
    ...more,
  });
  const shorter = (more = {}) => other('i-1', { log: log(6), ...more });
  const rest = (others: readonly object[], more = {}) => ({
    rest: { others, silentRegions: [], ownLog: log(7), ...more },
  });
  const cluster = {
    hasQuorum: false,
    reason: 'no quorum',
    listed: ['i-1', 'i-2', 'i-3'],
    voters: [],
    ...rest([other('i-1')]),
  };
  const allGone = rest([other('i-1', { gone: true })]);
  const last = { isLastUnwanted: true, voters: ['i-2', 'a', 'b'] };
  const foreign = (third: object) =>
    rest([other('a', { state: null }), other('b', { state: null, ...third })], { ownLog: null });
  const unknown = { rest: { unknown: 'throttled' } };

  test.each<[string, object, string]>([
    ['waits for a member with a longer log', {}, 'wait'],
    ['waits for one with an equal log and a lower name', rest([other('i-1', { log: log(7) })]), 'wait'],
    ['waits if it answers reads again', { ...rest([shorter()]), answersReads: true }, 'wait'],
    ['waits if it has not recorded its log', rest([shorter()], { ownLog: null }), 'wait'],
    ['waits if another member is not leaving', rest([shorter({ isLeaving: false })]), 'wait'],
    ['waits if a region does not answer', rest([shorter()], { silentRegions: ['far'] }), 'wait'],
    ['waits if the log of a third member is unknown', rest([shorter(), other('i-3', { log: null })]), 'wait'],
    ['stores its data first if the other log is shorter', rest([shorter()]), 'store'],
    ['waits if the other instances are unknown', unknown, 'wait'],
    ['stores its data if all others are gone', allGone, 'store'],
    ['stores it if it was alone, and its etcd fails', { ...allGone, listed: ['i-2'], fails: true }, 'store'],
    ['waits if it was alone, and its etcd only restarts', { ...allGone, listed: ['i-2'] }, 'wait'],
    ['does not store it after it was removed', { ...allGone, listed: ['i-1', 'i-3'] }, 'wait'],
    ['waits as the last one if foreign members are a quorum', { ...last, ...foreign({}) }, 'wait'],
    ['waits as the last one if that is unknown', { ...last, ...unknown }, 'wait'],
    ['stores it as the last one if one of them is ours', { ...last, ...foreign({ state: 'running' }) }, 'store'],
    ['stores it as the last one if one of them is gone', { ...last, ...foreign({ gone: true }) }, 'store'],
    ['stores it as the last one of two voters', { ...last, voters: ['i-2', 'a'], ...unknown }, 'store'],
    ['waits in a deletion while the others are unknown', { isDeleted: true, ...unknown }, 'wait'],
    ['stores it as the last one in a deletion', { isDeleted: true, ...last, ...allGone }, 'store'],
    [
      'goes if a cluster that was never created is deleted',
      { isDeleted: true, isNeverCreated: true, ...unknown },
      'go',
    ],
  ])('%s', (_, more, action) => {
    expect(stepOf({ ...cluster, ...more }).action).toBe(action);
  });

  const stopped = other('i-1', { isLeaving: false, isStranded: true });
  test.each<[string, object, readonly string[] | undefined]>([
    ['the others are terminated', allGone, ['i-1', 'i-3']],
    ['the others are terminated at capacity 0', { ...allGone, isLastUnwanted: true }, ['i-1', 'i-3']],
    ['the second of two voters is terminated', { isLastUnwanted: true, voters: ['i-1', 'i-2'] }, ['i-1']],
    ['one other is stopped at capacity 0', { ...rest([stopped]), isUnwanted: true }, ['i-1', 'i-3']],
    ['one other leaves too', rest([shorter()]), ['i-1', 'i-3']],
    ['it is the only voter', { ...allGone, listed: ['i-2'], fails: true }, undefined],
    ['only a learner is lost', { isLastUnwanted: true, voters: ['i-2'] }, undefined],
  ])('names the voters that can have later writes if %s', (_, more, unchecked) => {
    const step = stepOf({ ...cluster, ...more });
    expect([step.action, 'unchecked' in step ? step.unchecked : undefined]).toEqual(['store', unchecked]);
  });
});
