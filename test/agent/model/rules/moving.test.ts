/** Invariants of joining, leaving and housekeeping, for any observation of an agent. */

import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { decideHousekeeping, newMemberDeadlineMs } from '#model/rules/housekeeping.ts';
import { decideJoin, type JoinFacts } from '#model/rules/joining.ts';
import { type KnownMember, settleMs } from '#model/rules/knownMembers.ts';
import { decideLeave, type LeaveFacts } from '#model/rules/mayLeave.ts';
import { quorum } from '#model/rules/membership.ts';
import { forMany } from '../../../forAll.ts';
import { knownMember as member } from '../members.ts';

const versions = ['2.3.8', '3.3.27', '3.5.36', '3.7.4'] as const;
const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g'] as const;

const anyMember = (name: string): fc.Arbitrary<KnownMember> =>
  fc
    .record({
      healthy: fc.boolean(),
      isLearner: fc.boolean(),
      started: fc.boolean(),
      instance: fc.constantFrom('live' as const, 'gone' as const, 'unknown' as const),
      zone: fc.constantFrom('y', 'z', null),
      region: fc.constantFrom('r', 's', null),
    })
    .map(({ started, ...more }) =>
      member(name, { ...more, name: started ? name : '', healthy: started && more.healthy }),
    );
const cluster = fc.subarray([...names], { minLength: 1 }).chain((chosen) => fc.tuple(...chosen.map(anyMember)));

const voters = (members: readonly KnownMember[]) => members.filter(({ isLearner }) => !isLearner);
const hasQuorum = (members: readonly KnownMember[]) => {
  const all = voters(members);
  return all.length > 0 && all.filter(({ healthy }) => healthy).length >= quorum(all.length);
};

const [a, b, c, d] = [member('a'), member('b'), member('c'), member('d')];
const down = (name: string) => member(name, { healthy: false });
const gone = (name: string) => member(name, { healthy: false, instance: 'gone' });
const learner = (name: string) => member(name, { isLearner: true });
/** The last version without learners. */
const old = { version: '3.3.27' };
const early = { sinceChangeMs: settleMs - 1 };
const joining = (more: Partial<JoinFacts> = {}): JoinFacts => ({
  self: { name: 'new', peerUrl: 'http://new:2380', zone: 'z', region: 'r' },
  members: [a, b],
  wanted: 3,
  version: '3.5.36',
  registered: null,
  sinceChangeMs: settleMs,
  restartedBy: null,
  ...more,
});
const anyJoining: fc.Arbitrary<JoinFacts> = fc.record({
  self: fc.constantFrom(
    { name: 'new', peerUrl: 'http://new:2380', zone: 'z', region: 'r' },
    { name: 'a', peerUrl: 'http://a:2380', zone: 'z', region: 'r' },
  ),
  members: cluster,
  wanted: fc.integer({ min: 0, max: 8 }),
  version: fc.constantFrom(...versions),
  registered: fc.constantFrom(null, { memberId: 'id-a' }, { memberId: 'other' }),
  sinceChangeMs: fc.constantFrom(0, settleMs),
  restartedBy: fc.constant(null),
});

describe('a new member', () => {
  test('joins the only member if that is being terminated, since it cannot leave first', () => {
    const alone = { members: [a], wanted: 1, terminating: ['a'] };
    expect(decideJoin(joining(alone))).toMatchObject({ action: 'add', asLearner: true });
    for (const other of [{ terminating: ['b'] }, { wanted: 0 }, old, { members: [a, b, c], wanted: 3 }])
      expect(decideJoin(joining({ ...alone, ...other })).action).toBe('wait');
  });

  test('is added only if the quorum survives its failure, one at a time, never beyond the group’s capacity', () => {
    forMany(2_000, anyJoining, (facts) => {
      const decision = decideJoin(facts);
      expect(decision.reason).not.toBe('');
      if (decision.action !== 'add') return;
      const added = member('new', { healthy: false, isLearner: decision.asLearner });
      expect(hasQuorum([...facts.members, added])).toBe(true);
      const here = facts.members.filter(({ region }) => region !== 's').length;
      const least = facts.members.length === 2 && !decision.asLearner ? 1 : 0;
      expect(here).toBeLessThan(facts.wanted + least);
      expect(facts.members.filter(({ name, isLearner }) => name === '' || isLearner)).toEqual([]);
      expect(facts.members.filter(({ instance }) => instance === 'gone')).toEqual([]);
      expect(decision.asLearner).toBe(['3.5.36', '3.7.4'].includes(facts.version));
      expect(facts.sinceChangeMs).toBeGreaterThanOrEqual(settleMs);
    });
  });

  test('removes only a dead member or its own stale one, and never loses the quorum', () => {
    forMany(2_000, anyJoining, (facts) => {
      const decision = decideJoin(facts);
      if (decision.action !== 'remove') return;
      const removed = facts.members.find(({ id }) => id === decision.memberId);
      const own = removed?.name === facts.self.name || removed?.peerUrls.includes(facts.self.peerUrl);
      expect(own || removed?.instance === 'gone').toBe(true);
      if (own) expect(removed?.healthy).toBe(false);
      expect(hasQuorum(facts.members.filter(({ id }) => id !== decision.memberId))).toBe(true);
    });
  });

  test('starts only as the unstarted member that its disk has registered', () => {
    forMany(2_000, anyJoining, (facts) => {
      if (decideJoin(facts).action !== 'start') return;
      const own = facts.members.find(({ id }) => id === facts.registered?.memberId);
      expect(own).toMatchObject({ name: '', peerUrls: [facts.self.peerUrl] });
    });
  });

  test.each<[string, Partial<JoinFacts>, string, string]>([
    ['a free place', {}, 'add', 'added as a learner'],
    ['voters before 3.4', old, 'add', 'added as a voter'],
    ['one voter before 3.4', { ...old, members: [a] }, 'wait', 'adding new is not safe now'],
    ['one voter before 3.4 from stored data', { ...old, members: [a], restartedBy: 'a' }, 'add', 'added as a voter'],
    // One of them is leaving, and waits for its successor.
    ['two members of two before 3.4', { ...old, members: [a, b], wanted: 2 }, 'add', 'added as a voter'],
    ['two members of one before 3.4', { ...old, members: [a, b], wanted: 1 }, 'wait', 'one has to leave first'],
    ['three members of three before 3.4', { ...old, members: [a, b, c] }, 'wait', 'one has to leave first'],
    ['two members of two', { members: [a, b], wanted: 2 }, 'wait', 'one has to leave first'],
    ['no free place', { members: [a, b, c] }, 'wait', 'one has to leave first'],
    ['a dead member', { members: [a, b, gone('c')] }, 'remove', 'c is removed: its instance is gone'],
    [
      'a dead member, too soon',
      { members: [a, b, gone('c')], ...early },
      'wait',
      '(its instance is gone): the last membership',
    ],
    ['a silent live member', { members: [a, b, down('c')] }, 'wait', 'r has 3 members, but the desired capacity is 3'],
    ['another new member', { members: [a, learner('b')] }, 'wait', 'b is joining, and only one member joins at a time'],
    ['a lost disk', { members: [a, b, down('new')] }, 'remove', 'so this instance joins under a new member id'],
    [
      'a lost disk and another member down',
      { members: [a, down('b'), down('new')] },
      'wait',
      'the quorum would be lost',
    ],
    ['two dead members', { members: [a, b, d, { ...gone('e'), zone: 'y' }, gone('c')] }, 'remove', 'c is removed'],
    ['a dead learner, at once', { members: [a, b, { ...gone('c'), isLearner: true }], ...early }, 'remove', 'c is'],
    ['its name at another address', { members: [a, b, { ...down('c'), name: 'new' }] }, 'remove', 'new member id'],
    ['one silent voter from stored data', { ...old, members: [down('a')], restartedBy: 'a' }, 'wait', 'not safe now'],
    ['stored data and a silent voter', { ...old, members: [a, down('b')], restartedBy: 'a' }, 'wait', 'not safe now'],
    ['one voter from 3.4 on', { members: [a] }, 'add', 'added as a learner'],
    ['a recent change', early, 'wait', 'only seconds ago'],
    [
      'another member of its identity',
      { members: [a, member('new')] },
      'wait',
      'is running with the name or the address',
    ],
  ])('with %s', (_what, facts, action, reason) => {
    const decision = decideJoin(joining(facts));
    expect(decision.action).toBe(action);
    expect(decision.reason).toContain(reason);
  });
});

const three = [a, b, c];
const leaving = ({ members = three, wanted = 3, ...more }: Partial<LeaveFacts> = {}): LeaveFacts => ({
  memberId: 'id-a',
  members,
  leaderId: 'id-b',
  wanted,
  hasPlace: members.length < wanted,
  version: '3.5.36',
  sinceChangeMs: settleMs,
  handedOver: false,
  ...more,
});

describe('a member that leaves', () => {
  test('never loses the quorum, and hands over only to a healthy voter', () => {
    const facts: fc.Arbitrary<LeaveFacts> = fc.record({
      memberId: fc.constantFrom('id-a', 'id-b', null),
      members: cluster,
      leaderId: fc.constantFrom('id-a', 'id-b', null),
      wanted: fc.integer({ min: 0, max: 7 }),
      hasPlace: fc.boolean(),
      version: fc.constantFrom(...versions),
      sinceChangeMs: fc.constantFrom(0, settleMs),
      handedOver: fc.boolean(),
    });
    forMany(2_000, facts, (given) => {
      const decision = decideLeave(given);
      const rest = given.members.filter(({ id }) => id !== given.memberId);
      const own = given.members.find(({ id }) => id === given.memberId);
      if (decision.action === 'remove') {
        expect(own?.isLearner || hasQuorum(rest)).toBe(true);
      } else if (decision.action === 'handOver') {
        const successor = rest.find(({ id }) => id === decision.to);
        expect(successor).toMatchObject({ healthy: true, isLearner: false });
        expect(given.leaderId).toBe(given.memberId);
      } else if (decision.action === 'go') {
        expect(own).toBeUndefined();
      } else if (decision.action === 'store') {
        expect([given.wanted, given.members]).toEqual([0, [own]]);
      }
    });
  });

  test.each<[string, Partial<LeaveFacts>, string, string]>([
    ['as a follower', {}, 'remove', 'a leaves'],
    ['as the leader', { leaderId: 'id-a' }, 'handOver', 'b takes over'],
    ['as the leader that has handed over', { leaderId: 'id-a', handedOver: true }, 'remove', 'a leaves'],
    ['as the leader of 4', { leaderId: 'id-a', wanted: 4, members: [a, b, c, down('d')] }, 'handOver', 'b takes over'],
    ['as the leader before 3.3', { leaderId: 'id-a', version: '2.3.8' }, 'remove', 'a leaves'],
    [
      'while another member is down',
      { members: [a, b, down('c')] },
      'wait',
      'leaving would lose the quorum: 2 of 2 voters are needed and 1 would be healthy; not healthy: c',
    ],
    ['as the leader with 3.3.0', { leaderId: 'id-a', version: '3.3.0' }, 'handOver', 'b takes over'],
    ['not if only a learner would replace it', { members: [a, b, learner('c')], hasPlace: true }, 'wait', 'only 1 of'],
    ['last beside a foreign learner', { wanted: 0, members: [a, { ...learner('b'), foreign: true }] }, 'store', 'last'],
    [
      'before a foreign voter with capacity 0',
      { wanted: 0, members: [a, { ...b, foreign: true }] },
      'remove',
      'leaves',
    ],
    ['as the last one', { members: [a] }, 'wait', 'no voter would be left'],
    ['one by one with capacity 0', { wanted: 0 }, 'remove', 'a leaves'],
    ['not without the quorum with capacity 0', { wanted: 0, members: [a, down('b')] }, 'wait', 'would lose the quorum'],
    ['last with capacity 0', { wanted: 0, members: [a] }, 'store', 'a is the last member'],
    ['if it is not a member', { memberId: null }, 'go', 'this instance is not a member'],
    ['not as one of two before 3.4', { ...old, members: [a, b], wanted: 2 }, 'wait', 'a new member has to join first'],
    [
      'not as one of two before 3.4 if 3 are wanted',
      { ...old, members: [a, b] },
      'wait',
      'a new member has to join first',
    ],
    ['as one of two before 3.4 if one is wanted', { ...old, members: [a, b], wanted: 1 }, 'remove', 'a leaves'],
    ['as one of two from 3.4 on if no third is wanted', { members: [a, b], wanted: 2 }, 'remove', 'a leaves'],
    ['as one of four if 5 are wanted', { members: [a, b, c, d], wanted: 5 }, 'remove', 'a leaves'],
    ['not as one of three if 5 are wanted', { wanted: 5 }, 'wait', 'only 2 of 5 members would remain'],
    ['not as one of two if 3 are wanted', { members: [a, b] }, 'wait', 'only 1 of 3 members would remain'],
    ['if the third one is missing in the other region', { members: [a, b], hasPlace: false }, 'remove', 'a leaves'],
    ['too soon', { sinceChangeMs: 4_999 }, 'wait', 'only seconds ago'],
    ['at once as a learner', { sinceChangeMs: 0, members: [learner('a'), b, c] }, 'remove', 'a leaves'],
  ])('%s', (_what, facts, action, reason) => {
    const decision = decideLeave(leaving(facts));
    expect(decision.action).toBe(action);
    expect(decision.reason).toContain(reason);
  });

  test('advises to remove only foreign voters that are down', () => {
    const foreign = [d, down('e'), { ...down('f'), isLearner: true }].map((one) => ({ ...one, foreign: true }));
    const { reason } = decideLeave(leaving({ members: [a, b, down('c'), ...foreign] }));
    expect(reason.match(/member remove id-\w/g)).toEqual(['member remove id-e']);
  });
});

describe('housekeeping', () => {
  const decide = (members: readonly KnownMember[], wanted: number, seenMs: number, sinceChangeMs = settleMs) =>
    decideHousekeeping({ members, wanted, sinceChangeMs, seenForMs: new Map(members.map(({ id }) => [id, seenMs])) });

  test('removes only an unresponsive member whose instance is gone after its deadline, and never loses the quorum', () => {
    const deadline = fc.constantFrom(0, newMemberDeadlineMs);
    forMany(2_000, cluster, deadline, fc.integer({ min: 1, max: 7 }), (members, ms, wanted) => {
      const { remove } = decide(members, wanted, ms);
      if (remove === null) return;
      const removed = members.find(({ id }) => id === remove.memberId);
      expect(removed).toMatchObject({ instance: 'gone', healthy: false });
      if (removed?.name === '' || removed?.isLearner) expect(ms).toBeGreaterThanOrEqual(newMemberDeadlineMs);
      expect(hasQuorum(members.filter(({ id }) => id !== remove.memberId))).toBe(true);
    });
  });

  test.each<[string, KnownMember[], number, string | null, string]>([
    ['nothing', [a, b, c], 0, null, ''],
    ['a dead member', [a, b, gone('c')], 0, 'id-c', 'the instance of c is gone'],
    ['an unreachable member', [a, b, { ...down('c'), instance: 'unknown' }], newMemberDeadlineMs, null, ''],
    ['a late learner', [a, b, learner('c')], newMemberDeadlineMs, null, 'c was added over 120 s ago'],
    ['a dead new member before its time', [a, b, { ...gone('c'), name: '' }], 0, null, '2 of 3 members'],
    ['a dead new member at its time', [a, b, { ...gone('c'), name: '' }], 120_000, 'id-c', 'is gone'],
    ['that a dead member is missing', [a, b, gone('c')], 0, 'id-c', '2 of 3 members'],
    ['a foreign member without an instance', [a, b, c, { ...gone('d'), foreign: true }], 0, null, ''],
    ['one too many', [a, b, c, d], 0, null, '4 members, but the desired capacity is 3'],
    ['a dead member that the quorum needs', [a, down('b'), gone('c')], 0, null, 'c cannot be removed'],
  ])('finds %s', (_what, members, ms, removed, finding) => {
    const { remove, findings } = decide(members, 3, ms);
    expect(remove?.memberId ?? null).toBe(removed);
    expect(findings.map(({ text }) => text).join('; ')).toContain(finding);
  });

  test('leaves a dead member until the last change has settled for 5 s', () => {
    const removedAt = (sinceChangeMs: number) => decide([a, b, gone('c')], 3, 0, sinceChangeMs).remove?.memberId;
    expect([removedAt(4_999), removedAt(5_000)]).toEqual([undefined, 'id-c']);
  });

  test('reports no learner before its time, and no size if the capacity is 0 or unknown', () => {
    expect(decide([a, b, c, learner('d')], 3, 119_999).findings).toEqual([]);
    expect(decide([], 0, 0).findings).toEqual([]);
    const unknown = { members: three, wanted: null, sinceChangeMs: 0, seenForMs: new Map() };
    expect(decideHousekeeping(unknown).findings).toEqual([]);
  });

  test('warns of an even size', () => {
    expect(decide([a, b, c, d], 4, 0)).toEqual({
      remove: null,
      findings: [
        { kind: 'evenSize', text: 'the desired number of members is even: 4 tolerate no more failures than 3' },
      ],
    });
  });
});
