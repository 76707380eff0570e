/** When a drain ends, by what the name servers answer. */
import { beforeEach, expect, jest, test } from '@jest/globals';
import { withWaitForAuth } from '../../../../agent/duties/dns/afterAuth.ts';
import { reconcileDns } from '../../../../agent/duties/dns/clusterDns.ts';
import { createDraining } from '../../../../agent/duties/dns/drain.ts';
import { resultAfter, useTimersWithSleep } from '../../../fakes/time.ts';
import { partly } from '../../../partly.ts';
import { nameOf, slowRoute53 } from './slowRoute53.ts';

beforeEach(useTimersWithSleep);

const drained = { event: 'member drained: clients use the other members' };

/** The first member drains, and the agent of the second one leads. */
async function cluster(prepare: (given: ReturnType<typeof slowRoute53>) => unknown = () => {}) {
  const given = slowRoute53();
  const { world, state, agent, servedNames } = given;
  prepare(given);
  const [own, leader] = [agent(1), agent(2)];
  const lead = (exceptions = {}) => reconcileDns(leader.dns, state(), { ...exceptions, urgent: true });
  await lead();
  await jest.advanceTimersByTimeAsync(30_000);

  /** @returns its duration, for how long the name servers have lacked the member at its end, and its last log line */
  async function drain(withinMs = Number.POSITIVE_INFINITY) {
    const beganAtMs = Date.now();
    let servedAtMs = beganAtMs;
    const watch = setInterval(() => {
      if (servedNames(1).length > 0) servedAtMs = Date.now();
    }, 500);
    const limits = { wait: own.clock.sleep, untilMs: performance.now() + withinMs };
    const draining = createDraining(own).drain(state(), limits);
    const ended = draining.finally(() => clearInterval(watch)).then(Date.now);
    const endedAtMs = await resultAfter(900_000, ended);
    const logged = world.logged.findLast(({ event }) => event.includes('drain'));
    return { ms: endedAtMs - beganAtMs, absentMs: endedAtMs - servedAtMs, logged };
  }
  return { ...given, own, lead, drain };
}

/** Lets calls fail for a time from now on. */
function failing(operations: RegExp, code: string, forMs = Number.POSITIVE_INFINITY) {
  const untilMs = Date.now() + forMs;
  return (operation: string) => (operations.test(operation) && Date.now() < untilMs ? code : null);
}

test('a drain ends a TTL after the name servers have the change', async () => {
  const { drain, servedNames } = await cluster();
  expect(servedNames(1)).toHaveLength(4);
  const { absentMs, logged } = await drain();
  expect(absentMs).toBeGreaterThan(10_000);
  expect(absentMs).toBeLessThan(16_000);
  expect(logged).toMatchObject(drained);
});

test('without a delay, it takes the TTL and a second', async () => {
  const { drain } = await cluster(({ route53 }) => Object.assign(route53.propagation, { delayMs: 0 }));
  expect(await drain()).toMatchObject({ ms: 11_000, logged: drained });
});

test.each(['Throttling', 'PriorRequestNotComplete', 'InternalError'])('it retries after %s', async (code) => {
  const { drain, world } = await cluster();
  world.failure = failing(/./, code, 20_000);
  const { absentMs, logged } = await drain();
  expect(absentMs).toBeGreaterThan(10_000);
  expect(logged).toMatchObject(drained);
});

test('a retry writes the health that the other members have by then', async () => {
  const { drain, world, servedNames } = await cluster();
  world.failure = failing(/Change/, 'Throttling', 20_000);
  setTimeout(() => world.down.push(3), 10_000);
  await drain();
  expect([servedNames(1), servedNames(3)]).toEqual([[], []]);
});

test("it also waits for a change that the leader's agent has just submitted", async () => {
  const { drain, lead } = await cluster();
  await lead({ drained: nameOf(1) });
  const { absentMs, logged } = await drain();
  expect(absentMs).toBeGreaterThan(10_000);
  expect(logged).toMatchObject(drained);
});

test.each([2_000, 9_000, 19_000])('it begins again if an older view undoes it after %i ms', async (ms) => {
  const { drain, lead } = await cluster();
  setTimeout(lead, ms);
  const { absentMs, logged } = await drain();
  expect(absentMs).toBeGreaterThan(10_000);
  expect(logged).toMatchObject({ ...drained, attempts: expect.any(Number) });
  expect((logged as { attempts?: number }).attempts).toBeGreaterThan(1);
});

test('it gives up against a writer that keeps undoing it', async () => {
  const { drain, lead } = await cluster();
  setInterval(lead, 5_000);
  const { ms, logged } = await drain();
  expect(ms).toBeLessThan(120_000);
  expect(logged).toMatchObject({ event: 'member not drained', reason: expect.stringContaining('another writer') });
});

test('it ends after a minute if Route 53 is down, and logs the error', async () => {
  const { drain, world } = await cluster();
  world.failure = failing(/./, 'ServiceUnavailable');
  const { ms, logged } = await drain();
  expect(ms).toBeLessThan(65_000);
  expect(logged).toMatchObject({ event: 'member not drained', reason: expect.stringContaining('ServiceUnavailable') });
});

test('without the permission for GetChange, it waits for the usual minute and the TTL', async () => {
  const { drain, world } = await cluster();
  world.failure = failing(/GetChange/, 'AccessDenied');
  const { ms, logged } = await drain();
  expect(ms).toBeGreaterThan(70_000);
  expect(ms).toBeLessThan(76_000);
  expect(logged).toMatchObject({ event: 'drain not confirmed', reason: expect.stringContaining('AccessDenied') });
});

test('it does not claim success if it cannot see whether another writer has undone it', async () => {
  const { drain, world } = await cluster();
  setTimeout(() => {
    world.failure = failing(/ListResourceRecordSets/, 'ServiceUnavailable');
  }, 5_000);
  const { logged } = await drain();
  expect(logged).toMatchObject({ event: 'drain not confirmed', reason: expect.stringContaining('ServiceUnavailable') });
});

test('it does not wait for a change that stays PENDING', async () => {
  const { drain, route53 } = await cluster();
  route53.propagation.delayMs = 3_600_000;
  const { ms, logged } = await drain();
  expect(ms).toBeLessThan(136_000);
  expect(logged).toMatchObject({ event: 'drain not confirmed', reason: expect.stringContaining('PENDING') });
});

test.each([
  ['within the lifecycle hook', undefined, 420_000],
  ["at its caller's deadline", 50_000, 50_000],
])('with a TTL of an hour, it ends %s', async (_, withinMs, ms) => {
  const { drain } = await cluster(({ world }) => Object.assign(world.settings, { recordTtlSeconds: 3_600 }));
  expect(await drain(withinMs)).toMatchObject({ ms, logged: { event: 'drain not confirmed' } });
});

test('it waits for the TTL that clients have got, also if the setting is lower by now', async () => {
  const { drain, world } = await cluster(({ world }) => Object.assign(world.settings, { recordTtlSeconds: 100 }));
  Object.assign(world.settings, { recordTtlSeconds: 1 });
  expect((await drain()).absentMs).toBeGreaterThan(100_000);
});

test('it does not claim that clients use other members if there are none', async () => {
  const { drain, world } = await cluster();
  world.down = [2, 3];
  const reason = expect.stringContaining('no other member can serve');
  expect((await drain()).logged).toMatchObject({ event: 'member not drained', reason });
});

test('it also waits for the names of an adopted cluster, in their own zone', async () => {
  const { drain, world, servedNames } = await cluster(({ world, legacyNames }) => {
    Object.assign(world.settings, { legacyNames });
    world.adoption = { phase: 'adopted', hasSwitched: true };
  });
  expect(servedNames(1)).toContain('etcd-server.v1.example.org.');
  let changes = 0;
  // The first change is that of the cluster's own zone.
  const isDown = failing(/ChangeResource/, 'Throttling', 40_000);
  world.failure = (operation) => (operation.startsWith('Change') && changes++ === 0 ? null : isDown(operation));
  const { absentMs, logged } = await drain();
  expect(absentMs).toBeGreaterThan(10_000);
  expect(logged).toMatchObject(drained);
});

test('it does not wait for names that wait for auth', async () => {
  const { drain, own } = await cluster();
  const record = {
    settings: async () => ({ auth: true }),
    bootstrap: async () => ({ withAuth: true as const }),
    readAuth: async () => null,
  };
  own.dns.reconcile = withWaitForAuth(partly({}), partly({ record })).reconcile;
  expect((await drain()).ms).toBe(0);
});

test("it writes nothing into another owner's records, and does not wait", async () => {
  const { drain, route53 } = await cluster();
  const [zone] = route53.zones.all().filter(({ name }) => name === 'etcd.internal.');
  if (zone) route53.zones.replace({ ...zone, recordSets: zone.recordSets.filter(({ Type }) => Type !== 'TXT') });
  const submit = jest.spyOn(route53.propagation, 'submit');
  expect(await drain()).toMatchObject({ ms: 0, logged: { event: 'member not drained' } });
  expect(submit).not.toHaveBeenCalled();
});

test.each([
  [1, true],
  [3, false],
])('an agent undrains only its own member while the turn names member %i, and retries', async (host, isThirdServed) => {
  const { drain, own, world, state, servedNames } = await cluster();
  await drain();
  world.failure = failing(/Change/, 'PriorRequestNotComplete', 1_000);
  await resultAfter(40_000, createDraining(own).undrain({ ...state(), drained: nameOf(host) }));
  expect(servedNames(1)).toContain('_etcd-client._tcp.etcd.etcd.internal.');
  expect(servedNames(3).length > 0).toBe(isThirdServed);
});

test('a member also waits until its target is unused', async () => {
  const loadBalancer = { targetGroupArn: 'arn' };
  const { drain, own } = await cluster(({ world }) => Object.assign(world.settings, { loadBalancer }));
  const unusedAtMs = Date.now() + 200_000;
  own.dns.drainTarget = async () => Date.now() >= unusedAtMs;
  expect((await drain()).ms).toBeGreaterThanOrEqual(200_000);
});
