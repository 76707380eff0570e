/** The leader is a member that the others reach, and no two rules pull at the leadership. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { Diagnosis } from '#model/rules/diagnosis.ts';
import { findBrakeEndMs } from '#model/rules/interventions.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { awayAllowedMs, decideLeadership, type LeadershipFacts, slowAllowedMs } from '#model/rules/leadership.ts';
import type { PortState } from '#model/rules/peerPorts.ts';
import { chooseSuccessors } from '#model/rules/successors.ts';
import { rankForTakeover } from '#model/rules/takeover.ts';
import { forAll } from '../../../forAll.ts';
import { knownMember } from '../members.ts';

/** By direction, such as `ba` from b to a. All others are open. */
type Links = Readonly<Record<string, PortState>>;
type Changes = Readonly<Record<string, Partial<KnownMember>>>;

/** @param regions a letter for each member, of which `h` is the home region */
function listMembers(links: Links, changes: Changes = {}, regions = 'hxy'): readonly KnownMember[] {
  const ids = [...'abcde'.slice(0, regions.length)];
  return ids.map((id, at) => {
    const peerPorts = Object.fromEntries(ids.map((to) => [to, links[id + to] ?? 'open']));
    const region = regions.charAt(at);
    return knownMember(id, { id, region, isAtHome: region === 'h', peerPorts, ...changes[id] });
  });
}

function findMove(ownId: string, members: readonly KnownMember[], more: Partial<LeadershipFacts> = {}): string {
  const waited = { awayForMs: awayAllowedMs, sinceMoveMs: Number.POSITIVE_INFINITY };
  const decision = decideLeadership({ ownId, members, version: '3.5.36', slowForMs: 0, fast: [], ...waited, ...more });
  return decision.action === 'move' ? decision.to.map(({ id }) => id).join('') : '';
}

const toHome: Links = { ba: 'closed', ca: 'closed' };
const cut: Links = { ab: 'closed', ba: 'closed' };
const withoutProbes = { peerPorts: undefined };
const late = (more: Partial<Diagnosis> = {}): Changes => ({
  c: { healthy: false, diagnosis: { condition: 'slow', isProgressing: true, ...more } },
});

test.each<[string, leader: string, readonly KnownMember[], to: string]>([
  ['leaves a home that no member can dial', 'a', listMembers(toHome), 'bc'],
  ['does not return there', 'b', listMembers(toHome), ''],
  ['does not return there while the fault is new', 'b', listMembers({ ca: 'failing' }), ''],
  ['returns once the port is open', 'b', listMembers({}), 'a'],
  ['stays while the fault is new', 'a', listMembers({ ba: 'failing', ca: 'failing' }), ''],
  ['goes around a cut link', 'a', listMembers(cut, { b: { healthy: false } }), 'c'],
  ['goes around one in a single region', 'a', listMembers(cut, { b: { healthy: false } }, 'hhh'), 'c'],
  ['leaves the region of the quorum for that', 'a', listMembers({ ca: 'closed', cb: 'closed' }, {}, 'hhx'), 'c'],
  ['stays if only the leader cannot dial', 'a', listMembers({ ab: 'closed', ac: 'closed' }), ''],
  ['stays if the links are slow', 'a', listMembers({ ba: 'slow', ca: 'slow' }), ''],
  ['stays if a member reaches no other', 'a', listMembers({ ...cut, bc: 'closed', cb: 'closed' }), ''],
  ['stays for a learner', 'a', listMembers({ da: 'closed' }, { d: { isLearner: true } }, 'hxyy'), ''],
  ['stays without probes', 'a', listMembers({}, { b: withoutProbes, c: withoutProbes }), ''],
  ['goes to a member whose agent has no probes', 'a', listMembers(cut, { c: withoutProbes }), 'c'],
  [
    'avoids a home that such agents lack',
    'b',
    listMembers({}, { c: { ...withoutProbes, unconnectedPeers: ['a'] } }),
    '',
  ],
  [
    'goes to a voter that joined after the cut',
    'a',
    listMembers(cut, { b: { healthy: false, peerPorts: { a: 'closed', b: 'open' } } }),
    'c',
  ],
  ['goes to a member that was relieved', 'a', listMembers(cut, { c: { relieved: true } }), 'c'],
  [
    'goes to one that only its own agent sees',
    'a',
    listMembers(cut, { c: { healthy: false, reportsServing: true } }),
    'c',
  ],
  ['goes to one that only waits for a slow leader', 'a', listMembers({ ...cut, ca: 'slow' }, late()), 'c'],
  ['does not go to one that is late by its own fault', 'a', listMembers(cut, late({ cause: 'disk' })), ''],
  ['does not go to one that is overloaded', 'a', listMembers(cut, late({ isLoaded: true })), ''],
  ['does not go to differing data', 'a', listMembers(cut, { c: { differs: true } }), ''],
  ['does not go to a silent agent', 'a', listMembers(cut, { c: { agentFault: 'silent' } }), ''],
])('the leadership %s', (_, leader, members, to) => {
  expect(findMove(leader, members)).toBe(to);
});

test('among members that all reach, the home region leads', () => {
  expect(findMove('b', listMembers({ cb: 'closed' }))).toBe('a');
});

test('the leadership does not go to a new voter before the others have probed it', () => {
  const members = listMembers({ ca: 'closed', cb: 'closed', bc: 'closed' }, {}, 'hxyy');
  const withoutNew = ({ peerPorts: { d: _, ...peerPorts } = {}, ...member }: KnownMember) => ({ ...member, peerPorts });
  expect(findMove('a', members.map(withoutNew))).toBe('');
  expect(findMove('a', members)).toBe('d');
});

test('before etcd 3.3, the leadership stays', () => {
  expect(findMove('a', listMembers(toHome), { version: '3.2.32' })).toBe('');
});

test('a slow leader hands over only to a member that all reach', () => {
  const slow = { slowForMs: slowAllowedMs, fast: ['a', 'c'] };
  expect(findMove('b', listMembers(toHome), slow)).toBe('c');
  expect(findMove('b', listMembers(toHome), { ...slow, fast: ['a'] })).toBe('');
});

test('a member that fewer voters reach takes over from no agent', () => {
  expect(['a', 'c'].map((id) => rankForTakeover(id, 'b', listMembers(toHome)))).toEqual([null, 'first']);
});

test.each(['restart', 'termination', 'wrongData', 'adoption'] as const)(
  'for %s, the leader prefers a member that all reach, and can leave without one',
  (occasion) => {
    const choose = (links: Links) => chooseSuccessors(occasion, { members: listMembers(links), leaderId: 'b' });
    expect(choose(toHome).map(({ id }) => id)).toEqual(['c']);
    expect(choose({ ca: 'closed', ac: 'closed' }).map(({ id }) => id)).toEqual(['a']);
  },
);

test('a member that has just restarted is as good as before', () => {
  const members = listMembers({ ca: 'failing' }, { a: { peerPorts: { b: 'open', c: 'open' } } });
  expect(chooseSuccessors('restart', { members, leaderId: 'b' }).map(({ id }) => id)).toEqual(['a']);
});

test('routine moves do not use up the brake, and its own moves do', () => {
  const list = (intervention: 'betterLeader' | 'unreachedLeader') =>
    [1, 2, 3, 4].map((atMs) => ({ intervention, atMs }));
  expect(findBrakeEndMs('unreachedLeader', list('betterLeader'), 5)).toBeNull();
  expect(findBrakeEndMs('unreachedLeader', list('unreachedLeader'), 5)).not.toBeNull();
});

test('whatever links are closed, the moves end, and at a member that all reach if there is one', () => {
  const directions = [...'abcde'].flatMap((from) => [...'abcde'.replace(from, '')].map((to) => from + to));
  const worlds = fc.record({
    regions: fc.constantFrom('hhh', 'hhx', 'hxy', 'hhhhh', 'hhhxx', 'hhxxy', 'hhhxy'),
    closed: fc.subarray(directions, { maxLength: 8 }),
    relieved: fc.constantFrom('', 'a', 'b'),
    first: fc.constantFrom('a', 'b', 'c'),
    choice: fc.nat(),
  });
  forAll(worlds, ({ regions, closed, relieved, first, choice }) => {
    const links = Object.fromEntries(closed.map((direction) => [direction, 'closed' as const]));
    const members = listMembers(links, { [relieved]: { relieved: true } }, regions);
    const leaders: string[] = [];
    for (let to: string = first; to !== ''; to = findMove(leaders.at(-1) ?? '', members)) {
      const leader = to.charAt(choice % to.length);
      expect(leaders).not.toContain(leader);
      leaders.push(leader);
    }
    const reached = members.filter(({ id }) => members.every((from) => !closed.includes(from.id + id)));
    if (reached.length > 0) expect(reached.map(({ id }) => id)).toContain(leaders.at(-1));
  });
});
