/** A leader whose agent hangs or does not reach AWS: another member takes over, once, and only with a working agent. */

import { beforeEach, expect, test } from '@jest/globals';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { createIdleLeaderWatch } from '../../../../agent/duties/leadership/idleLeader.ts';
import type { ClusterView } from '../../../../agent/duties/runtime/view/clusterView.ts';
import type { Partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

const names = ['i-a', 'i-b', 'i-c'];
let nowMs: number;
let leader: string;
/** Members whose agents work and reach AWS. */
let working: string[];
let isAwsDown: boolean;
let hasOlderAnswers: boolean;
let lastAt: string | null;
let changes: Partial<Record<string, Partial<KnownMember>>>;
let done: string[];
let audited: string[];
let version: string;
let rounds: Map<string, () => Promise<void>>;

const members = () =>
  names.map((name) => knownMember(name, { relieved: done.includes(`${name} relieved`), ...changes[name] }));
/** A reader that only looks for the members still has older answers. */
const readClusterView = async (need?: string): Promise<Partly<ClusterView>> =>
  isAwsDown && !(hasOlderAnswers && need === 'members')
    ? { state: null, reason: 'EC2 does not answer' }
    : {
        state: {
          members: members(),
          leaderId: `id-${leader}`,
          peers: names.map((address) => ({ address, version, healthy: true })),
        },
      };

function watchOf(instanceId: string): () => Promise<void> {
  const membership = ({ address }: { address: string }) => ({
    async moveLeader(id: string) {
      if (address !== leader || id === 'unreachable') throw new Error('etcdserver: not leader');
      done.push(`${address} to ${id}`);
      leader = id.replace('id-', '');
    },
  });
  const context = contextWith({
    identity: { instanceId },
    record: {
      duties: async () => (lastAt === null ? null : { at: lastAt }),
      leadership: async () => null,
      claimTakeover: async (_, name: string) => done.push(`${name} relieved`) > 0,
      audit: async ({ what, why }) => void audited.push(`${what}: ${why}`),
    },
    readClusterView,
    etcd: { membership },
    clock: { monotonicMs: () => nowMs },
  });
  return createIdleLeaderWatch(context);
}

beforeEach(() => {
  [nowMs, leader, working, isAwsDown, lastAt, changes, done] = [0, 'i-a', [...names], false, null, {}, []];
  [audited, version, hasOlderAnswers] = [[], '3.3.0', false];
  rounds = new Map(names.map((name) => [name, watchOf(name)]));
});

async function pass(minutes: number): Promise<void> {
  for (const endMs = nowMs + minutes * 60_000; nowMs < endMs;) {
    nowMs += 30_000;
    if (working.includes(leader) && !isAwsDown) lastAt = new Date(nowMs).toISOString();
    for (const name of working) await rounds.get(name)?.();
  }
}

test('one other member takes over after 3 minutes, and keeps the leadership', async () => {
  await pass(30);
  expect(done).toEqual([]);
  working = ['i-b', 'i-c'];
  await pass(2.5);
  expect(done).toEqual([]);
  await pass(0.5);
  expect(done).toHaveLength(2);
  await pass(60);
  expect(done).toEqual(['i-a relieved', 'i-a to id-i-b']);
  expect(audited).toEqual([expect.stringMatching(/^leadership moved to i-b: the agent of i-a .* for 3 minutes/)]);
});

test('a leader whose agent hangs since the creation of the cluster is replaced, too', async () => {
  working = ['i-b', 'i-c'];
  await pass(5);
  expect(done).toEqual(['i-a relieved', 'i-a to id-i-b']);
});

test('a leader that this cluster did not start is replaced, since it has no agent that archives writes', async () => {
  changes = { 'i-a': { foreign: true } };
  working = ['i-b', 'i-c'];
  await pass(5);
  expect(done).toEqual(['i-a relieved', 'i-a to id-i-b']);
  expect(audited).toEqual([expect.stringContaining('i-a leads, but has no agent')]);
});

test('a takeover that etcd rejects is not audited, and is tried again after another 3 minutes', async () => {
  changes = { 'i-b': { id: 'unreachable' } };
  working = ['i-b'];
  await pass(8);
  expect([done, audited]).toEqual([['i-a relieved', 'i-a relieved'], []]);
});

test.each<[string, () => unknown]>([
  ['from a leader before 3.3', () => (version = '3.2.32')],
  ['from a leader that does not answer', () => (changes = { 'i-a': { peerUrls: [] } })],
  ['from a leader that is not listed', () => (leader = 'i-z')],
  ['by an instance that is no member', () => (changes = { 'i-b': { name: '' } })],
])('the leadership is not taken %s', async (_, change) => {
  change();
  working = ['i-b'];
  await pass(10);
  expect(done).toEqual([]);
});

test('the 3 minutes start again after AWS did not answer', async () => {
  working = ['i-b'];
  for (const down of [false, true, false]) {
    isAwsDown = down;
    await pass(2);
  }
  expect(done).toEqual([]);
});

test.each([false, true])(
  'no member takes over because AWS did not answer any agent; older answers: %s',
  async (has) => {
    hasOlderAnswers = has;
    await pass(1);
    isAwsDown = true;
    await pass(30);
    isAwsDown = false;
    await pass(30);
    expect(done).toEqual([]);
  },
);

test('a member that is not preferred takes over after 6 minutes if the agents of the others are idle, too', async () => {
  await pass(1);
  changes = { 'i-c': { region: 'away' } };
  working = ['i-c'];
  await pass(5);
  expect(done).toEqual([]);
  await pass(2);
  expect(done).toEqual(['i-a relieved', 'i-a to id-i-c']);
});

test.each<[string, Partial<KnownMember>]>([
  ['differing data', { differs: true }],
  ['no vote', { isLearner: true }],
  ['no answer to reads', { healthy: false }],
])('a member with %s does not take over', async (_, change) => {
  await pass(1);
  changes = { 'i-b': change };
  working = ['i-b'];
  await pass(30);
  expect(done).toEqual([]);
});
