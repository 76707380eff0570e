/** The steps of AdoptCluster that change the old cluster. */
import { expect, test } from '@jest/globals';
import { holdOldCluster, releaseOldCluster, removeAdoptionMember } from '../../../agent/commands/adoption.ts';
import { elapsedMs, inFakeTime } from '../../fakes/time.ts';
import { mixedCluster } from '../duties/membership/mixedCluster.ts';
import { busyTurns, noView } from '../duties/trace.ts';
import { fault } from './upgradeWorld.ts';

const step = { round: 2, timeoutMs: 2_000 };
const stalled = (text: string) => ({ ...fault('AdoptionStalled', text), ms: 2_000 });

test.each([
  ['preparing', true, ['trust', 'o2: POST /auth/user/add root-token', 'o2: POST /auth/user/grant root-token']],
  ['preparing', false, []],
  ['joining', true, []],
])('in the phase %s, the user of the agents is created if it is needed (%s)', async (phase, needsUser, calls) => {
  const { context, done, timeouts } = await mixedCluster('o1- o2', phase, { needsUser });
  expect([await inFakeTime(() => holdOldCluster(step, context)), done]).toEqual([{ ms: 0 }, calls]);
  expect(timeouts().sort()).toEqual(calls.length > 0 ? [1_500, 3_000] : []);
});

test('the old cluster is held once its leader has had 35 s to read the lock key', async () => {
  const { context, keys } = await mixedCluster('o1', 'preparing', { needsLockKey: true });
  const held = () =>
    holdOldCluster({ ...step, timeoutMs: 60_000 }, { ...context, clock: { ...context.clock, awsMs: elapsedMs } });
  expect([await inFakeTime(held), keys.size]).toEqual([{ ms: 35_000 }, 2]);
});

test.each([
  ['removing', 'n1 n2 o1', 'old', 'n1', 'old member o1 removed', 'AdoptCluster'],
  ['leaving', 'o1 n1- n2', 'new', 'o1', 'new member n1 removed', 'rollback'],
])('in the phase %s, a round removes one of %s', async (phase, names, side, through, what, why) => {
  const { context, done, audited } = await mixedCluster(names, phase);
  expect(await inFakeTime(() => removeAdoptionMember(step, context))).toEqual({ round: 3, isDone: false, ms: 0 });
  const removal = `${through}: POST /cluster/member/remove ${side === 'old' ? 3 : 2}`;
  expect(done).toEqual([`turn: remove the next ${side} member`, 'check', removal, 'changed']);
  expect(audited).toMatchObject([{ what, why }]);
});

test('an old leader hands over before it is removed', async () => {
  const { context, state, done } = await mixedCluster('o1 n1', 'removing');
  Object.assign(state.settings, { members: 1 });
  const membership = ({ address }: { address: string }) => ({
    moveLeader: async (leaderId: string) => done.push(`moved by ${address}`) && Object.assign(state, { leaderId }),
  });
  Object.assign(context, { membership });
  expect(await inFakeTime(() => removeAdoptionMember(step, context))).toEqual({ round: 3, isDone: false, ms: 1_000 });
  const removal = ['turn: remove the next old member', 'check', 'n1: POST /cluster/member/remove 1', 'changed'];
  expect(done).toEqual([`moved by ${state.peers[0]?.address}`, ...removal]);
});

test.each<[string, (state: object) => object]>([
  ['no member answers', () => noView],
  ['the membership has just changed', (state) => ({ state: { ...state, sinceChangeMs: 0 } })],
])('no member is removed if the agent finds in its turn that %s', async (_, inTurn) => {
  const { context, state, done, readClusterView } = await mixedCluster('n1 n2 o1', 'removing');
  readClusterView.mockImplementation(async () => (done.at(-1)?.startsWith('turn') ? inTurn(state) : { state }));
  const ended = await inFakeTime(() => removeAdoptionMember(step, context));
  expect(ended).toEqual(stalled('no old member was removed within 2 s: the cluster has changed'));
  expect(new Set(done)).toEqual(new Set(['turn: remove the next old member', 'unchanged']));
});

const keyDeleted = ['turn: delete the old lock keys', 'o1: DELETE /_upgrade_lock', 'unchanged'];
const userDeleted = ['trust', 'o1: POST /auth/user/delete root-token'];

test.each([
  ['releasing', true, true, ['old names', ...keyDeleted, ...userDeleted]],
  ['releasing', false, false, []],
  ['adopted', true, true, keyDeleted],
])(
  'the phase %s deletes the lock key if there is one (%s), and only a rollback the user (%s)',
  async (phase, needsLockKey, needsUser, calls) => {
    const { context, done, keys } = await mixedCluster('o1', phase, { needsLockKey, needsUser });
    keys.set('/_upgrade_lock', 'etcd-appliance main 1970-01-01T00:00:00.000Z');
    expect([await inFakeTime(() => releaseOldCluster(step, context)), done]).toEqual([{ ms: 0 }, calls]);
  },
);

test.each([
  ['the old lock keys were not deleted within 2 s: i-9 has the turn', releaseOldCluster, 'releasing', true],
  ['the user of the agents was not deleted within 2 s: the user', releaseOldCluster, 'releasing', false],
  ['the user of the agents was not created within 2 s: the user', holdOldCluster, 'preparing', false],
])('a step fails with: %s', async (text, command, phase, needsLockKey) => {
  const { context } = await mixedCluster('o1', phase, { needsLockKey, needsUser: true });
  const credentials = () => Promise.reject(new Error('the user root: authentication failed'));
  Object.assign(context, { turns: busyTurns, oldAccess: { credentials } });
  expect(await inFakeTime(() => command(step, context))).toEqual(stalled(text));
});
