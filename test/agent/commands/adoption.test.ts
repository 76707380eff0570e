/** The steps of AdoptCluster that wait, and their limits. */

import { beforeEach, expect, jest, test } from '@jest/globals';
import type { AdoptionRecord } from '#model/record/adoption.ts';
import { toRoute53Set } from '../../../agent/clients/aws/hostedZone.ts';
import {
  awaitNewVoter,
  removeAdoptionMember,
  switchOldNames,
  takeLeadership,
} from '../../../agent/commands/adoption.ts';
import { type AdoptionContext, requireAdoption } from '../../../agent/commands/adoptionContext.ts';
import { inOrder } from '../../../infra/local/aws/route53/zones.ts';
import { resultAfter, useTimersWithSleep } from '../../fakes/time.ts';
import { partly } from '../../partly.ts';
import { slowRoute53 } from '../duties/dns/slowRoute53.ts';
import { interventionsWith } from '../duties/interventionsWith.ts';
import { noView } from '../duties/trace.ts';
import { knownMember } from '../model/members.ts';
import { failing } from './fakeMember.ts';

beforeEach(useTimersWithSleep);
const step = { round: 2, timeoutMs: 10_000 };

/** @param names `o1` is an old member, `n1` a new one. With `-` it is down. The first one leads */
function cluster(names: string, phase: AdoptionRecord['phase'] = 'joining', version = '3.3.27') {
  const members = names
    .split(' ')
    .map((one) => knownMember(one.slice(0, 2), { foreign: one[0] === 'o', healthy: one[2] !== '-' }));
  const adoption = { phase, hasSwitched: true as const, old: { records: [{ ttlSeconds: 30 }, { ttlSeconds: 60 }] } };
  const settings = { members: 3, hostedZone: {}, recordTtlSeconds: 5, legacyNames: {} };
  const state = {
    members,
    leaderId: members[0]?.id ?? null,
    version,
    sinceChangeMs: 60_000,
    adoption,
    settings,
    peers: members.map(({ name }) => ({ address: name, healthy: true })),
    instances: [],
    regions: [],
  };
  const lock = { holder: 'execution', token: 1 };
  const moveLeader = jest.fn(async (leaderId: string) => void Object.assign(state, { leaderId }));
  const take = jest.fn(async (_, work) => ({ busy: null, ...(await work({ check() {} })) }));
  const context = partly<AdoptionContext>({
    identity: { instanceId: 'n1' },
    fencingToken: 1,
    isSuperseded: () => false,
    isAbandoned: () => false,
    receivedAtMs: performance.now(),
    record: { lock: async () => lock, adoption: async () => adoption, audit: jest.fn() },
    readClusterView: async () => ({ state }),
    membership: () => ({ moveLeader }),
    turns: { take },
    log() {},
    ...interventionsWith({}),
    dns: { reconcileOldNames: jest.fn() },
  });
  return { context, state, lock, moveLeader, take };
}

test.each([
  ['o1 n1 n2', 2, { round: 3, isDone: false }],
  ['o1 n1 n2 n3', 2, { round: 4, isDone: true }],
  ['o1 n1 n2 n3', 5, { round: 4, isDone: true }],
])('with %s, round %i of the joins ends', async (names, round, result) =>
  expect(await awaitNewVoter({ ...step, round }, cluster(names).context)).toEqual(result),
);

test('a join that stalls names the members that are down', () =>
  expect(resultAfter(10_000, awaitNewVoter(step, cluster('o1 o2- n1').context))).rejects.toMatchObject({
    name: 'AdoptionStalled',
    message: expect.stringContaining('within 10 s: 1 of 3 are healthy voters; o2 is not healthy (member ID id-o2)'),
  }));

test('a step ends when another execution takes the lock', async () => {
  const { context, lock } = cluster('o1 n1');
  setTimeout(() => lock.token++, 1_500);
  await expect(resultAfter(2_000, awaitNewVoter(step, context))).rejects.toMatchObject({ name: 'StaleToken' });
});

test.each([
  ['3.3.0', 'id-n2'],
  ['3.2.32', 'id-o1'],
])('with etcd %s, %s leads afterwards', async (version, leaderId) => {
  const { context, state } = cluster('o1 n1- n2', 'joining', version);
  await resultAfter(1_000, takeLeadership(step, context));
  expect(state.leaderId).toBe(leaderId);
});

/** The first new member's agent, with the local Route 53. The old names lead to an old member. */
function withSlowRoute53(phase: AdoptionRecord['phase']) {
  const { route53, world, legacyNames, agent } = slowRoute53();
  const old = {
    name: 'etcd-server.v1.example.org.',
    type: 'A',
    ttlSeconds: 60,
    values: ['10.9.0.1'],
    routing: 'simple',
  } as const;
  const zone = route53.zones.get(legacyNames.hostedZoneId);
  const now = phase === 'leaving' ? { ...old, ttlSeconds: 10, values: ['10.0.0.1'] } : old;
  route53.zones.replace({ ...zone, recordSets: [...zone.recordSets, toRoute53Set(now)].sort(inOrder) });
  Object.assign(world.settings, { legacyNames });
  world.adoption = { phase, hasSwitched: true, old: { records: [old], members: [] } };
  const { context } = cluster('n1');
  const { record: _, ...parts } = agent(1);
  const isServed = () =>
    JSON.stringify(route53.propagation.served(route53.zones.get(zone.id))).includes(`"${now.values[0]}"`);
  return { world, isServed, context: { ...context, ...parts } };
}

test.each<[AdoptionRecord['phase'], number]>([
  ['serving', 60_000],
  ['leaving', 10_000],
])('in the phase %s, the switch ends %i ms after the name servers have it', async (phase, ttlMs) => {
  const { context, isServed } = withSlowRoute53(phase);
  let servedAtMs = 0;
  setInterval(() => {
    if (isServed()) servedAtMs = Date.now();
  }, 500);
  const endedAtMs = await resultAfter(200_000, switchOldNames(step, context).then(Date.now));
  expect(servedAtMs).toBeGreaterThan(9_000);
  expect(endedAtMs - servedAtMs).toBeGreaterThan(ttlMs);
  expect(endedAtMs - servedAtMs).toBeLessThan(ttlMs + 6_000);
});

test('the switch fails while Route 53 is down, since the old members would be removed next', async () => {
  const { context, world } = withSlowRoute53('serving');
  world.failure = () => 'ServiceUnavailable';
  await expect(resultAfter(200_000, switchOldNames(step, context))).rejects.toMatchObject({
    name: 'AdoptionStalled',
    message: expect.stringContaining('ServiceUnavailable'),
  });
});

test('without old names, the step neither writes nor waits', async () => {
  const { context, state } = cluster('n1', 'serving');
  Object.assign(state.settings, { legacyNames: undefined });
  expect(await resultAfter(0, switchOldNames(step, context))).toEqual({});
  expect(context.dns.reconcileOldNames).not.toHaveBeenCalled();
});

test('a refused move of the leadership is repeated, and only the successful one is audited', async () => {
  const { context, moveLeader } = cluster('o1 n1');
  moveLeader.mockRejectedValueOnce(new Error('timed out'));
  expect(await resultAfter(5_000, takeLeadership(step, context).then(Date.now))).toBe(2_000);
  expect(jest.mocked(context.record.audit).mock.calls).toEqual([
    [{ what: 'leadership moved to n1', why: 'AdoptCluster' }],
  ]);
});

test('a new member that leads keeps the leadership', async () => {
  const { context, moveLeader } = cluster('n1 n2 o1');
  expect([await resultAfter(0, takeLeadership(step, context)), moveLeader.mock.calls]).toEqual([{}, []]);
});

test.each([
  ['no new member is healthy', 'o1 n1-', {}],
  ['there is no leader', 'o1 n1', { leaderId: null }],
  ['the leader does not answer', 'o1 n1', { peers: [] }],
])('the leadership stays if %s', async (_, names, more) => {
  const { context, state } = cluster(names);
  Object.assign(state, more);
  const stalled = resultAfter(10_000, takeLeadership(step, context));
  await expect(stalled).rejects.toThrow('within 10 s: no other member can become the leader');
});

test.each<[string, AdoptionContext['readClusterView']]>([
  ['throttled', failing('throttled')],
  ['no member answers', async () => noView],
])('a step retries each second, until its timeout after the receipt of the command: %s', async (reason, read) => {
  const readClusterView = jest.fn(read);
  const context = { ...cluster('o1').context, readClusterView, receivedAtMs: performance.now() - 7_000 };
  await expect(resultAfter(3_000, awaitNewVoter(step, context))).rejects.toThrow(`joined within 10 s: ${reason}`);
  expect(readClusterView).toHaveBeenCalledTimes(4);
});

test('a step waits a minute for the record of the adoption', async () => {
  const { context } = cluster('o1');
  Object.assign(context.record, { adoption: async () => null });
  await expect(resultAfter(60_000, requireAdoption(context))).rejects.toThrow('within 60 s: it contains no adoption');
});

test('no member is removed before the confirmation', () =>
  expect(removeAdoptionMember(step, cluster('n1 n2 n3 o1', 'serving').context)).rejects.toThrow('phase serving'));

test.each<[AdoptionRecord['phase'], string, string]>([
  ['removing', 'n1 n2 n3- o1 o2', '2 of 3 new members are healthy voters'],
  ['leaving', 'n1 n2 n3 o1-', '0 of 1 old members are healthy voters'],
])('in the phase %s, %s keep their members', (phase, names, reason) =>
  expect(resultAfter(10_000, removeAdoptionMember(step, cluster(names, phase).context))).rejects.toThrow(reason),
);

test('a rollback does not end while an instance has the turn to join', async () => {
  const { context, take } = cluster('o1 o2 o3', 'leaving');
  take.mockResolvedValueOnce({ busy: 'n1 joins' });
  expect(await resultAfter(1_000, removeAdoptionMember(step, context))).toEqual({ round: 3, isDone: true });
  expect(take).toHaveBeenCalledTimes(2);
});

test('a stopped execution takes no turn to remove an old member, until a task sends the step again', async () => {
  const { context, take } = cluster('n1 n2 n3 o1', 'removing');
  let isStopped = true;
  take.mockResolvedValue({ busy: 'n2 has the turn' });
  const ended = removeAdoptionMember(step, { ...context, isAbandoned: () => isStopped }).catch((error) => error);
  await jest.advanceTimersByTimeAsync(5_000);
  expect(take).not.toHaveBeenCalled();
  isStopped = false;
  await resultAfter(5_000, ended);
  expect(take).toHaveBeenCalled();
});
