/** The steps of AdoptCluster that wait, and their limits. */
import { beforeEach, expect, test, vi } from 'vitest';
import {
  awaitNewVoter,
  removeAdoptionMember,
  switchOldNames,
  takeLeadership,
} from '../../../agent/commands/adoption.ts';
import type { AdoptionContext } from '../../../agent/commands/adoptionContext.ts';
import { knownMember } from '../etcd/members.ts';
import { resultAfter, useTimersWithSleep } from '../timersWithSleep.ts';

beforeEach(useTimersWithSleep);
const step = { round: 2, timeoutMs: 10_000 };

/** @param names `o1` is an old member, `n1` a new one. With `-` it is down. The first one leads */
function cluster(names: string, phase = 'joining', version = '3.3.27') {
  const members = names
    .split(' ')
    .map((one) => knownMember(one.slice(0, 2), { foreign: one[0] === 'o', healthy: one[2] !== '-' }));
  const adoption = { phase, hasSwitched: true, old: { records: [{ ttlSeconds: 30 }, { ttlSeconds: 60 }] } };
  const settings = { members: 3, hostedZone: {}, recordTtlSeconds: 5, legacyNames: {} };
  const seen = {
    ...{ members, leaderId: members[0]?.id, version, sinceChangeMs: 60_000, adoption, settings },
    ...{ peers: members.map(({ name }) => ({ address: name, healthy: true })), instances: [], regions: [] },
  };
  const lock = { holder: 'execution', token: 1 };
  const moveLeader = vi.fn(async (leaderId: string) => void Object.assign(seen, { leaderId }));
  const take = vi.fn(async (_, work) => ({ busy: null, ...(await work({ check() {} })) }));
  const context = {
    ...{ identity: { instanceId: 'n1' }, fencingToken: 1, isSuperseded: () => false, receivedAtMs: performance.now() },
    record: { readLock: async () => lock, readAdoption: async () => adoption, audit: vi.fn() },
    ...{ readClusterView: async () => ({ seen }), membership: () => ({ moveLeader }), turns: { take }, log() {} },
    dns: { reconcileOldNames: vi.fn() },
  } as unknown as AdoptionContext;
  return { context, seen, lock, moveLeader, take };
}

test.each([
  ['o1 n1 n2', { round: 3, isDone: false }],
  ['o1 n1 n2 n3', { round: 4, isDone: true }],
])('with %s, the second round of joins ends', async (names, result) =>
  expect(await awaitNewVoter(step, cluster(names).context)).toEqual(result),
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
  const { context, seen } = cluster('o1 n1- n2', 'joining', version);
  await resultAfter(1_000, takeLeadership(step, context));
  expect(seen.leaderId).toBe(leaderId);
});

test.each([
  ['serving', 62_000],
  ['leaving', 7_000],
])('in the phase %s, the previous answers of DNS expire after %i ms', async (phase, ms) => {
  const { context } = cluster('n1', phase);
  expect(await resultAfter(100_000, switchOldNames(step, context).then(Date.now))).toBe(ms);
  expect(context.dns.reconcileOldNames).toHaveBeenCalledOnce();
});

test('no member is removed before the confirmation', () =>
  expect(removeAdoptionMember(step, cluster('n1 n2 n3 o1', 'serving').context)).rejects.toThrow('phase serving'));

test.each([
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
