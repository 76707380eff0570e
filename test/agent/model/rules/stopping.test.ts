import { expect, test } from '@jest/globals';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { type StopFacts, whyNotStop } from '#model/rules/stopping.ts';
import { knownMember } from '../members.ts';

const withThird = (third: Partial<KnownMember>): StopFacts => ({
  ownId: 'id-a',
  members: [knownMember('a'), knownMember('b'), knownMember('c', third)],
  leaderId: 'id-a',
  terminating: [],
});
const healthy = withThird({});

test('the leader of a healthy cluster may fail in a drill', () => expect(whyNotStop('drill', healthy)).toBeNull());

test.each<Partial<KnownMember>>([
  { healthy: false },
  { isLearner: true },
  { foreign: true },
  { differs: true },
  { instance: 'unknown' },
  { agentFault: 'limited' },
])('not while another member has %j', (third) => expect(whyNotStop('drill', withThird(third))).toMatch(/^c /));

test.each<[string, Partial<StopFacts>]>([
  ['another instance is being terminated', { terminating: ['b'] }],
  ['another member leads', { leaderId: 'id-b' }],
  ['there are two members', { members: [knownMember('a'), knownMember('b')] }],
])('not if %s', (_, changes) => expect(whyNotStop('drill', { ...healthy, ...changes })).not.toBeNull());

test.each(['settings', 'defragmentation'] as const)('a restart for %s needs a voter that stays', (purpose) => {
  expect(whyNotStop(purpose, { ...healthy, terminating: ['b'] })).toBeNull();
  expect(whyNotStop(purpose, { ...healthy, terminating: ['b', 'c'] })).not.toBeNull();
  expect(whyNotStop(purpose, { ...healthy, members: [knownMember('a')] })).toBeNull();
});

test('a drill spares a leader through which the others serve', () => {
  const others = [knownMember('b', { unconnectedPeers: ['id-c'] }), knownMember('c', { unconnectedPeers: ['id-b'] })];
  expect(whyNotStop('drill', { ...healthy, members: [knownMember('a'), ...others] })).toMatch(/between b and c/);
});

test.each(['operationStep', 'settings', 'defragmentation'] as const)(
  'a restart for %s waits while the other voters are no quorum without a broken link',
  (purpose) => {
    const far = [
      knownMember('b', { region: 'second', unconnectedPeers: ['id-c'] }),
      knownMember('c', { region: 'third', unconnectedPeers: ['id-b'] }),
    ];
    const facts = { ...healthy, members: [knownMember('a'), ...far] };
    expect(whyNotStop(purpose, facts)).toMatch(/between b and c/);
    expect(whyNotStop(purpose, { ...facts, ownId: 'id-b' })).toBeNull();
    expect(whyNotStop(purpose, { ...facts, members: [...facts.members, knownMember('d')] })).toBeNull();
  },
);
