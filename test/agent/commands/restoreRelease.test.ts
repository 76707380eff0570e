import { fail } from 'node:assert';
import { expect, jest, test } from '@jest/globals';
import { freeTurns } from '../duties/freeTurns.ts';
import { createTrace } from '../duties/trace.ts';
import { failing } from './fakeMember.ts';
import { fault, newer, older, running, type World } from './upgradeWorld.ts';

/** The member already runs the new release, and is only healthy with the old one. */
const broken = (world: Partial<World> = {}) => running(newer, { previous: older, healthyAs: [older], ...world });
const notUpgraded = (text: string | RegExp) => fault('MemberNotUpgraded', text);
const restored = notUpgraded('it runs 3.4.45 again and is healthy');
const startsIn = (events: readonly string[]) => events.filter((event) => /^\d/.test(event));

test('an unhealthy member is rolled back at the timeout, and the fault has the cause and the log', async () => {
  const { upgrade, events, audited, context } = broken();
  const cause = "it was not healthy in time: a read and write at i-1 failed: it hangs; the last lines of etcd's log";
  expect(await upgrade()).toEqual({ ...notUpgraded(`${cause}: panic: it is broken`), ms: 5_700 });
  expect(events).toEqual([older, 'undrain']);
  expect(context.disk.member()).toMatchObject({ version: older, clusterState: 'existing' });
  expect(audited).toMatchObject([{ what: 'etcd on i-1 rolled back from 3.5.36 to 3.4.45' }]);
});

test.each<[string, Partial<World>, RegExp]>([
  ['exits repeatedly', { exits: [newer] }, /3\.4\.45 again and is healthy\. Cause: it exits repeatedly/],
  ['was built without HTTP/2 over TLS', { lacksHttp2: newer }, /3\.4\.45 again and is healthy.*issue 6455/],
])('a release that %s is rolled back at once', async (_, world, text) => {
  const { upgrade, events } = running(older, world);
  expect(await upgrade()).toEqual({ ...notUpgraded(text), ms: world.exits ? 1_400 : 1_500 });
  expect(events).toEqual(['drain', newer, older, 'undrain']);
});

test.each<[string, Partial<World>]>([
  ['exits repeatedly', { exits: [newer], others: [true, false] }],
  ['does not run', { pid: null, others: [true, false] }],
  ['is the only member', { others: [] }],
])('a rollback needs no quorum of the others if etcd %s', async (_, world) => {
  expect(await broken(world).upgrade({ timeoutMs: 50 })).toMatchObject(restored);
});

test.each<[string, Partial<World>, string, number]>([
  ['the others are no quorum', { others: [true, false], reached: true }, '1 of 3 voters are healthy without', 300_100],
  ['the cluster is unknown', { viewFails: true }, 'not restored: no other member reports that it is healthy', 300_500],
  ['the operation has lost the lock', { token: 8 }, 'not restored: i-1 rejected the command', 100],
  ['no previous release is recorded', { previous: null }, 'no previous release is recorded', 100],
  [
    'any member has the new cluster version',
    { clusterVersions: ['3.4.0', '3.5.0'] },
    '3.4.45 can no longer start',
    100,
  ],
])('the member is not rolled back if %s', async (_, world, text, ms) => {
  const { upgrade, events, context } = broken(world);
  expect(await upgrade({ timeoutMs: 50 })).toEqual({ ...notUpgraded(text), ms });
  expect([startsIn(events), context.disk.member()?.version]).toEqual([[], newer]);
});

test('an unhealthy 3.0 is not rolled back, since 2.3 cannot read its log', async () => {
  const { upgrade, events } = running('3.0.17', { previous: '2.3.8', clusterVersions: ['2.3.0'], healthyAs: [] });
  const text = /not rolled back, since etcd 2\.3 panics/;
  expect(await upgrade({ version: '3.0.17' })).toMatchObject(notUpgraded(text));
  expect(startsIn(events)).toEqual([]);
});

test('the rollback retries while the record does not respond or another agent has the turn', async () => {
  const { upgrade, context } = broken();
  jest.spyOn(context.turns, 'take').mockResolvedValueOnce({ busy: 'i-2 has the turn' });
  jest.spyOn(context.record, 'read').mockRejectedValueOnce(new Error('throttled'));
  expect(await upgrade({ timeoutMs: 50 })).toEqual({ ...restored, ms: 2_800 });
});

test('neither a rollback nor the wait for it counts as a change of the membership', async () => {
  const { upgrade, context, world } = broken({ others: [true, false], reached: true });
  const { done, turns } = createTrace();
  const take: typeof turns.take = (...turn) => turns.take(...turn).finally(() => world.others.fill(true));
  Object.assign(context, { turns: { take } });
  expect(await upgrade({ timeoutMs: 50 })).toMatchObject(restored);
  expect(done).toEqual(['turn: rolled back', 'unchanged', 'turn: rolled back', 'check', 'unchanged']);
});

test('the rollback stops nothing and is not retried if its turn has expired', async () => {
  const { upgrade, context, events } = broken();
  Object.assign(context, { turns: freeTurns({ check: () => fail('the turn has expired') }) });
  expect(await upgrade({ timeoutMs: 50 })).toEqual({ ...notUpgraded('not restored: the turn has expired'), ms: 100 });
  expect(startsIn(events)).toEqual([]);
});

test('the rollback needs neither space on the disk nor the log of etcd', async () => {
  const { upgrade, context } = broken();
  context.disk.noteFailedSwap = () => fail('ENOSPC');
  context.supervisor.lastOutput = failing('no journal');
  expect(await upgrade()).toMatchObject(restored);
});

test.each<[string, Partial<World>, number]>([
  ['for a minute', {}, 60_800],
  ['until it exits repeatedly', { exits: [older] }, 800],
])('the agent waits for the old release %s, and reports 1,500 characters of the log', async (_, world, ms) => {
  const { upgrade } = broken({ healthyAs: [], words: `a${'b'.repeat(1_500)}\n`, ...world });
  const text = /i-1 was rolled back to 3\.4\.45 and is not healthy yet.*log: b{1500}$/;
  expect(await upgrade({ timeoutMs: 50 })).toEqual({ ...notUpgraded(text), ms });
});

test('the only member returns to the new release if it finds that the cluster version has changed', async () => {
  const words = 'invalid downgrade; server version is lower than determined cluster version';
  const { upgrade, events } = broken({ alone: true, viewFails: true, exits: [older, newer], healthyAs: [], words });
  expect(await upgrade()).toMatchObject(notUpgraded('3.4.45 can no longer start: the member runs 3.5.36'));
  expect(events).toEqual([older, newer]);
});

test('the operation does not repeat a release after its rollback, and reports the first cause', async () => {
  const { upgrade, events, world } = broken();
  await upgrade();
  Object.assign(world, { words: 'ready to serve', healthyAs: [older, newer] });
  expect(await upgrade()).toMatchObject(notUpgraded(/it runs 3\.4\.45 again.*panic: it is broken/));
  expect(startsIn(events)).toEqual([older]);
});

test.each([
  ['a new operation', 8, newer],
  ['another release', 7, '3.5.99'],
])('an earlier rollback does not prevent %s', async (_, token, version) => {
  const { upgrade, world, context } = broken();
  await upgrade();
  Object.assign(world, { token, healthyAs: [older, version] });
  Object.assign(context, { fencingToken: token });
  expect(await upgrade({ version })).toMatchObject({ version });
});

test('a new operation reports its own cause, not that of an earlier rollback', async () => {
  const { upgrade, world, context } = broken();
  await upgrade();
  Object.assign(world, { token: 8, words: 'panic: another cause' });
  Object.assign(context, { fencingToken: 8 });
  expect(await upgrade()).toMatchObject(notUpgraded('panic: another cause'));
});

test('a resumed step rolls back a release without HTTP/2 before it waits', async () => {
  expect(await broken({ lacksHttp2: newer }).upgrade()).toEqual({ ...notUpgraded('issue 6455'), ms: 700 });
});
