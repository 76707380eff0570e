/** What the local Route 53 and the resolver do later than the API. */
import { promises } from 'node:dns';
import { afterAll, afterEach, beforeAll, beforeEach, expect, jest, test } from '@jest/globals';
import { type LocalAws, openLocalAws } from '../../../../../infra/local/aws/localAws.ts';
import { fakeOnly } from '../../../../fakes/time.ts';
import { newFolder } from '../../../../folders.ts';

let localAws: LocalAws;
let zone: { id: string; name: string };
let zones = 0;
beforeAll(async () => {
  localAws = await openLocalAws({ folder: newFolder(), dnsDelayMs: 20_000 });
});
afterAll(() => localAws.close());
beforeEach(() => {
  fakeOnly(['Date']);
  zone = createZone();
});
afterEach(() => void jest.useRealTimers());

function createZone() {
  const name = `z${++zones}.internal`;
  return localAws.services.route53.zones.create({ name, callerReference: name, vpcs: [] });
}

const call = (operation: string, input: object) =>
  localAws.services.route53.operations[operation]?.(input, { arn: '', accessKeyId: '' }) as {
    ChangeInfo: { Id: string; Status: string };
  };

function upsert(label: string, Type: string, Value: string, TTL = 10, { id, name } = zone): string {
  const ResourceRecordSet = { Name: `${label}${name}`, Type, TTL, ResourceRecords: [{ Value }] };
  const ChangeBatch = { Changes: [{ Action: 'UPSERT', ResourceRecordSet }] };
  return call('ChangeResourceRecordSets', { HostedZoneId: id, ChangeBatch }).ChangeInfo.Id.replace('/change/', '');
}

const statusOf = (Id: string) => call('GetChange', { Id }).ChangeInfo.Status;

/** A new resolver each time, since Node's has a cache of its own. */
function resolve(label: string) {
  const resolver = new promises.Resolver();
  resolver.setServers([`${localAws.services.dns.address}:${localAws.services.dns.port}`]);
  return resolver.resolve4(`${label}${zone.name}`).catch((error: NodeJS.ErrnoException) => error.code);
}

test('the API lists a change at once, and the name servers answer with it once it is INSYNC', async () => {
  upsert('a.', 'A', '10.0.0.1');
  jest.advanceTimersByTime(30_000);
  const id = upsert('a.', 'A', '10.0.0.2');
  jest.advanceTimersByTime(9_999);
  expect(
    JSON.stringify(call('ListResourceRecordSets', { HostedZoneId: zone.id, StartRecordName: `a.${zone.name}` })),
  ).toContain('10.0.0.2');
  expect([statusOf(id), await resolve('a.')]).toEqual(['PENDING', ['10.0.0.1']]);
  jest.advanceTimersByTime(20_001);
  expect([statusOf(id), await resolve('a.')]).toEqual(['INSYNC', ['10.0.0.2']]);
});

test('a change is rejected while the previous one of the same zone is processed', () => {
  upsert('a.', 'A', '10.0.0.1');
  upsert('a.', 'A', '10.0.0.1', 10, createZone());
  expect(() => upsert('b.', 'A', '10.0.0.2')).toThrow(expect.objectContaining({ code: 'PriorRequestNotComplete' }));
  expect(JSON.stringify(localAws.services.route53.zones.get(zone.id))).not.toContain('10.0.0.2');
  jest.advanceTimersByTime(500);
  expect(statusOf(upsert('b.', 'A', '10.0.0.2'))).toBe('PENDING');
});

test('GetChange rejects an id that Route 53 has not given', () =>
  expect(() => statusOf('other')).toThrow(expect.objectContaining({ code: 'NoSuchChange' })));

test.each([
  [900, 86_400, 300],
  [60, 86_400, 60],
  [900, 45, 45],
])(
  'with an SOA record of TTL %i and minimum %i, an absent name stays absent for %i s',
  async (ttl, minimum, seconds) => {
    upsert('', 'SOA', `ns.example.org. host.example.org. 1 7200 900 1209600 ${minimum}`, ttl);
    jest.advanceTimersByTime(30_000);
    expect(await resolve('early.')).toBe('ENOTFOUND');
    upsert('early.', 'A', '10.0.0.1');
    jest.advanceTimersByTime(seconds * 1_000 - 1);
    expect(await resolve('early.')).toBe('ENOTFOUND');
    jest.advanceTimersByTime(1);
    expect(await resolve('early.')).toEqual(['10.0.0.1']);
  },
);
