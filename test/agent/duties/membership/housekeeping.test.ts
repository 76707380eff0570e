/**
 * The leader's agent removes the member of a terminated instance, unless an operation holds the lock by then. It always
 * completes its lifecycle hook.
 */
import { expect, jest, test } from '@jest/globals';
import type { LockRecord } from '#model/record/record.ts';
import { createHousekeeping } from '../../../../agent/duties/membership/housekeeping.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import type { Partly } from '../../../partly.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { freeTurns } from '../freeTurns.ts';
import { busyTurns, createTrace, inOrder, membershipOf, noView, viewOf } from '../trace.ts';

const held = partly<LockRecord>({
  cluster: 'etcd',
  item: 'lock',
  token: 4,
  holder: 'an upgrade',
  purpose: 'RollingUpgrade',
});
const open = { ...held, allowsRepairs: true };

/**
 * @param locks what the record returns in order; an Error: it does not answer
 * @returns the ids of the removed members, and of the instances whose lifecycle hook was completed
 */
async function removed(...locks: readonly (LockRecord | null | Error)[]): Promise<readonly string[]> {
  const done: string[] = [];
  const rest = [...locks];
  const dead = knownMember('i-3', { healthy: false, instance: 'gone' });
  const state = {
    members: [knownMember('i-1'), knownMember('i-2'), dead],
    peers: [{ healthy: true }],
    regions: [
      {
        region: 'r',
        group: { desiredCapacity: 3, instances: [{ instanceId: 'i-3', lifecycleState: 'Terminating:Wait' }] },
        instances: [{ instanceId: 'i-3', state: 'terminated' }],
      },
    ],
    sinceChangeMs: Number.POSITIVE_INFINITY,
  };
  const housekeeping = createHousekeeping(
    contextWith({
      identity: { cluster: 'etcd' },
      record: {
        async lock() {
          const next = rest.shift() ?? null;
          if (next instanceof Error) throw next;
          return next;
        },
        noteDuties: async () => {},
        audit: async () => {},
      },
      turns: freeTurns(),
      readClusterView: async () => ({ state }),
      instancesIn: (region: string) => ({
        async completeLifecycleAction(_group: string, _hook: string, instanceId: string) {
          done.push(`${instanceId} in ${region}`);
          throw new Error('Rate exceeded');
        },
      }),
      etcd: { membership: () => ({ remove: async (id: string) => void done.push(id) }) },
    }),
  );
  await housekeeping.round();
  return done;
}

test.each<[string, readonly (LockRecord | null | Error)[], readonly string[]]>([
  ['is removed', [null, null], ['i-3 in r', 'id-i-3']],
  ['stays while an operation holds the lock', [held], ['i-3 in r']],
  ['is removed under a lock that allows repairs', [open, open], ['i-3 in r', 'id-i-3']],
  ['stays if that lock forbids them before the turn', [open, held], ['i-3 in r']],
  ['stays if an operation takes the lock before the turn', [null, held], ['i-3 in r']],
  ['stays if the lock cannot be read', [new Error('no answer')], []],
  ['stays if the lock cannot be read in the turn', [null, new Error('no answer')], ['i-3 in r']],
])('a dead member %s', async (_, locks, ids) => {
  expect(await removed(...locks)).toEqual(ids);
});

const two = [knownMember('i-1'), knownMember('i-2')];
const withDead = (name: string, more = {}) =>
  viewOf([...two, knownMember(name, { healthy: false, instance: 'gone', ...more })]);

/** The agent of the leader. `roundAt` runs one round at a time in milliseconds. */
function leader(views: readonly object[], lock: object | null = null, more: Partly<AgentContext> = {}) {
  const { done, call, turns } = createTrace();
  let nowMs = 0;
  const record = { lock: inOrder(lock), noteDuties: jest.fn(), audit: jest.fn() };
  const { round } = createHousekeeping(
    contextWith({
      identity: { cluster: 'etcd' },
      record,
      turns,
      readClusterView: inOrder(...views),
      instancesIn: () => ({}),
      etcd: { membership: membershipOf(() => ({ remove: call('remove') })) },
      clock: { monotonicMs: () => nowMs },
      ...more,
    }),
  );
  const roundAt = (ms: number) => {
    nowMs = ms;
    return round();
  };
  return { done, record, roundAt };
}

test.each<[string, object, readonly string[]]>([
  ['the member is still dead', withDead('i-3'), ['check', 'remove id-i-3', 'changed']],
  ['it answers again', withDead('i-3', { healthy: true }), ['unchanged']],
  ['another member is dead instead', withDead('i-4'), ['unchanged']],
  ['no member answers', noView, ['unchanged']],
  ['no member is healthy', { state: { ...withDead('i-3').state, peers: [] } }, ['unchanged']],
])('the second look, in the turn, decides on a removal: %s', async (_, second, calls) => {
  const { done, record, roundAt } = leader([withDead('i-3'), second]);
  expect((await roundAt(0)).round).toMatchObject({ paused: null, findings: [{ kind: 'deadMember' }, {}] });
  expect(done).toEqual(['turn: remove id-i-3', ...calls]);
  expect(record.audit.mock.calls).toMatchObject(calls.includes('changed') ? [[{ what: 'member id-i-3 removed' }]] : []);
});

test('a dead learner is removed once the leader has seen it for two minutes without a break', async () => {
  const learner = withDead('i-3', { isLearner: true });
  const { done, roundAt } = leader([learner, viewOf(two), learner]);
  for (const ms of [0, 1_000, 2_000, 121_999]) await roundAt(ms);
  expect(done).toEqual([]);
  await roundAt(122_000);
  expect(done).toContain('remove id-i-3');
});

test('the leader notes once a minute that it runs the duties, but only with a view of the cluster', async () => {
  const { record, roundAt } = leader([noView, viewOf(two)]);
  const notes = [];
  for (const ms of [0, 1_000, 60_999, 61_000])
    notes.push(await roundAt(ms).then(() => record.noteDuties.mock.calls.length));
  expect(notes).toEqual([0, 1, 1, 2]);
});

test.each<[string, object, object | null, unknown, boolean]>([
  ['run without a lock, also if the turn is taken', withDead('i-3'), null, null, true],
  ['pause without a view', noView, null, 'no member answers', false],
  ['pause under the lock', viewOf(two), held, 'an upgrade holds the lock (RollingUpgrade)', false],
  ['run under a lock that allows joins', viewOf(two), { ...held, allowsJoining: true }, expect.any(String), true],
])('the duties that follow %s', async (_, view, lock, paused, run) => {
  const { round, state } = await leader([view], lock, { turns: busyTurns }).roundAt(0);
  expect([round.paused, state !== null]).toEqual([paused, run]);
});

test('foreign voters are noted also under the lock, which does not count as a change of the membership', async () => {
  const { done, roundAt } = leader([viewOf([...two, knownMember('old', { foreign: true })])], held);
  await roundAt(0);
  expect(done).toEqual(['turn: note foreign voters', 'unchanged']);
});

test('a result is logged when it changes, as a warning if the round paused or has findings', async () => {
  const [log, well] = [jest.fn(), viewOf([...two, knownMember('i-3')])];
  const { roundAt } = leader([well, well, viewOf(two), noView], null, { log });
  for (const ms of [0, 1, 2, 3]) await roundAt(ms);
  expect(log.mock.calls.map(([, , level]) => level)).toEqual(['info', 'warn', 'warn']);
});

test.each<[string, string, object | null, readonly string[]]>([
  ['is cancelled through a healthy member', '3.5.0', null, ['i-2']],
  ['continues under the lock', '3.5.0', held, []],
  ['is not checked if the cluster has the version of its members', '3.6.0', null, []],
])('a downgrade %s, and no error of it pauses the round', async (_, clusterVersion, lock, through) => {
  const peers = two.map(({ name }) => ({ address: name, healthy: name === 'i-2', version: '3.6.17', clusterVersion }));
  const [cancelDowngrade, log] = [jest.fn().mockRejectedValue(new Error('no leader')), jest.fn()];
  const { round } = await leader([viewOf(two, { peers })], lock, { etcd: { cancelDowngrade }, log }).roundAt(0);
  expect(cancelDowngrade.mock.calls.map(([{ address }]) => address)).toEqual(through);
  expect([round.paused === null, log.mock.calls.length]).toEqual([lock === null, through.length + 1]);
});

test('a member is not removed if only older answers of EC2 have it as gone', async () => {
  const readClusterView = async (need?: string) => withDead('i-3', need === 'fresh' ? { instance: 'live' } : {});
  const { done, roundAt } = leader([], null, { readClusterView });
  await roundAt(0);
  expect(done).toEqual(['turn: remove id-i-3', 'unchanged']);
});

test('a completed hook is not completed again while an older answer has it waiting', async () => {
  const group = { instances: [{ instanceId: 'i-3', lifecycleState: 'Terminating:Wait' }] };
  const regions = [{ wanted: 3, group, instances: [{ instanceId: 'i-3', state: 'terminated' }] }];
  const completeLifecycleAction = jest.fn(inOrder(new Error('Rate exceeded'), undefined));
  const { roundAt } = leader([viewOf(two, { regions })], null, { instancesIn: () => ({ completeLifecycleAction }) });
  for (const ms of [0, 5_000, 10_000]) await roundAt(ms);
  expect(completeLifecycleAction).toHaveBeenCalledTimes(2);
});

test('a lock that allows repairs is the reason for the pause, also while no member answers', async () => {
  const context = contextWith({ record: { lock: inOrder(open) }, readClusterView: inOrder(noView) });
  expect((await createHousekeeping(context).round()).round).toMatchObject({ code: 'lockHeld' });
});
