/** The order and the timing of the steps with which a member leaves. */

import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import type { Draining } from '../../../../agent/duties/dns/drain.ts';
import { leaveWhenTerminated } from '../../../../agent/duties/membership/leave.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import type { Partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { boundedEnter, busyTurns, createTrace, inOrder, membershipOf, noView, viewOf } from '../trace.ts';

beforeEach(() => void jest.useFakeTimers({ now: 0 }));
afterEach(() => void jest.useRealTimers());

const three = ['i-1', 'i-2', 'i-3'].map((name) => knownMember(name));
const follows = viewOf(three, { leaderId: 'id-i-3' });
const removal = ['turn: leave', 'etcd stops first', 'check', 'i-3 removes id-i-1', 'changed'];
const removalFirst = removal.filter((step) => step !== 'etcd stops first');
const peersOf = (...names: string[]) => names.map((address) => ({ address, healthy: true, leaderId: 'id-i-3' }));
const end = ['stop etcd', 'complete etcd-test etcd-member-leaves i-1'];

type Given = Partly<AgentContext> & { readonly drain?: Draining['drain'] };
const drainingFor = (ms: number) =>
  jest.fn<Draining['drain']>(async (_, { wait }) => {
    for (let leftMs = ms; leftMs > 0; leftMs -= 4_000) await wait(4_000);
  });

/**
 * Runs the agent of i-1 for a simulated time.
 * @returns its calls, its reasons, and its parts
 */
async function leaving(views: readonly object[], { drain, ...more }: Given = {}, forMs = 5_000) {
  const { done, call, turns } = createTrace();
  const reasons: string[] = [];
  let stopped = false;
  async function swap(_purpose: string, next: () => Promise<unknown>) {
    done.push('etcd stops first');
    await next().catch((error: Error) => {
      done.push('etcd starts again');
      throw error;
    });
  }
  const context = contextWith({
    identity: { instanceId: 'i-1', address: 'i-1', region: 'r', homeRegion: 'r', cluster: 'test' },
    metadata: { targetLifecycleState: inOrder('Terminated') },
    disk: { hasMember: () => true, registration: () => null, claim: () => 'claim' },
    layout: { state: '/nowhere' },
    readClusterView: inOrder(...views),
    supervisor: { stop: () => call('stop etcd')(), swap },
    isDeleted: inOrder(false),
    observe: inOrder({ status: { leaderId: null, readAndWrite: { ok: false }, members: null } }),
    others: inOrder({ others: [{ name: 'i-2', state: 'running', gone: false, log: null }], silentRegions: [] }),
    backups: { makeLastBackup: call('back up') },
    dns: {},
    dormancy: { isStored: () => false, store: call('store', 'stored' as const) },
    reports: { ...createReports(), set: jest.fn() },
    enter: boundedEnter((phase, reason) => reasons.push(`${phase}: ${reason}`)),
    clock: { sleep: (ms: number) => new Promise((wake) => setTimeout(wake, ms)), monotonicMs: () => Date.now() },
    ...more,
    notes: {
      voters: () => null,
      hasStoppedToLeave: () => stopped,
      noteStoppedToLeave: () => (stopped = true),
      ...more.notes,
    },
    etcd: {
      peers: inOrder(peersOf('i-2', 'i-3')),
      membership: membershipOf((address) => ({
        remove: call(`${address} removes`),
        moveLeader: call(`${address} hands over to`),
      })),
      ...more.etcd,
    },
    turns: { ...turns, settled: inOrder(undefined), ...more.turns },
    instances: {
      completeLifecycleAction: call('complete'),
      renewLifecycleAction: call('renew'),
      group: async () => ({ instances: [] }),
      withTag: async () => [],
      ...more.instances,
    },
    record: {
      bootstrap: inOrder({ createdAt: 'then' }),
      dormant: inOrder(null),
      readLog: inOrder(null),
      isLeaving: inOrder(true),
      audit: jest.fn(),
      noteLeaving: jest.fn(inOrder<never>(new Error('throttled'))),
      ...more.record,
    },
  });
  leaveWhenTerminated(context, drain ?? null).catch((error: Error) => done.push(error.message));
  await jest.advanceTimersByTimeAsync(forMs);
  return { done, reasons, ...context };
}

test('a follower stops etcd, is removed through the leader, and completes the hook', async () => {
  const { done, record, reasons, reports } = await leaving([follows], {}, 130_000);
  expect(done).toEqual([...removal, ...end]);
  expect(jest.mocked(record.audit).mock.calls).toMatchObject([[{ after: ['id-i-2 i-2', 'id-i-3 i-3'] }]]);
  expect(reports.set).toHaveBeenCalledWith('dormancy', []);
  expect(reasons.at(-1)).toMatch(/^left: /);
});

test('a member whose peer URL was changed is found by its name', async () => {
  const moved = three.map((one) => (one.name === 'i-1' ? { ...one, peerUrls: ['http://other:2380'] } : one));
  const { done } = await leaving([viewOf(moved, { leaderId: 'id-i-3' })]);
  expect(done).toEqual([...removal, ...end]);
});

test('a member leaves only once its instance is terminated and its open turns have ended', async () => {
  const targetLifecycleState = inOrder('InService', new Error('no answer'), 'Terminated');
  const settled = () => new Promise<void>((resolve) => setTimeout(resolve, 3_000));
  const { done } = await leaving([follows], { metadata: { targetLifecycleState }, turns: { settled } }, 4_999);
  expect(done).toEqual([]);
  await jest.advanceTimersByTimeAsync(1);
  expect(done).toEqual([...removal, ...end]);
});

test('a leader tries once to hand over, and is then removed through another member', async () => {
  const { done } = await leaving([viewOf(three)]);
  const handOver = ['turn: leave', 'i-1 hands over to id-i-2', 'unchanged'];
  expect(done).toEqual([...handOver, 'turn: leave', 'check', 'i-2 removes id-i-1', 'changed', ...end]);
});

test('a member is drained once, and stays until clients no longer use it', async () => {
  const drain = drainingFor(20_000);
  const { done, reasons } = await leaving([follows], { drain }, 19_999);
  const renewal = 'renew etcd-test etcd-member-leaves i-1';
  expect([done, reasons]).toEqual([[renewal], ['leaving: draining: clients use the other members']]);
  await jest.advanceTimersByTimeAsync(1_000);
  expect([done, drain.mock.calls.length]).toEqual([[renewal, ...removal, ...end], 1]);
});

test('a leader that had to wait still hands over, and each reason is logged once, a wait as a warning', async () => {
  const log = jest.fn();
  const { done } = await leaving([noView, noView, viewOf(three)], { log });
  expect(done).toContain('i-1 hands over to id-i-2');
  const steps = log.mock.calls.flatMap(([event, step, level]) =>
    event === 'leaving' ? `${step.action} ${level}` : [],
  );
  expect(steps).toEqual(['wait warn', 'handOver info', 'go info']);
});

test('during a long drain, the agent renews the hook, and keeps noting that it is leaving', async () => {
  const { done, record } = await leaving([follows], { drain: drainingFor(120_000) }, 119_000);
  expect(done).toEqual(Array(2).fill('renew etcd-test etcd-member-leaves i-1'));
  expect(record.noteLeaving).toHaveBeenCalledTimes(6);
});

test('a member whose removal fails keeps its etcd and its instance', async () => {
  const etcd = { membership: () => ({ remove: inOrder<never>(new Error('unhealthy cluster')) }) };
  const { done, reasons, record } = await leaving([follows], { etcd }, 0);
  expect([done, reasons, jest.mocked(record.audit).mock.calls]).toEqual([
    ['turn: leave', 'etcd stops first', 'check', 'etcd starts again'],
    ['leaving: unhealthy cluster'],
    [],
  ]);
  await jest.advanceTimersByTimeAsync(500);
  expect(done.slice(4)).toEqual(['turn: leave', 'check']);
});

test('no removal is requested if another member fails while etcd stops', async () => {
  const { done } = await leaving([follows], { etcd: { peers: inOrder(peersOf('i-3')) } }, 0);
  expect(done).toEqual(['turn: leave', 'etcd stops first', 'etcd starts again']);
});

const failing = () => {
  throw new Error('no space left on device');
};
test.each([
  ['an earlier agent has stopped etcd for the removal', { hasStoppedToLeave: () => true }],
  ['the stop cannot be noted', { noteStoppedToLeave: failing }],
])('a member is removed first if %s', async (_, notes) => {
  expect((await leaving([follows], { notes })).done).toEqual([...removalFirst, ...end]);
});

const fragile = viewOf([...three.slice(0, 2), knownMember('i-3', { healthy: false })]);

test.each<[string, object, string]>([
  ['no member answers', noView, 'no member answers'],
  ['another member has failed', fragile, 'leaving would lose the quorum'],
  ['only this member answers', { state: { ...follows.state, peers: [{ address: 'i-1', healthy: true }] } }, 'no other'],
])('a member stays if the second look, in the turn, shows that %s', async (_, second, reason) => {
  const { done, reasons } = await leaving([follows, second], {}, 0);
  expect([done, reasons]).toEqual([['turn: leave', 'unchanged'], [expect.stringContaining(reason)]]);
});

test.each<[string, object, Given, string]>([
  ['the quorum needs it', fragile, { drain: drainingFor(0) }, 'leaving would lose the quorum'],
  ['its successor can join first', viewOf(three.slice(0, 2)), {}, 'only 1 of 3 members would remain'],
  ['another agent has the turn', follows, { turns: busyTurns }, 'i-9 has the turn'],
  ['the record does not answer', follows, { record: { dormant: inOrder<never>(new Error('throttled')) } }, 'throttled'],
])('a member stays if %s', async (_, view, more, reason) => {
  const { done, reasons } = await leaving([view], more, 0);
  expect([done, reasons]).toEqual([[], [expect.stringContaining(reason)]]);
});

test.each([
  ['members are wanted', { unwanted: false, last: true }],
  ['is not the last one', { unwanted: true, last: false }],
])('a member stays if it has no quorum, and %s', async (_, group) => {
  const { done, reasons } = await leaving([{ ...noView, ...group }], { notes: { voters: () => ['i-1', 'i-2'] } }, 0);
  // A failed read of the other instances would add its error to the reason.
  expect([done, reasons]).toEqual([[], ['leaving: no member answers']]);
});

test('a member that waits notes every 20 s that it is leaving, and renews the hook each minute', async () => {
  const { done, record } = await leaving([noView], {}, 120_000);
  expect(record.noteLeaving).toHaveBeenCalledTimes(7);
  expect(done).toEqual(Array(2).fill('renew etcd-test etcd-member-leaves i-1'));
});

const disk = (registration: object | null, claim: string | null, hasMember = false) => ({
  disk: { hasMember: () => hasMember, registration: () => registration, claim: () => claim },
});
const claimed = { record: { dormant: inOrder({ data: {}, claim: { instanceId: 'i-1' } }) } };
const unwanted = { regions: [{ region: 'r', wanted: 0 }] };
const renamed = viewOf([knownMember('i-1', { name: '' }), ...three.slice(1)], { leaderId: 'id-i-3' });
const foreign = viewOf([knownMember('i-1', { foreign: true }), ...three.slice(1)]);
const full = viewOf([knownMember('i-1'), knownMember('i-3')], { leaderId: 'id-i-3', group: { desiredCapacity: 2 } });

test.each<[string, object, Given, readonly string[]]>([
  ['that never was a member goes at once', follows, disk(null, null), []],
  ['with only a claim may have been added', renamed, disk(null, 'claim'), removal],
  ['with only a registration is removed', follows, disk({}, null), removal],
  ['with only data is removed', follows, disk(null, null, true), removal],
  ['that is not listed takes no turn', viewOf(three.slice(1)), {}, []],
  ['does not remove a foreign member at its address', foreign, {}, []],
  ['leaves first if its successor has no place', full, {}, removalFirst],
  ['that has claimed stored data, but has not loaded it, goes', noView, { ...claimed, ...disk(null, 'claim') }, []],
  ['that has started from stored data stores it again', viewOf(three.slice(0, 1), unwanted), claimed, ['store']],
  [
    'that is the last one of a deleted stack backs up, and stores the writes since',
    viewOf(three.slice(0, 1), unwanted),
    { isDeleted: inOrder(true) },
    ['back up', 'store'],
  ],
])('an instance %s', async (_, view, more, calls) => {
  expect((await leaving([view], more)).done).toEqual([...calls, ...end]);
});

test('the completion of the hook is retried with a back-off of at most 10 s', async () => {
  const times: number[] = [];
  const completeLifecycleAction = async () => {
    if (times.push(Date.now()) < 8) throw new Error('throttled');
  };
  await leaving([follows], { instances: { completeLifecycleAction } }, 59_000);
  const pauses = times.slice(1).map((ms, at) => ms - (times[at] ?? 0));
  expect(pauses).toHaveLength(7);
  expect(pauses[1]).toBeGreaterThan(pauses[0] ?? 0);
  expect(Math.max(...pauses)).toBe(10_000);
});

test('a member does not leave if only older answers of AWS allow it', async () => {
  const grown = viewOf(three, { regions: [{ region: 'r', wanted: 7 }], group: { desiredCapacity: 7 } });
  const readClusterView = async (need?: string) => (need === 'fresh' ? grown : follows);
  const { done } = await leaving([], { readClusterView }, 700);
  expect(done).toEqual(['turn: leave', 'unchanged']);
});
