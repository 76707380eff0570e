import { fail } from 'node:assert';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { drainAllowanceMs } from '#model/dns/propagation.ts';
import type { DrainLimits } from '../../../agent/duties/dns/drain.ts';
import { elapsedMs, startMs } from '../../fakes/time.ts';
import { freeTurns } from '../duties/freeTurns.ts';
import { failing, put } from './fakeMember.ts';
import { fault, newer, older, running, type World } from './upgradeWorld.ts';

test('a step drains the member, swaps the release, undrains it, and records the change', async () => {
  const { upgrade, events, audited, context } = running(older);
  const result = { member: 'i-1', version: newer, handedOver: false, downMs: 800, waitedMs: 800 };
  expect(await upgrade()).toMatchObject(result);
  expect(events).toEqual(['drain', newer, 'undrain']);
  expect(context.disk.member()).toMatchObject({ version: newer, clusterState: 'existing' });
  expect(context.disk.previousMember()).toMatchObject({ version: older });
  const what = 'etcd on i-1 changed from 3.4.45 to 3.5.36';
  expect(audited).toMatchObject([{ what, why: 'a step of an upgrade', before: { version: older } }]);
});

test.each([
  ['writes a key with 3.4 before it starts 3.5', older, {}, [older]],
  ['writes no key for a patch release', '3.5.31', { healthyAs: ['3.5.31', newer] }, []],
  ['that is not healthy is repaired without a write', older, { healthyAs: [newer] }, []],
])('a member %s', async (_, version, world, expected) => {
  const { upgrade, writtenAs } = running(version, world);
  expect(await upgrade()).toMatchObject({ version: newer });
  expect(writtenAs).toEqual(expected);
});

test('a leader hands over once before it stops', async () => {
  const { upgrade, events } = running(older, { leaderId: '1' });
  expect(await upgrade()).toMatchObject({ handedOver: true });
  expect(events).toEqual(['drain', 'handOver', newer, 'undrain']);
});

test('a member that already runs as requested is only undrained', async () => {
  const { upgrade, events } = running(newer);
  expect(await upgrade()).toMatchObject({ version: newer, downMs: 0 });
  expect(events).toEqual(['undrain']);
});

test('the downtime ends when this member is healthy, although the step waits for the others', async () => {
  const { upgrade, context, world } = running(older, {}, { [newer]: { others: [true, false] } });
  const { readClusterView } = context;
  jest.spyOn(context, 'readClusterView').mockImplementation(() => {
    if (elapsedMs() > 3_000) world.others = [true, true];
    return readClusterView();
  });
  expect(await upgrade()).toMatchObject({ downMs: 800, waitedMs: 3_300 });
});

const unsafe = (why: string) => fault('UnsafeToStop', `i-1 was not stopped: ${why}`);
const stale = fault('StaleToken', 'current token 8');
const tooFar = fault('UpgradeNotPossible', 'the cluster version is 3.');

test.each<[string, Partial<World>, object, number, string[]]>([
  ['another member is unhealthy', { others: [true, false] }, unsafe('not healthy: i-3'), 5_500, ['undrain']],
  ['the cluster is unknown', { viewFails: true }, unsafe('no member answers'), 5_500, []],
  ['it is down, and others may exist', { viewFails: true, exits: [older], pid: null }, unsafe('no member'), 5_500, []],
  ['it is alone and runs, but does not answer', { viewFails: true, alone: true }, unsafe('no member'), 5_500, []],
  ['the others report an old cluster version', { clusterVersions: ['3.3.0'] }, tooFar, 0, ['undrain']],
  ['it reports a newer cluster version itself', { ownClusterVersion: '3.6.0' }, tooFar, 0, ['undrain']],
  ['the operation has lost the lock', { token: 8 }, stale, 0, ['undrain']],
  ['a newer operation has sent a command', { token: 8, newestToken: 8, others: [true, false] }, stale, 0, []],
])('the member is not stopped if %s', async (_, world, outcome, ms, expected) => {
  const { upgrade, events } = running(older, world);
  expect(await upgrade({ timeoutMs: 5_000 })).toEqual({ ...outcome, ms });
  expect(events).toEqual(expected);
});

test.each<[string, Partial<World>, object, string[]]>([
  ['another member fails', { others: [true, false] }, unsafe('not healthy: i-3'), ['drain', 'undrain']],
  ['the cluster becomes unknown', { viewFails: true }, unsafe('no member answers'), ['drain']],
  ['the cluster version changes', { clusterVersions: ['3.6.0'] }, tooFar, ['drain', 'undrain']],
  ['the operation loses the lock', { token: 8 }, stale, ['drain', 'undrain']],
])('the member is not stopped if %s while it is drained', async (_, drain, outcome, expected) => {
  const { upgrade, events } = running(older, {}, { drain });
  expect(await upgrade()).toMatchObject(outcome);
  expect(events).toEqual(expected);
});

test.each<[string, object, object]>([
  ['the lock cannot be read', { record: { read: failing('throttled') } }, unsafe('')],
  ['its turn has expired', { turns: freeTurns({ check: () => fail() }) }, unsafe('')],
  [
    'the others do not list it',
    { identity: { instanceId: 'i-9' } },
    fault('UnsafeToStop', 'no healthy member lists i-9'),
  ],
])('the step retries until its timeout while %s', async (_, parts, outcome) => {
  const { upgrade, events, context } = running(older);
  Object.assign(context, parts);
  expect(await upgrade()).toEqual({ ...outcome, ms: 5_000 });
  expect(events).not.toContain(newer);
});

test('the step also waits for the drain of another member that has the turn', async () => {
  const { upgrade, events, context } = running(older);
  Object.assign(context, { turns: { take: async () => ({ busy: 'i-2 has the turn' }) } });
  expect(await upgrade()).toEqual({ ...unsafe('i-2 has the turn'), ms: 5_000 + drainAllowanceMs });
  expect(events).not.toContain(newer);
});

test('an instance without a member is not upgraded', async () => {
  const { upgrade, context } = running(older);
  context.disk.member = () => null;
  expect(await upgrade()).toMatchObject(fault('CommandFailed', 'i-1 is not a member'));
});

test('the timeout is a second longer for each 5 MB of data, and a reason for waiting is logged once', async () => {
  const { upgrade, context } = running(newer, { others: [true, false] });
  const log = jest.spyOn(context, 'log');
  put(join(context.layout.dataDir, 'member/snap/db'), Buffer.alloc(2_500_000));
  expect(await upgrade()).toMatchObject({ ms: 5_500 });
  expect(log.mock.calls).toEqual([['restart waits', { reason: 'not healthy: i-3' }]]);
});

test('a member that does not become healthy after its restart logs why', async () => {
  const { upgrade, context } = running(older, { healthyAs: [older] });
  const log = jest.spyOn(context, 'log');
  await upgrade({ timeoutMs: 20_000 });
  expect(log).toHaveBeenCalledWith(expect.stringContaining('waits'), { reason: expect.stringContaining('i-1') });
});

test('the agent reports what its step waits for, until the step ends', async () => {
  const { upgrade, context } = running(older, { others: [true, false] });
  const { readClusterView } = context;
  let during: unknown;
  const readAndWatch = () => {
    during = context.reports.longWaits();
    return readClusterView();
  };
  Object.assign(context, { readClusterView: readAndWatch });
  await upgrade();
  expect(during).toMatchObject([{ reason: expect.stringContaining('i-3') }]);
  expect(context.reports.longWaits()).toEqual([]);
});

test('a drain that is longer than the timeout does not fail a step that then waits for another member', async () => {
  const { upgrade, context, world } = running(older);
  const drain = jest.fn(async (_: unknown, { wait }: DrainLimits) => {
    if (drain.mock.calls.length > 1) return;
    for (let step = 0; step < 10; step++) await wait(3_000);
    world.others = [true, false];
  });
  const log = (event: string) => event === 'restart waits' && Object.assign(world, { others: [true, true] });
  Object.assign(context, { drain, log });
  expect(await upgrade()).toMatchObject({ version: newer });
  expect(drain.mock.calls[0]?.[1].untilMs).toBeLessThanOrEqual(startMs + 125_000);
});

test('the timeout begins again when the member stops', async () => {
  const { upgrade, context } = running(older, {}, { [newer]: { others: [true, false] } });
  Object.assign(context, { drain: (_: unknown, { wait }: DrainLimits) => wait(4_000) });
  expect(await upgrade()).toMatchObject({ fault: 'MemberNotHealthy', ms: 9_300 });
});

test.each<[string, Partial<World>, string]>([
  ['another one is unhealthy', { others: [true, false] }, 'not healthy: i-3'],
  ['the others do not reach it', { reached: false }, 'the timeout was reached first'],
  ['the cluster is unknown', { viewFails: true }, 'no member answers'],
])('a healthy member keeps the new release, but the step fails if %s', async (_, world, why) => {
  const { upgrade, events } = running(newer, { previous: older, ...world });
  const message = `i-1 runs etcd 3.5.36 and is healthy, but the operation cannot continue: ${why}`;
  expect(await upgrade()).toMatchObject({ fault: 'MemberNotHealthy', message });
  expect(events).not.toContain(older);
});

test.each<[string, Partial<World>]>([
  ['exits repeatedly', { exits: [older] }],
  ['does not run', { pid: null }],
])('the only member is swapped while its etcd %s, since no other member can report on it', async (_, down) => {
  const world = { alone: true, viewFails: true, ...down };
  const { upgrade, events } = running(older, world, { [newer]: { viewFails: false } });
  expect(await upgrade()).toMatchObject({ version: newer });
  expect(events).toEqual([newer, 'undrain']);
});

test('the only member is not restarted again while its new release is down', async () => {
  const { upgrade, events } = running(newer, { alone: true, viewFails: true, pid: null, healthyAs: [] });
  expect([await upgrade(), events]).toMatchObject([{ fault: 'MemberNotUpgraded' }, []]);
});

test('the step gives up after three failed swaps, with the old release running', async () => {
  const { upgrade, context } = running(older);
  let tries = 0;
  context.supervisor.swap = () => Promise.reject(new Error(`try ${++tries}`));
  expect(await upgrade()).toMatchObject(
    fault('CommandFailed', 'not restarted as requested, and runs as before: try 3'),
  );
});

test('the step succeeds although DNS and the audit trail cannot be written', async () => {
  const { upgrade, context } = running(older);
  Object.assign(context, { undrain: failing('throttled'), record: { ...context.record, audit: failing('throttled') } });
  expect(await upgrade()).toMatchObject({ version: newer, waitedMs: 800 });
});

test.each<[string, Partial<World>]>([
  ['another member is unhealthy', { others: [true, false] }],
  ['the cluster is unknown', { viewFails: true }],
])('the step takes no turn while %s', async (_, world) => {
  const { upgrade, context } = running(older, world);
  const take = jest.spyOn(context.turns, 'take');
  await upgrade();
  expect(take).not.toHaveBeenCalled();
});

test('the reason that prevents the stop of a drained member is logged once', async () => {
  const { upgrade, context } = running(older, {}, { drain: { others: [true, false] } });
  const log = jest.spyOn(context, 'log');
  await upgrade();
  const waits = log.mock.calls.filter(([what]) => what === 'restart waits');
  expect(waits).toEqual([['restart waits', { reason: 'not healthy: i-3' }]]);
});

test('the downtime lasts until the member is healthy, not until its first answer', async () => {
  const { upgrade, context, world } = running(older, { healthyAs: [older] });
  const { observe } = context;
  jest.spyOn(context, 'observe').mockImplementation(() => {
    if (elapsedMs() >= 2_000) world.healthyAs = [newer];
    return observe();
  });
  expect(await upgrade()).toMatchObject({ downMs: 2_000, waitedMs: 2_000 });
});
