import { describe, expect, test } from '@jest/globals';
import {
  type DataFinding,
  type DataVerdict,
  decideReplacement,
  type HashedMember,
  judgeData,
  updateRecordedData,
  whyNotComparable,
} from '#model/data/memberData.ts';
import { buildEtcdArguments } from '#model/process/arguments.ts';
import { decideJoin } from '#model/rules/joining.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { awayAllowedMs, decideLeadership } from '#model/rules/leadership.ts';
import { decideLeave } from '#model/rules/mayLeave.ts';
import { chooseSuccessors } from '#model/rules/successors.ts';
import { knownMember } from '../members.ts';

/** `null`: the member did not respond. */
const voters = (...hashes: readonly (number | null)[]): readonly HashedMember[] =>
  hashes.map((hash, index) => ({
    memberId: 'abcde'[index] ?? '',
    version: hash === null ? null : '3.5.36',
    hash: hash === null ? null : { hash, compactRevision: 40 },
  }));

/** @param agreeing ids of one letter each, like `odd` */
const majority = (agreeing: string, odd = '', revision = 50): DataVerdict => ({
  verdict: 'majority',
  revision,
  agreeing: [...agreeing],
  odd: [...odd],
});
const split = (between: string, revision = 50): DataVerdict => ({ verdict: 'split', revision, between: [...between] });

describe('hashes at one revision', () => {
  test.each<[string, readonly HashedMember[], DataVerdict]>([
    ['of a cluster of one', voters(7), majority('a')],
    ['that are the same', voters(7, 7, 7), majority('abc')],
    ['of which one differs', voters(7, 8, 7), majority('ac', 'b')],
    ['2 of 5 differ', voters(7, 8, 7, 9, 7), majority('ace', 'bd')],
    ['of 2 members that differ', voters(7, 8), split('ab')],
    ['of 2 of 3 members that differ', voters(7, 8, null), split('ab')],
    ['2 against 2', voters(7, 7, 8, 8), split('abcd')],
    // 3 of 5 members responded and 2 agree: the two silent ones may hold either.
    ['2 against 1 of 5', voters(7, 7, 8, null, null), split('abc')],
    ['2 of 3 that are the same', voters(7, 7, null), majority('ab')],
    ['1 of 3', voters(7, null, null), { verdict: 'unknown', reason: '1 of 3 voters returned a hash' }],
  ])('%s', (_, hashed, verdict) => expect(judgeData(50, hashed)).toEqual(verdict));

  test('of different releases prove nothing, even if one member returned no hash', () => {
    const [a, b, c] = voters(7, 8, 7) as [HashedMember, HashedMember, HashedMember];
    const reason = 'the members run different releases: 3.5.15, 3.5.36';
    expect(judgeData(50, [a, { ...b, version: '3.5.15' }, c])).toEqual({ verdict: 'unknown', reason });
    expect(judgeData(50, [a, b, { ...c, version: '3.5.15', hash: null }])).toEqual({ verdict: 'unknown', reason });
  });

  test('of a member that joined after the last agreement prove nothing, since it copied its leader', () => {
    const hashed = voters(7, 8, 8);
    expect(judgeData(50, hashed, ['a', 'b', 'gone'])).toEqual(split('abc'));
    expect(judgeData(50, hashed, ['a', 'b', 'c'])).toMatchObject({ verdict: 'majority', odd: ['a'] });
    expect(judgeData(50, voters(7, 7, 7), ['gone'])).toMatchObject({ verdict: 'majority', odd: [] });
  });

  test('of two against two give no majority after one of them has left', () => {
    const left = voters(7, null, 8, 8).filter(({ memberId }) => memberId !== 'b');
    expect(judgeData(50, left, ['a', 'b', 'c', 'd'])).toEqual(split('acd'));
  });

  test('before and after a compaction prove nothing', () => {
    const [a, b, c] = voters(7, 8, 7) as [HashedMember, HashedMember, HashedMember];
    const compacted = { ...b, hash: { hash: 8, compactRevision: 45 } };
    const reason = 'the members are being compacted';
    expect(judgeData(50, [a, compacted, c])).toEqual({ verdict: 'unknown', reason });
  });

  test('exist from 3.3 on', () => {
    expect(whyNotComparable(['3.3.0', '3.7.4'])).toBeNull();
    expect(whyNotComparable(['3.3.27', '3.2.32'])).toContain('etcd 3.2.32 has no call');
  });
});

test.each(['3.3.27', '3.4.45', '3.5.36', '3.6.17', '3.7.4'])(
  'etcd %s does not run its own check, which would stop members with the right data',
  (version) => {
    const place = { name: 'i-a', dataDir: '/data', address: '10.0.0.1', clusterToken: 't' } as const;
    const members = [{ name: 'i-a', peerUrl: 'http://10.0.0.1:2380' }];
    expect(buildEtcdArguments({ ...place, clusterState: 'new', version, members }).join(' ')).not.toMatch(/corrupt/i);
  },
);

const listed = ['a', 'b', 'c'].map((id) => ({ id, name: `i-${id}`, isLearner: false }));
const nextFindings = (findings: readonly DataFinding[], verdict: DataVerdict, members: typeof listed) =>
  updateRecordedData({ findings, agreedVoters: [] }, verdict, members).findings;
const oddB = majority('ac', 'b', 60);
const found = (times: number): DataFinding => ({ memberId: 'b', name: 'i-b', revision: 50, times });

describe('findings', () => {
  test('count to 3 and keep the first revision', () => {
    expect(nextFindings([], oddB, listed)).toEqual([{ ...found(1), revision: 60 }]);
    expect(nextFindings([found(1)], oddB, listed)).toEqual([found(2)]);
    expect(nextFindings([found(3)], oddB, listed)).toEqual([found(3)]);
  });

  test.each<[string, DataVerdict, readonly DataFinding[]]>([
    ['end when the member agrees', majority('abc'), []],
    ['stay when it is silent', majority('ac'), [found(2)]],
    ['stay without a majority', split('ab'), [found(2)]],
    ['stay when nothing is known', { verdict: 'unknown', reason: '' }, [found(2)]],
  ])('%s', (_, verdict, after) => expect(nextFindings([found(2)], verdict, listed)).toEqual(after));

  test('are stored with all voters that agreed last', () => {
    const before = { findings: [], agreedVoters: ['a', 'gone'] };
    expect(updateRecordedData(before, majority('ac'), listed).agreedVoters).toEqual(['a', 'gone']);
    expect(updateRecordedData(before, majority('cab'), listed).agreedVoters).toEqual(['a', 'b', 'c']);
  });

  test('are stored without voters until hashes were compared', () => {
    const none = { findings: [], agreedVoters: [] };
    expect(updateRecordedData(none, { verdict: 'unknown', reason: '' }, listed)).toEqual(none);
  });

  test('are none for a split, which stays until its members agree or have left', () => {
    const first = updateRecordedData({ findings: [], agreedVoters: [] }, split('ab', 60), listed);
    expect(first).toEqual({
      findings: [],
      agreedVoters: ['a', 'b', 'c'],
      split: { revision: 60, between: ['a', 'b'], names: ['i-a', 'i-b'] },
    });
    const next = (verdict: DataVerdict, members = listed) => updateRecordedData(first, verdict, members).split;
    expect(next(split('ab', 65))).toEqual(first.split);
    expect(next({ verdict: 'unknown', reason: '' })).toEqual(first.split);
    expect(next(majority('bc'))).toEqual(first.split);
    expect(next(majority('abc'))).toBeUndefined();
    expect(next(oddB)).toBeUndefined();
    expect(next({ verdict: 'unknown', reason: '' }, listed.slice(1))).toBeUndefined();
  });

  test('end with the member', () =>
    expect(nextFindings([found(2)], { verdict: 'unknown', reason: '' }, listed.slice(0, 1))).toEqual([]));
});

const member = (id: string, more: Partial<KnownMember> = {}) => knownMember(`i-${id}`, { id: `id-${id}`, ...more });
const [a, b, c] = [member('a'), member('b', { differs: true }), member('c')];

describe('a member with other data', () => {
  const facts = {
    finding: { ...found(3), memberId: 'id-b' },
    members: [a, b, c],
    leaderId: 'id-a',
    sinceChangeMs: 5_000,
  };

  const wait = (reason: unknown) => ({ action: 'wait', reason });
  test.each([
    ['is removed after 3 comparisons', {}, { action: 'remove' }],
    ['not after 2', { finding: { ...facts.finding, times: 2 } }, wait('2 of 3 comparisons have found the difference')],
    ['not while it leads', { leaderId: 'id-b' }, wait('it leads, and transfers the leadership first')],
    [
      'not right after another change',
      { sinceChangeMs: 4_999 },
      wait('the last membership change was only seconds ago'),
    ],
  ])('%s', (_, more, decision) => expect(decideReplacement({ ...facts, ...more })).toEqual(decision));

  test.each([
    ['down', member('c', { healthy: false })],
    ['odd too', member('c', { differs: true })],
  ])('stays if another member is %s', (_, other) =>
    expect(decideReplacement({ ...facts, members: [a, b, other] })).toEqual(
      wait(expect.stringContaining('not healthy: i-c')),
    ),
  );

  test('hands over as the leader, also to a member that was relieved for its disk', () => {
    const facts = { ownId: 'id-b', version: '3.5.36', slowForMs: 0, fast: [], sinceMoveMs: Number.POSITIVE_INFINITY };
    const decide = (members: readonly KnownMember[], awayForMs: number) =>
      decideLeadership({ ...facts, members, awayForMs });
    const why = { reason: 'the data of the leader, i-b, differs from that of the majority' };
    expect(decide([a, b, c], 0)).toMatchObject({ action: 'stay', away: true, ...why });
    expect(decide([a, b, c], awayAllowedMs)).toMatchObject({ action: 'move', to: [a, c], relieve: false, ...why });
    const relieved = [a, c].map((one) => ({ ...one, relieved: true }));
    expect(decide([b, ...relieved], awayAllowedMs)).toMatchObject({ action: 'move', to: relieved });
  });

  test('is no successor', () => {
    expect(chooseSuccessors('termination', { members: [a, b, c], leaderId: a.id })).toEqual([c]);
    expect(chooseSuccessors('termination', { members: [a, b], leaderId: a.id })).toEqual([]);
  });

  const leaving = {
    members: [a, b, c],
    leaderId: 'id-a',
    wanted: 3,
    version: '3.5.36',
    sinceChangeMs: 5_000,
    hasPlace: false,
    handedOver: false,
  };
  test('prevents one of 3 members with the right data from leaving, and may leave itself', () => {
    expect(decideLeave({ ...leaving, memberId: 'id-c' })).toEqual({
      action: 'wait',
      reason: 'i-b must be replaced first: without i-c, no majority would hold the right data',
    });
    expect(decideLeave({ ...leaving, memberId: 'id-b' }).action).toBe('remove');
  });

  test('waits for the replacement of another such member before it leaves', () => {
    const members = [a, b, member('c', { differs: true })];
    expect(decideLeave({ ...leaving, members, memberId: 'id-b' }).reason).toMatch(/^i-c must be replaced first/);
  });

  test('lets a member of 5 leave, since 3 of the remaining 4 hold the right data', () => {
    const members = [a, b, c, member('d'), member('e')];
    expect(decideLeave({ ...leaving, members, memberId: 'id-c' }).action).toBe('remove');
  });

  test('sends no snapshot to a new member', () => {
    const self = { name: 'i-new', peerUrl: 'http://new:2380', zone: 'z', region: 'r' };
    const joining = {
      self,
      members: [a, b],
      wanted: 3,
      version: '3.5.36',
      registered: null,
      restartedBy: null,
      sinceChangeMs: 5_000,
    };
    expect(decideJoin({ ...joining, leaderId: 'id-b' })).toMatchObject({ action: 'wait' });
    expect(decideJoin({ ...joining, leaderId: 'id-a' })).toMatchObject({ action: 'add' });
  });
});
