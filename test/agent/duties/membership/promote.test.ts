/** When a learner becomes a voter. Two voters need each other, so one that keeps failing would stop all writes. */
import { expect, jest, test } from '@jest/globals';
import { EtcdRefusal } from '../../../../agent/clients/etcd/etcdMembership.ts';
import { createPromotion } from '../../../../agent/duties/membership/promote.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import type { Partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { freeTurns } from '../freeTurns.ts';
import { busyTurns, createTrace, inOrder, membershipOf, noView, viewOf } from '../trace.ts';
import { volumeWithSpace } from '../volumeWithSpace.ts';

const leaderAddress = '127.0.0.2';

/**
 * @param processes the etcd that follows the leader in each round: its process id; null: none
 * @returns the round of the promotion
 */
async function promotedIn(processes: readonly (number | null)[], voters = ['i-1', 'i-3']): Promise<number | null> {
  let [round, promoted] = [0, false];
  const leader = { id: '1', peerUrls: [`http://${leaderAddress}:2380`] };
  const learner = knownMember('i-2', { id: '2', isLearner: true });
  const state = {
    members: [...voters.map((name) => knownMember(name, name === 'i-1' ? leader : {})), learner],
    peers: ['127.0.0.3', leaderAddress].map((address) => ({ address, healthy: true })),
    leaderId: '1',
  };
  const promote = createPromotion(
    contextWith({
      disk: { registration: () => ({ memberId: '2', started: true }), register: () => {} },
      layout: layoutBelow('/nowhere'),
      observe: async () => ({
        pid: processes[round] ?? null,
        status: { leaderId: processes[round] === null ? null : '1' },
      }),
      readClusterView: async () => ({ state }),
      turns: freeTurns(),
      record: { audit: async () => {} },
      // Five seconds between two rounds.
      clock: { monotonicMs: () => round * 5_000 },
      etcd: {
        membership: ({ address }: { readonly address: string }) => ({
          async promote() {
            // Other members do not forward the user.
            promoted = address === leaderAddress;
          },
        }),
      },
    }),
  );
  for (; round < processes.length; round++) {
    await promote();
    if (promoted) return round;
  }
  return null;
}

test.each<[string, readonly (number | null)[], number | null]>([
  ['is promoted once its etcd has followed the leader in two rounds', [7, 7], 1],
  ['waits while its etcd does not follow the leader', [null, null, 7, 7], 3],
  ['is not promoted while its etcd exits after each start', [7, null, 8, 9, null, 10], null],
])('a learner %s', async (_, processes, round) => {
  expect(await promotedIn(processes)).toBe(round);
});

test('the second voter of a cluster is promoted once its etcd has followed the leader for 15 seconds', async () => {
  expect(await promotedIn([7, 7, 7, 7, 7], ['i-1'])).toBe(3);
  expect(await promotedIn([7, 7, 7, 8, 8, 8], ['i-1'])).toBeNull();
});

const voters = [knownMember('i-1'), knownMember('i-3')];
const asLearner = [...voters, knownMember('i-2', { isLearner: true, healthy: false })];
const [learning, voting] = [viewOf(asLearner), viewOf([...voters, knownMember('i-2')])];
const follows = { pid: 7, status: { leaderId: 'id-i-1' } };
const registration = { memberId: 'id-i-2', started: true };

type Given = Partly<AgentContext> & { readonly registration?: object | null; readonly answer?: Error };

/**
 * Runs the second round of i-2, with these views.
 * @returns its calls, and then its result
 */
async function secondRound(
  views: readonly object[],
  { registration: given = registration, answer, ...more }: Given = {},
) {
  const { done, call, turns } = createTrace();
  const register = (after: object | null) => void done.push(JSON.stringify(after));
  const round = createPromotion(
    contextWith({
      disk: { registration: () => given, register },
      layout: layoutBelow('/nowhere'),
      turns,
      observe: inOrder(follows),
      readClusterView: inOrder<object>(learning, ...views),
      record: { audit: call('audit') },
      etcd: { membership: membershipOf(() => ({ promote: call('promote', answer) })) },
      ...more,
    }),
  );
  await round();
  const result = await round();
  return [...done, result];
}

const turn = 'turn: promote id-i-2';
const noted = '{"memberId":"id-i-2","started":true,"voter":true}';

test.each<[string, readonly object[], readonly string[]]>([
  ['is promoted in a turn', [learning], [turn, 'check', 'promote id-i-2', 'audit', 'changed']],
  ['is a voter already', [voting], []],
  ['has become a voter before its turn', [learning, voting], [turn, 'unchanged']],
])('a member that %s notes on its disk that it votes', async (_, views, calls) => {
  expect(await secondRound(views)).toEqual([...calls, noted, null]);
});

test.each([null, { ...registration, started: false }, { ...registration, voter: true }])(
  'a member with the registration %j does not read the cluster',
  async (registration) => {
    const readClusterView = jest.fn();
    expect(await secondRound([], { registration, readClusterView })).toEqual([null]);
    expect(readClusterView).not.toHaveBeenCalled();
  },
);

test.each<[string, object, Given]>([
  ['no member answers', noView, {}],
  ['it has not started yet', viewOf([...voters, knownMember('i-2', { name: '' })]), {}],
  ['its etcd exits repeatedly', learning, { observe: inOrder({ pid: 7, status: { crashLooping: true } }) }],
  [
    'its etcd has not followed the leader for long enough',
    learning,
    { observe: inOrder<object>(follows, { pid: 7, status: { leaderId: null } }) },
  ],
  ['i-9 has the turn', learning, { turns: busyTurns }],
])('a learner takes no turn if %s', async (reason, view, more) => {
  expect(await secondRound([view], more)).toEqual([reason]);
});

test('a learner without space for a log file is not promoted', async () => {
  volumeWithSpace(() => 63);
  expect(await secondRound([learning])).toEqual(['its data volume is nearly full']);
});

test.each<[string, object, Given?]>([
  ['no member answers', noView],
  ['is no longer listed', viewOf(voters)],
  ['2 of 3 voters are needed', viewOf(asLearner.map((one) => ({ ...one, healthy: false })))],
  ['there is no leader', viewOf(asLearner, { leaderId: null })],
  ['there is no leader', viewOf(asLearner, { peers: [] })],
  ['has not followed the leader', learning, { observe: inOrder(follows, follows, { ...follows, pid: 8 }) }],
])('the second look, in the turn, prevents the promotion: %s (%#)', async (reason, second, more = undefined) => {
  expect(await secondRound([learning, second], more)).toEqual([turn, 'unchanged', expect.stringContaining(reason)]);
});

test('a promotion that etcd rejects is no change, but one without a response may be', async () => {
  const answer = new EtcdRefusal('not in sync');
  expect((await secondRound([learning], { answer })).slice(-2)).toEqual(['unchanged', 'not in sync']);
  await expect(secondRound([learning], { answer: new Error('timed out') })).rejects.toThrow('timed out');
});
