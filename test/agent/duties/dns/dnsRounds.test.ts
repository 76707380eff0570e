/** When the DNS duty reads and changes the zone again. Route 53 is a stub. */

import { fail } from 'node:assert';
import { expect, jest, test } from '@jest/globals';
import type { RecordSet } from '#model/dns/dnsRecords.ts';
import { lastingNames } from '#model/dns/endpointNames.ts';
import { hasStrandedName } from '#model/dns/nameTargets.ts';
import type { ReconcileFacts } from '../../../../agent/duties/runtime/services/dns.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { mockFunctionsOf } from '../../../jest/mocks.ts';
import { listing } from '../../clients/aws/listings.ts';
import { awsAnswering, contextWith } from '../context.ts';

await mockFunctionsOf(import.meta.resolve('../../../../agent/clients/etcd/etcdHttp.ts'));
const { AwsCallError } = await import('../../../../agent/clients/aws/awsErrors.ts');
const { shakeHands } = await import('../../../../agent/clients/etcd/etcdHttp.ts');
const { createDns } = await import('../../../../agent/duties/dns/dns.ts');

/** A zone that has the desired records after each change. It rejects latency records. */
function zone() {
  const world = { nowMs: 0, sets: [] as readonly RecordSet[] };
  const route53 = jest.fn(async (_service: string, _operation: string, input: object) => {
    if (JSON.stringify(input).includes('"Region"')) throw new AwsCallError('InvalidChangeBatch', 'no');
    return listing(world.sets);
  });
  const writeNames = jest.fn(async (_names: object) => {});
  const readNames = jest.fn(async () => writeNames.mock.lastCall?.[0] ?? null);
  const dns = createDns(
    contextWith({
      identity: { cluster: 'etcd' },
      aws: awsAnswering(route53),
      record: { audit: async () => {}, names: readNames, writeNames },
      clock: { monotonicMs: () => world.nowMs },
    }),
  );
  /** Runs a round this time after the one before. @returns the state, and the methods of its requests */
  async function after(ms: number, more: Partial<ReconcileFacts> = {}) {
    world.nowMs += ms;
    route53.mockClear();
    const members = [1, 2].map((n) => ({ name: `i-0000000${n}`, address: `10.0.0.${n}`, healthy: true }));
    const facts = { zoneId: 'Z1', zoneName: 'etcd.internal', ttlSeconds: 10, transport: 'plain', securePort: 2379 };
    const state = await dns.reconcile({ ...facts, members, regions: ['eu-west-1'], ...more } as ReconcileFacts);
    if (state.verdict === 'changed') world.sets = state.desired;
    return {
      ...state,
      requests: route53.mock.calls.map(([, operation]) => (operation.startsWith('List') ? 'GET' : 'POST')).join(' '),
    };
  }
  /** Returns how many of 100 rounds read the zone. */
  async function countReads(more: Partial<ReconcileFacts> = {}): Promise<number> {
    let reads = 0;
    for (let round = 0; round < 100; round++) if ((await after(5_000, more)).requests !== '') reads++;
    return reads;
  }
  return { world, route53, readNames, writeNames, after, countReads };
}

/** Returns the records after an operator has taken the name `endpoint-1`. */
const withReservedEndpoint = (sets: readonly RecordSet[]) =>
  sets.map((set) => (set.name.startsWith('_owner.endpoint-1.') ? { ...set, values: ['"mine"'] } : set));

test('a change is undone at once if the facts return to those that were in sync before it', async () => {
  const { after } = zone();
  const verdicts = [];
  for (const ttlSeconds of [10, 10, 20, 10]) verdicts.push((await after(1, { ttlSeconds })).verdict);
  expect(verdicts).toEqual(['changed', 'inSync', 'changed', 'changed']);
});

test('an agent that stands still after its view changes nothing until it has read the next one', async () => {
  const { after, world, route53 } = zone();
  route53.mockImplementationOnce(async () => {
    world.nowMs += 120_000;
    return listing(world.sets);
  });
  expect(await after(0, { ageMs: () => world.nowMs })).toMatchObject({ verdict: 'unknown', requests: 'GET' });
  expect(await after(5_000, { ageMs: () => 5_000 })).toMatchObject({ verdict: 'changed', requests: 'GET POST' });
});

test('a CNAME at one name is reported, and the other names are still corrected', async () => {
  const { after, world, route53 } = zone();
  await after(0);
  const name = 'i-00000001.etcd.etcd.internal.';
  world.sets = world.sets.map((set) => (set.name === name ? { ...set, type: 'CNAME' } : set));
  const reason = expect.stringContaining('is a CNAME');
  expect(await after(0)).toMatchObject({ verdict: 'notOurs', reason, requests: 'GET' });
  world.sets = world.sets.filter(({ name, type }) => type !== 'A' || !name.startsWith('i-'));
  const created = 'CREATE i-00000002.etcd.etcd.internal. A';
  expect(await after(10_000)).toMatchObject({ verdict: 'changed', reason: created, requests: 'GET POST' });
  expect(route53.mock.lastCall?.[2]).toMatchObject({ HostedZoneId: 'Z1' });
});

test('a name that the agents may not change is reported once its member has left, and is unknown without the record', async () => {
  const { after, world, readNames } = zone();
  await after(0);
  world.sets = withReservedEndpoint(world.sets);
  expect(hasStrandedName((await after(0)).targets)).toBe(false);
  const members = [{ name: 'i-00000003', address: '10.0.0.3', healthy: true, learner: false, region: 'eu-west-1' }];
  const { sets } = world;
  expect((await after(0, { members })).targets).toContainEqual(
    expect.objectContaining({ name: expect.stringContaining('endpoint-1'), isStranded: true }),
  );
  world.sets = sets;
  readNames.mockRejectedValue(new Error('no answer'));
  expect(await after(0, { members })).toMatchObject({ verdict: 'changed', targets: null });
});

test.each(['Throttling', 'ThrottlingException', 'PriorRequestNotComplete', 'ServiceUnavailable'])(
  'after %s, the back-off is longer by a random share',
  async (code) => {
    const random = jest.spyOn(Math, 'random').mockReturnValue(0.5);
    onTestFinished(() => random.mockRestore());
    const { after, route53 } = zone();
    route53.mockRejectedValue(new AwsCallError(code, 'slow down'));
    expect((await after(0)).reason).toBe(`Route 53 throttles the requests (${code}: slow down); next retry in 3 s`);
    expect([(await after(2_999)).requests, (await after(1)).reason]).toEqual(['', expect.stringMatching(/ in 6 s$/)]);
  },
);

test.each([
  [599_999, 'GET'],
  [600_000, 'GET POST GET'],
])('rejected latency records are tried again after 10 minutes: %i ms', async (ms, requests) => {
  const { after } = zone();
  const regions = ['eu-west-1', 'eu-central-1'];
  await after(0, { regions });
  expect(await after(ms, { regions })).toMatchObject({ verdict: 'inSync', requests });
});

test('rounds every 5 s read the zone every 10 s, also if a read takes a moment', async () => {
  const { after, world, route53 } = zone();
  await after(0);
  const answer = route53.getMockImplementation() ?? fail();
  route53.mockImplementation(async (...call) => {
    world.nowMs += 50;
    return answer(...call);
  });
  const reads = [];
  for (let round = 1; round <= 5; round++) reads.push((await after(round * 5_000 - world.nowMs)).requests);
  expect(reads).toEqual(['GET', '', 'GET', '', 'GET']);
});

test('a change of the members does not wait for the end of a back-off', async () => {
  const { after, route53 } = zone();
  route53.mockRejectedValueOnce(new AwsCallError('Throttling', 'slow down'));
  expect([(await after(0)).verdict, (await after(1, { ttlSeconds: 20 })).verdict]).toEqual(['unknown', 'changed']);
});

test('after all changes were denied for a moment, the domain follows the members again', async () => {
  const { after, world, route53 } = zone();
  const allowed = route53.getMockImplementation() ?? fail();
  route53.mockImplementation(async (_service, operation) => {
    if (operation.startsWith('Change')) throw new AwsCallError('AccessDenied', 'no');
    return listing(world.sets);
  });
  await after(0);
  route53.mockImplementation(allowed);
  expect((await after(5_000)).desired.map(({ name }) => name)).toContain('etcd.etcd.internal.');
});

test('an urgent round does not wait for the end of a back-off', async () => {
  const { after, route53 } = zone();
  route53.mockRejectedValueOnce(new AwsCallError('Throttling', 'slow down'));
  expect([(await after(0)).verdict, (await after(1, { urgent: true })).verdict]).toEqual(['unknown', 'changed']);
});

test("the cluster's own names need no record, and an operator's name is noted once", async () => {
  const { after, world, readNames, writeNames } = zone();
  for (const ms of [0, 60_000]) await after(ms);
  expect(readNames).not.toHaveBeenCalled();
  world.sets = withReservedEndpoint(world.sets);
  for (const ms of [60_000, 60_000]) await after(ms);
  expect(writeNames).toHaveBeenCalledTimes(1);
});

test('the zone is read more often while an operation may wait for the repair of a name', async () => {
  const { after, countReads, world, readNames } = zone();
  await after(0);
  const name = 'endpoint-1.etcd.etcd.internal.';
  world.sets = withReservedEndpoint(world.sets).map((set) =>
    set.name === name ? { ...set, values: ['10.0.0.9'] } : set,
  );
  const usualReads = await countReads();
  readNames.mockResolvedValue({ instances: { [`${name} 10.0.0.9`]: 'i-00000009' } });
  expect(await countReads()).toBeGreaterThan(1.5 * usualReads);
  readNames.mockRejectedValue(new Error('no answer'));
  expect(await countReads()).toBeGreaterThan(1.5 * usualReads);
});

test("the zone is read more often while one member's certificate lacks the names", async () => {
  function countReadsWithout(lacking: string): Promise<number> {
    jest.mocked(shakeHands).mockImplementation(async (address) => ({
      names: address === lacking ? [] : lastingNames('etcd.etcd.internal'),
      serial: null,
      offersHttp2: true,
    }));
    return zone().countReads({ transport: 'tls' });
  }
  expect(await countReadsWithout('10.0.0.2')).toBeGreaterThan(1.5 * (await countReadsWithout('none')));
});

test('a connection that breaks during a change causes a back-off, and is reported', async () => {
  const { after, route53 } = zone();
  route53.mockResolvedValueOnce(listing([])).mockRejectedValueOnce(new Error('socket hang up'));
  expect(await after(0)).toMatchObject({ verdict: 'unknown', reason: expect.stringContaining('socket hang up') });
  expect(await after(1)).toMatchObject({ requests: '' });
});
