import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { awayAllowedMs, decideLeadership, type LeadershipFacts, slowAllowedMs } from '#model/rules/leadership.ts';
import { quorum } from '#model/rules/membership.ts';
import { chooseSuccessors, findQuorumRegion } from '#model/rules/successors.ts';
import { decideUpgradeStep } from '#model/versions/upgradeStep.ts';
import type { ClusterView } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { decideRestartStep } from '../../../../agent/duties/stopping/restartForDuty.ts';
import { forAll } from '../../../forAll.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../members.ts';

const member = (id: string, region: string | null, changes: Partial<KnownMember> = {}) =>
  knownMember(`i-${id}`, { id, region, ...changes });

/** Three members in the home region, two away; `d` is the leader. */
const split = [member('a', 'home'), member('b', 'home'), member('c', 'home'), member('d', 'away'), member('e', 'away')];
const facts = (changes: Partial<LeadershipFacts> = {}): LeadershipFacts => ({
  ownId: 'd',
  members: split,
  version: '3.5.36',
  slowForMs: 0,
  fast: [],
  awayForMs: awayAllowedMs,
  sinceMoveMs: Number.POSITIVE_INFINITY,
  ...changes,
});

const chooseAmong = (candidates: readonly KnownMember[], members: readonly KnownMember[]) =>
  chooseSuccessors('termination', { members, leaderId: null }, ({ id }) => candidates.some((one) => one.id === id));

describe('with voters in three regions', () => {
  const atHome = (id: string, changes: Partial<KnownMember> = {}) => member(id, 'home', { isAtHome: true, ...changes });
  const far = [member('c', 'away'), member('d', 'away'), member('e', 'third')];
  const findTargets = (members: readonly KnownMember[]) => {
    const decision = decideLeadership(facts({ members }));
    return decision.action === 'move' ? decision.to.map(({ id }) => id) : [];
  };

  test.each<[string, readonly KnownMember[], readonly string[]]>([
    ['2 + 2 + 1', [atHome('a'), atHome('b'), ...far], ['a', 'b']],
    [
      'a replacement that passes through 2 + 3 + 1',
      [atHome('a'), atHome('b'), member('f', 'away'), ...far],
      ['a', 'b'],
    ],
    [
      'a lost third region',
      [atHome('a', { unconnectedPeers: ['e'] }), member('d', 'away'), member('e', 'third', { healthy: false })],
      ['a'],
    ],
    ['a lost home region', [atHome('a', { healthy: false }), ...far.slice(1)], []],
    [
      'a home that does not reach a member that serves',
      [atHome('a', { unconnectedPeers: ['e'] }), ...far.slice(1)],
      [],
    ],
    ['a quorum in the region of the leader', [atHome('a'), member('f', 'away'), ...far], []],
    [
      'only a learner in the third region',
      [atHome('a'), member('d', 'away'), member('e', 'third', { isLearner: true })],
      [],
    ],
  ])('a leader outside the home moves there, or stays, in %s', (_, members, targets) => {
    expect(findTargets(members)).toEqual(targets);
  });

  test('a leader that leaves hands over to the home region', () => {
    const members = [...far, atHome('a'), atHome('b')];
    expect(chooseSuccessors('termination', { members, leaderId: 'a' }).map(({ id }) => id)).toEqual(['b']);
  });
});

describe('the region of the quorum', () => {
  test('has more than half of the voters', () => {
    expect(findQuorumRegion(split)).toBe('home');
    expect(findQuorumRegion([member('a', 'home'), member('d', 'away')])).toBeNull();
    expect(findQuorumRegion([member('a', 'home'), member('b', null)])).toBeNull();
    const learner = member('f', 'away', { isLearner: true });
    expect(findQuorumRegion([member('a', 'home'), member('b', 'home'), member('d', 'away'), learner])).toBe('home');
  });

  test('has the preferred successors', () => {
    expect(chooseAmong(split.slice(2), split).map(({ id }) => id)).toEqual(['c']);
    const [a, b, c, d, e] = split as [KnownMember, KnownMember, KnownMember, KnownMember, KnownMember];
    const sick = [a, b, { ...c, healthy: false }, d, e];
    expect(chooseAmong(sick.slice(2), sick).map(({ id }) => id)).toEqual(['d', 'e']);
    const one = [member('a', 'home'), member('b', 'home')];
    expect(chooseAmong(one, one)).toEqual(one);
  });
});

describe('a leader in another region', () => {
  test('moves the leadership home after a while, to a healthy voter', () => {
    const members = [member('a', 'home', { healthy: false }), ...split.slice(1)];
    const decision = decideLeadership(facts({ members }));
    expect(decision).toMatchObject({ action: 'move', reason: 'home holds the quorum, and i-d leads from away' });
    expect(decision.action === 'move' && decision.to.map(({ id }) => id)).toEqual(['b', 'c']);
  });

  test.each<[string, Partial<LeadershipFacts>, boolean]>([
    ['has just become the leader', { awayForMs: awayAllowedMs - 1 }, true],
    ['runs an etcd that cannot move the leadership', { version: '3.2.32' }, false],
    ['is in the home region', { ownId: 'a' }, false],
    [
      'has no healthy member in the home region',
      { members: split.map((one) => ({ ...one, healthy: one.region === 'away' })) },
      false,
    ],
    ['is in a cluster where no region has a quorum', { members: [...split, member('f', 'away')] }, false],
  ])('stays the leader if it %s', (_, changes, away) => {
    expect(decideLeadership(facts(changes))).toMatchObject({ action: 'stay', away });
  });

  test('hands over only to a healthy voter in the region with the quorum', () => {
    const anyMember = fc.record({
      region: fc.constantFrom('home', 'away', null),
      healthy: fc.boolean(),
      isLearner: fc.boolean(),
    });
    forAll(fc.array(anyMember, { minLength: 1, maxLength: 7 }), fc.nat(6), (list, at) => {
      const members = list.map((one, index) => member(`${index}`, one.region, one));
      const decision = decideLeadership(facts({ members, ownId: `${at}` }));
      if (decision.action === 'stay') return;
      const voters = members.filter(({ isLearner }) => !isLearner);
      for (const { region, healthy, isLearner } of decision.to) {
        expect([healthy, isLearner]).toEqual([true, false]);
        expect(voters.filter((one) => one.region === region).length).toBeGreaterThanOrEqual(quorum(voters.length));
        expect(members[at]?.region).not.toBe(region);
      }
      expect(voters.filter(({ healthy }) => healthy).length).toBeGreaterThanOrEqual(quorum(voters.length));
    });
  });
});

/** `a` leads in the home region with a slow disk; the disks of `b` and `d` are fast. */
const slow = (changes: Partial<LeadershipFacts> = {}) =>
  decideLeadership(
    facts({
      ownId: 'a',
      slowForMs: slowAllowedMs,
      fast: ['b', 'd'],
      diagnosis: { condition: 'slow', cause: 'disk' },
      ...changes,
    }),
  );
const relieved = (...ids: string[]) => split.map((one) => (ids.includes(one.id) ? { ...one, relieved: true } : one));
const successors = (decision: ReturnType<typeof decideLeadership>) =>
  decision.action === 'move' ? decision.to.map(({ id }) => id) : decision.reason;

describe('a leader with a slow disk', () => {
  test('hands over after 15 s, in the home region if possible, and is relieved', () => {
    expect(successors(slow({ slowForMs: 14_999 }))).toBe('the leadership needs no change');
    expect(slow()).toMatchObject({ action: 'move', relieve: true, reason: 'the disk of i-a is slow, and it leads' });
    expect(successors(slow())).toEqual(['b']);
    expect(successors(slow({ fast: ['d', 'e'] }))).toEqual(['d', 'e']);
  });

  test('hands over even if reads through it time out at every follower', () => {
    expect(successors(slow({ members: split.map((one) => ({ ...one, healthy: false })) }))).toEqual(['b']);
  });

  test('prefers a follower that responds to reads, since another may reject new clients', () => {
    const members = split.map((one) => ({ ...one, healthy: one.id !== 'b' }));
    expect(successors(slow({ fast: ['b', 'c'], members }))).toEqual(['c']);
  });

  test('keeps the leadership if no other member can lead', () => {
    expect(successors(slow({ members: relieved('b', 'd') }))).toContain(
      'apart from those that lost the leadership recently',
    );
    expect(successors(slow({ members: split.map((one) => ({ ...one, isLearner: one.id !== 'a' })) }))).toContain(
      'no other',
    );
    expect(successors(slow({ version: '3.2.32' }))).toContain('etcd 3.2.32 cannot transfer the leadership');
  });

  test('that was elected again does not hand over twice within 15 s', () => {
    expect(slow({ sinceMoveMs: 14_999 }).action).toBe('stay');
    expect(slow({ sinceMoveMs: 15_000 }).action).toBe('move');
  });
});

describe('a member that was relieved', () => {
  test('does not get the leadership back by another rule', () => {
    // `d` leads from away and should hand over to home, where `a` is relieved and the others are unhealthy.
    const alone = relieved('a').map((one) => ({ ...one, healthy: !['b', 'c'].includes(one.id) }));
    expect(successors(decideLeadership(facts({ members: alone })))).toMatch(
      /holds the quorum.*: no preferred member can lead now$/,
    );
    expect(successors(decideLeadership(facts({ members: relieved('a') })))).toEqual(['b', 'c']);
    expect(chooseAmong(relieved('a').slice(0, 2), relieved('a')).map(({ id }) => id)).toEqual(['b']);
  });

  test('does not hand over to a foreign member, which has no agent', () => {
    const foreign = split.map((one) => (one.id === 'a' ? one : { ...one, foreign: true }));
    expect(successors(slow({ members: foreign }))).toContain('no other');
  });

  test('leads if no other member can', () => {
    const only = relieved('a').filter(({ id }) => id === 'a');
    expect(chooseAmong(only, relieved('a'))).toEqual(only);
  });

  test('hands over again after an election, after a while and not repeatedly', () => {
    const led = (changes: Partial<LeadershipFacts>) =>
      decideLeadership(facts({ ownId: 'a', members: relieved('a'), ...changes }));
    expect(successors(led({}))).toEqual(['b', 'c']);
    expect(led({ awayForMs: 29_999 })).toMatchObject({ action: 'stay', away: true });
    expect(led({ members: relieved('a', 'b', 'c', 'd', 'e') })).toMatchObject({ action: 'stay', away: false });
  });
});

test.each<[string, Partial<LeadershipFacts>]>([
  ['with etcd 3.3.0', { version: '3.3.0' }],
  ['from a slow disk with etcd 3.3.0', { version: '3.3.0', slowForMs: 15_000, fast: ['a'] }],
])('the leadership moves %s', (_what, changes) => expect(decideLeadership(facts(changes)).action).toBe('move'));

test.each<[string, Partial<LeadershipFacts>]>([
  ['from a slow disk', { slowForMs: 15_000, fast: ['a', 'b', 'c'] }],
  ['into the region of the quorum', {}],
])('the leadership never moves %s to a member with other data', (_what, changes) => {
  const members = split.map((one) => ({ ...one, differs: one.region === 'home' }));
  expect(decideLeadership(facts({ members, ...changes })).action).toBe('stay');
});

test('an unhealthy member in the region of the quorum is not preferred', () => {
  const candidates = [member('a', 'home', { healthy: false }), member('e', 'away', { relieved: true })];
  expect(chooseAmong(candidates, [...candidates, ...split.slice(1, 4)])).toEqual(candidates.slice(1));
});

test.each<[string, number, string]>([
  ['with exactly a quorum of healthy voters', 2, 'move'],
  ['not without a quorum of healthy voters', 3, 'stay'],
])('the leadership returns to the region of the quorum %s', (_what, count, action) => {
  const down = ['b', 'c', 'e'].slice(0, count);
  const members = split.map((one) => ({ ...one, healthy: !down.includes(one.id) }));
  expect(decideLeadership(facts({ members })).action).toBe(action);
});

test.each([
  [{ differs: true }, 'differs from that of the majority'],
  [{ relieved: true }, 'leads again'],
])('a leader with %j also hands over if no region has the quorum', (flaw, reason) => {
  const members = [member('d', 'away', flaw), member('a', 'home'), member('b', 'third')];
  expect(decideLeadership(facts({ members }))).toMatchObject({
    action: 'move',
    reason: expect.stringContaining(reason),
  });
});

test('an unknown region is neither preferred nor a reason to move the leadership', () => {
  const spread = [member('a', 'home'), member('b', null), member('c', 'away')];
  expect(chooseAmong(spread, spread)).toEqual(spread);
  expect(decideLeadership(facts({ members: [...split.slice(0, 3), member('d', null)] })).action).toBe('stay');
});

describe('a member whose agent is silent', () => {
  const withFault = (agentFault: 'silent' | 'limited', ...ids: string[]) =>
    split.map((one) => (ids.includes(one.id) ? { ...one, agentFault } : one));
  const idsOf = (members: readonly KnownMember[]) => members.map(({ id }) => id);

  test('is the last choice, also in the region of the quorum', () => {
    const members = withFault('silent', 'a', 'b', 'c');
    expect(idsOf(chooseAmong(members, members))).toEqual(['d', 'e']);
    const limited = withFault('limited', 'a', 'b');
    expect(idsOf(chooseAmong(limited, limited))).toEqual(['c']);
  });

  test('gets the leadership neither from another region, nor from a slow disk, nor from differing data', () => {
    expect(decideLeadership(facts({ members: withFault('silent', 'a', 'b', 'c') })).action).toBe('stay');
    expect(successors(decideLeadership(facts({ members: withFault('silent', 'a', 'b') })))).toEqual(['c']);
    expect(slow({ members: withFault('silent', 'b', 'c', 'd', 'e') }).action).toBe('stay');
    const differing = withFault('silent', 'a', 'b', 'c', 'e').map((one) => ({ ...one, differs: one.id === 'd' }));
    expect(decideLeadership(facts({ members: differing })).action).toBe('stay');
  });

  test('gets it from no restart, which waits instead', () => {
    const members = withFault('silent', 'a', 'b', 'c', 'e');
    const view = partly<ClusterView>({ state: { members, leaderId: 'd', version: '3.5.36' } });
    expect(decideRestartStep('settings', view, { instanceId: 'i-d', handedOver: false })).toMatchObject({
      action: 'wait',
      reason: expect.stringContaining('not respond'),
    });
    const start = (version: string) => ({ version, arguments: [] });
    const upgrade = {
      ownId: 'd',
      leaderId: 'd',
      clusterVersion: '3.5.0',
      runs: start('3.5.31'),
      wanted: start('3.5.36'),
    };
    expect(decideUpgradeStep(partly({ ...upgrade, members })).action).toBe('wait');
    expect(decideUpgradeStep(partly({ ...upgrade, members: split })).action).toBe('handOver');
  });
});

test('a member that is about to restart does not get the leadership', () => {
  expect(successors(decideLeadership(facts({ drained: 'i-a' })))).toEqual(['b', 'c']);
  expect(successors(slow({ drained: 'i-b' }))).toEqual(['d']);
});

test.each<[string, Record<string, number>, unknown]>([
  ['hands over to a member whose round trips are fast', { b: 400, c: 1, d: 1 }, ['c']],
  ['stays if all in its region are slow', { b: 400, c: 400, d: 1 }, expect.stringContaining('no other voter')],
  ['stays if the others have measured nothing', {}, expect.stringContaining('no other voter')],
])('a leader with a slow network %s', (_, roundTripsMs, expected) => {
  const members = split.map((one) =>
    one.id in roundTripsMs ? { ...one, roundTripMs: Number(roundTripsMs[one.id]) } : one,
  );
  const diagnosis = { condition: 'slow', cause: 'network' } as const;
  expect(successors(slow({ members, diagnosis, slowForMs: 0, networkSlowForMs: 15_000 }))).toEqual(expected);
});

test('a slow leader hands over to no member that is sick itself', () => {
  const members = split.map((one) => ({ ...one, diagnosis: { condition: 'slow', cause: 'network' } as const }));
  expect(slow({ members }).action).toBe('stay');
});

describe('a member with a damaged log', () => {
  const damaged = { diagnosis: { condition: 'damaged' } } as const;
  const [a, b] = [member('a', 'home', damaged), member('b', 'home')];

  test('succeeds a leader that leaves only if no other member can', () => {
    expect(chooseAmong([a, b], [a, b])).toEqual([b]);
    expect(chooseAmong([a], [a, b])).toEqual([a]);
  });

  test('does not get the leadership for its region', () => {
    const members = [a, { ...b, ...damaged }, member('d', 'away')];
    expect(decideLeadership(facts({ members })).action).toBe('stay');
  });

  test('hands over to a sound member, even if that was relieved recently', () => {
    const members = [a, { ...b, relieved: true }, member('d', 'home', { relieved: true })];
    expect(decideLeadership(facts({ members, ...damaged }))).toMatchObject({
      move: 'damagedLeader',
      to: [{ id: 'b' }],
      reason: expect.stringContaining('damaged'),
    });
  });
});
