/** The DNS duty against the local Route 53, behind a proxy that can break responses. */

import { createServer, request as httpRequest, type Server } from 'node:http';
import { afterAll, beforeAll, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { createAws } from '../../../../agent/clients/aws/aws.ts';
import { createHostedZone } from '../../../../agent/clients/aws/hostedZone.ts';
import type { Metadata } from '../../../../agent/clients/aws/metadata.ts';
import type { ClusterRecord } from '../../../../agent/clients/aws/record.ts';
import { createDns } from '../../../../agent/duties/dns/dns.ts';
import { lookAgainMs } from '../../../../agent/duties/dns/readPace.ts';
import type { Dns, ReconcileFacts } from '../../../../agent/duties/runtime/services/dns.ts';
import { type LocalAws, openLocalAws } from '../../../../infra/local/aws/localAws.ts';
import { changedRecordSets } from '../../../../infra/local/aws/route53/changes.ts';
import { newFolder } from '../../../folders.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { ownAddress } from '../../../loopback.ts';
import { partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';

const endpoint = `http://${ownAddress(1)}:4577`;
let localAws: LocalAws;
let proxy: Server;
/** What the proxy returns instead of the local AWS; null: the response of the local AWS. */
let broken: (method: string, body: string) => { status: number; body: string } | null = () => null;
/** Whether the proxy rejects a batch before it reaches the local AWS. */
let rejects: (batch: string) => boolean = () => false;
let calls: string[] = [];

beforeAll(async () => {
  localAws = await openLocalAws({ folder: newFolder() });
  // Creating hundreds of records takes longer than an idle connection lasts by default.
  proxy = createServer({ keepAliveTimeout: 60_000 }, async (incoming, outgoing) => {
    const sent = (await incoming.setEncoding('utf8').toArray()).join('');
    if (rejects(sent)) {
      calls.push(`${incoming.method} ${incoming.url}`);
      outgoing.writeHead(400).end(refusal);
      return;
    }
    const headers = { ...incoming.headers, host: new URL(localAws.endpoint).host };
    const send = httpRequest(`${localAws.endpoint}${incoming.url}`, { method: incoming.method, headers });
    send.end(sent);
    send.once('response', async (response) => {
      const body = (await response.setEncoding('utf8').toArray()).join('');
      calls.push(`${incoming.method} ${incoming.url}`);
      const other = broken(incoming.method ?? '', body);
      outgoing.writeHead(other?.status ?? response.statusCode ?? 500).end(other?.body ?? body);
    });
  });
  await new Promise<void>((resolve) => proxy.listen(4577, ownAddress(1), resolve));
});
afterAll(async () => {
  proxy.close();
  proxy.closeAllConnections();
  await localAws.close();
});

let zoneId: string;
let zones = 0;
let now: number;
let dns: Dns;
let audited: { before?: unknown; after?: unknown }[];
let logged: string[];
const aws = () => {
  const credentials = async () => ({ sessionToken: '', ...localAws.credentials });
  return createAws(partly<Metadata>({ credentials }), 'eu-west-1', endpoint);
};
const dnsOf = (cluster: string, audit: ClusterRecord['audit'] = async () => {}) =>
  createDns(
    contextWith({
      identity: { cluster },
      aws: aws(),
      record: { audit, names: async () => null, writeNames: async () => {} },
      log: (event) => void logged.push(event),
      clock: { monotonicMs: () => now },
    }),
  );
beforeEach(() => {
  broken = () => null;
  rejects = () => false;
  calls = [];
  zones += 1;
  zoneId = localAws.services.route53.zones.create({
    name: 'etcd.internal',
    callerReference: `zone ${zones}`,
    vpcs: [],
  }).id;
  now = 0;
  audited = [];
  logged = [];
  dns = dnsOf('etcd', async (entry) => void audited.push(entry));
});

const facts = (...healthy: boolean[]): ReconcileFacts => ({
  zoneId,
  zoneName: 'etcd.internal',
  ttlSeconds: 10,
  transport: 'plain',
  securePort: 2379,
  members: healthy.map((well, index) => ({
    name: `i-0000000${index}`,
    address: `10.0.0.${index}`,
    healthy: well,
    learner: false,
    region: null,
  })),
  regions: ['eu-west-1'],
});
const storedRecords = () => {
  const { recordSets } = localAws.services.route53.zones.get(zoneId);
  return Object.fromEntries(
    recordSets
      .filter(({ Name }) => Name !== 'etcd.internal.')
      .map(({ Name = '', Type, ResourceRecords = [] }) => [
        `${Name.replace('.etcd.etcd.internal.', '')} ${Type}`,
        ResourceRecords.map(({ Value }) => Value),
      ]),
  );
};
const byHand = (
  Action: 'UPSERT' | 'DELETE' | 'CREATE',
  name: string,
  Type: 'A' | 'TXT' | 'SRV',
  TTL: number,
  ...values: string[]
) => {
  const { zones: all } = localAws.services.route53;
  const ResourceRecordSet = { Name: name, Type, TTL, ResourceRecords: values.map((Value) => ({ Value })) };
  const zone = all.get(zoneId);
  all.replace({ ...zone, recordSets: changedRecordSets(zone, [{ Action, ResourceRecordSet }]) });
};
const refusal = '<InvalidChangeBatch><Messages><Message>no</Message></Messages></InvalidChangeBatch>';
const error = (code: string, status = 400) => ({
  status,
  body: `<ErrorResponse><Error><Type>Sender</Type><Code>${code}</Code><Message>Rate exceeded</Message></Error></ErrorResponse>`,
});

describe('the records', () => {
  test('are created in one batch, audited, and then left alone', async () => {
    expect(await dns.reconcile(facts(true, true, false))).toMatchObject({ verdict: 'changed', actual: [] });
    expect(storedRecords()).toEqual({
      ...Object.fromEntries(
        ['_etcd-appliance', '_owner', ...[1, 2, 3].map((n) => `_owner.endpoint-${n}`)].map((name) => [
          `${name} TXT`,
          ['"etcd-appliance cluster=etcd"'],
        ]),
      ),
      'etcd.etcd.internal. A': ['10.0.0.0', '10.0.0.1'],
      'endpoint-1 A': ['10.0.0.0'],
      'endpoint-2 A': ['10.0.0.1'],
      'endpoint-3 A': ['10.0.0.0'],
      '_etcd-server._tcp SRV': [0, 1, 2].map((index) => `0 1 2380 i-0000000${index}.etcd.etcd.internal.`),
      '_etcd-client._tcp SRV': [0, 1].map((index) => `0 1 2379 i-0000000${index}.etcd.etcd.internal.`),
      '_etcd._tcp SRV': [0, 1].map((index) => `0 1 2379 i-0000000${index}.etcd.etcd.internal.`),
      'i-00000000 A': ['10.0.0.0'],
      'i-00000001 A': ['10.0.0.1'],
      'i-00000002 A': ['10.0.0.2'],
    });
    expect(calls.filter((call) => call.startsWith('POST'))).toHaveLength(1);
    expect(audited).toMatchObject([{ before: {}, after: { 'i-00000000.etcd.etcd.internal. A': ['10.0.0.0'] } }]);
    expect(await dns.reconcile(facts(true, true, false))).toMatchObject({ verdict: 'inSync', reason: '' });
    expect(audited).toHaveLength(1);
  });

  test('follow the members at once, and are read seldom while the members stay the same', async () => {
    await dns.reconcile(facts(true, true, true));
    await dns.reconcile(facts(true, true, true));
    calls = [];
    now += 5_000;
    await dns.reconcile(facts(true, true, true));
    expect(calls).toEqual([]);
    expect((await dns.reconcile(facts(true, false, true))).verdict).toBe('changed');
    expect(audited[1]?.after).not.toHaveProperty(['i-00000000.etcd.etcd.internal. A']);
    expect(storedRecords()['_etcd-client._tcp SRV']).toHaveLength(2);
    expect(storedRecords()['_etcd-server._tcp SRV']).toHaveLength(3);
  });

  describe('of an idle cluster', () => {
    const name = 'i-00000001.etcd.etcd.internal.';
    async function runRounds(seconds: number): Promise<void> {
      for (const untilMs = now + seconds * 1_000; now < untilMs; now += 5_000) await dns.reconcile(facts(true, true));
    }
    beforeEach(() => runRounds(180));

    test('are read less than four times a minute, and still follow a member at once', async () => {
      calls = [];
      await runRounds(300);
      expect(calls.length / 5).toBeLessThan(4);
      expect((await dns.reconcile(facts(true, false))).verdict).toBe('changed');
    });

    test('are repaired within a minute, and then within seconds', async () => {
      for (const seconds of [60, 15, 15]) {
        byHand('DELETE', name, 'A', 10, '10.0.0.1');
        await runRounds(seconds);
        expect(storedRecords()).toHaveProperty(['i-00000001 A']);
      }
    });

    test('are read at once by an agent that leads again', async () => {
      await dns.reconcile({ ...facts(true, true), urgent: true });
      await dnsOf('etcd').reconcile(facts(false, true));
      now += 15_000;
      expect((await dns.reconcile(facts(true, true))).verdict).toBe('changed');
    });
  });

  test('are repaired after an operator changed, added and removed some', async () => {
    await dns.reconcile(facts(true, true));
    const right = storedRecords();
    await dns.reconcile(facts(true, true));
    byHand('UPSERT', '_etcd-client._tcp.etcd.etcd.internal.', 'SRV', 3_600, '0 0 2379 elsewhere.');
    byHand('DELETE', 'i-00000001.etcd.etcd.internal.', 'A', 10, '10.0.0.1');
    byHand('CREATE', 'i-00000009.etcd.etcd.internal.', 'A', 10, '10.9.9.9');
    byHand('CREATE', 'www.etcd.etcd.internal.', 'A', 10, '10.8.8.8');
    now += lookAgainMs;
    expect((await dns.reconcile(facts(true, true))).verdict).toBe('changed');
    expect(storedRecords()).toEqual({ ...right, 'www A': ['10.8.8.8'] });
  });

  test('of two regions are audited by region', async () => {
    const regions = ['eu-west-1', 'eu-central-1'];
    await dns.reconcile(facts(true, true));
    audited = [];
    expect((await dns.reconcile({ ...facts(true, true), regions })).verdict).toBe('changed');
    const service = '_etcd-client._tcp.etcd.etcd.internal. SRV';
    expect(audited[0]?.before).toHaveProperty([service]);
    for (const region of regions) expect(audited[0]?.after).toHaveProperty([`${service} ${region}`]);
    expect((await dns.reconcile({ ...facts(true, true), regions })).verdict).toBe('inSync');
  });

  test('of two clusters in a zone do not conflict', async () => {
    await dns.reconcile(facts(true));
    const other = dnsOf('etcd-two');
    expect((await other.reconcile(facts(true))).verdict).toBe('changed');
    now += lookAgainMs;
    expect((await dns.reconcile(facts(true))).verdict).toBe('inSync');
    expect(Object.keys(storedRecords())).toHaveLength(26);
  });

  test('wait while a name belongs to another owner', async () => {
    byHand('CREATE', '_etcd-client._tcp.etcd.etcd.internal.', 'SRV', 60, '0 0 2379 elsewhere.');
    const state = await dns.reconcile(facts(true));
    expect(state).toMatchObject({
      verdict: 'notOurs',
      reason: expect.stringContaining('does not belong to this cluster'),
    });
    expect(Object.keys(storedRecords())).toEqual(['_etcd-client._tcp SRV']);
    byHand('DELETE', '_etcd-client._tcp.etcd.etcd.internal.', 'SRV', 60, '0 0 2379 elsewhere.');
    now += lookAgainMs;
    expect((await dns.reconcile(facts(true))).verdict).toBe('changed');
    expect(logged).toContain('dns notOurs');
  });
});

describe('if Route 53 rejects several values in a set with latency routing', () => {
  const apart = (...healthy: boolean[]): ReconcileFacts => ({
    ...facts(...healthy),
    regions: ['eu-west-1', 'eu-central-1'],
  });
  const batches = () => calls.filter((call) => call.startsWith('POST')).length;
  beforeEach(() => {
    rejects = (batch) => batch.includes('<Region>');
  });

  const alike = 'clients of both regions get the same answer';
  const clients = ['_etcd-client._tcp SRV', '_etcd._tcp SRV'];
  const everywhere = [0, 1].map((index) => `0 1 2379 i-0000000${index}.etcd.etcd.internal.`);
  const simple = () => Object.fromEntries(clients.map((label) => [label, storedRecords()[label]]));

  test('clients of both regions get the same answer, the agent reports it, and retries after a while', async () => {
    expect((await dns.reconcile(apart(true, true))).verdict).toBe('changed');
    expect(simple()).toEqual({ [clients[0] ?? '']: everywhere, [clients[1] ?? '']: everywhere });
    expect(logged).toContain('latency records rejected');
    expect(batches()).toBe(3);
    const state = { verdict: 'inSync', reason: expect.stringContaining(alike) };
    expect(await dns.reconcile(apart(true, true))).toMatchObject(state);
    now += 60_000;
    expect(await dns.reconcile(apart(true, true))).toMatchObject(state);
    expect(batches()).toBe(3);
    now += 600_000;
    expect(await dns.reconcile(apart(true, true))).toMatchObject(state);
    expect(batches()).toBe(4);
    rejects = () => false;
    now += 600_001;
    expect((await dns.reconcile(apart(true, true))).verdict).toBe('changed');
    expect(await dns.reconcile(apart(true, true))).toMatchObject({ verdict: 'inSync', reason: '' });
    expect(batches()).toBe(5);
  });

  test('a cluster that was in one region keeps its records, and they follow the members', async () => {
    await dns.reconcile(facts(true, true));
    const before = storedRecords();
    expect(await dns.reconcile(apart(true, true))).toMatchObject({ verdict: 'inSync' });
    expect(storedRecords()).toEqual(before);
    await dns.reconcile(apart(true, false));
    expect(simple()).toEqual({
      [clients[0] ?? '']: everywhere.slice(0, 1),
      [clients[1] ?? '']: everywhere.slice(0, 1),
    });
  });

  test('latency records that another agent has created are kept', async () => {
    await dns.reconcile(apart(true, true));
    rejects = () => false;
    const other = dnsOf('etcd');
    await other.reconcile(apart(true, true));
    now += 60_000;
    expect(await dns.reconcile(apart(true, true))).toMatchObject({ verdict: 'inSync', reason: '' });
  });

  test('latency records of an operator prove nothing and are kept', async () => {
    const { zones: all } = localAws.services.route53;
    const zone = all.get(zoneId);
    const values = ['10.8.8.8', '10.9.9.9'];
    const ResourceRecordSet = {
      Name: 'www.etcd.etcd.internal.',
      Type: 'A' as const,
      TTL: 60,
      SetIdentifier: 'here',
      Region: 'eu-west-1' as const,
      ResourceRecords: values.map((Value) => ({ Value })),
    };
    all.replace({ ...zone, recordSets: changedRecordSets(zone, [{ Action: 'CREATE', ResourceRecordSet }]) });
    expect((await dns.reconcile(apart(true, true))).verdict).toBe('changed');
    expect(batches()).toBe(3);
    expect(storedRecords()).toMatchObject({ 'www A': values });
  });

  test('a rejection of the simple records is also reported, once per round', async () => {
    rejects = (batch) => batch.includes('SRV');
    expect((await dns.reconcile(apart(true, true))).verdict).toBe('unknown');
    expect(batches()).toBeLessThanOrEqual(2);
  });

  test('a throttled batch does not count as a rejection', async () => {
    rejects = () => false;
    broken = (method) => (method === 'POST' && calls.length === 3 ? error('Throttling') : null);
    expect(await dns.reconcile(apart(true, true))).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringContaining('throttles the requests'),
    });
  });
});

describe('records stay unchanged', () => {
  test.each(['Throttling', 'PriorRequestNotComplete'])(
    'while Route 53 returns %s, and the agent backs off',
    async (code) => {
      // The SDK retries without a pause.
      const random = jest.spyOn(Math, 'random').mockReturnValue(0);
      onTestFinished(() => random.mockRestore());
      broken = (method) => (method === 'GET' ? error(code) : null);
      expect(await dns.reconcile(facts(true))).toMatchObject({
        verdict: 'unknown',
        reason: expect.stringContaining(
          `throttles the requests (route53 ListResourceRecordSets: ${code}: Rate exceeded)`,
        ),
      });
      calls = [];
      await dns.reconcile(facts(true));
      expect(calls).toEqual([]);
      const asked: number[] = [];
      for (now = 0; now < 30_000; now += 1_000) {
        calls = [];
        await dns.reconcile(facts(true));
        if (calls.length > 0) asked.push(now);
      }
      const pauses = asked.slice(1).map((at, index) => at - (asked[index] ?? 0));
      expect(Math.min(...pauses)).toBeGreaterThan(2_000);
      expect(Math.max(...pauses)).toBeLessThan(lookAgainMs);
      broken = () => null;
      now += 600_000;
      expect((await dns.reconcile(facts(true))).verdict).toBe('changed');
    },
  );

  test('after other errors for 2 s, then twice as long, and for 2 s again after a success', async () => {
    const retryIn = async (isBroken: boolean) => {
      broken = () => (isBroken ? error('AccessDenied', 403) : null);
      const { reason } = await dns.reconcile(facts(true));
      const seconds = Number(/Route 53 failed .*next retry in (\d+) s$/.exec(reason)?.[1] ?? 0);
      now += seconds * 1_000;
      return seconds;
    };
    const seconds: number[] = [];
    for (let round = 0; round < 8; round++) seconds.push(await retryIn(round !== 6));
    expect(seconds).toEqual([2, 4, 4, 4, 4, 4, 0, 2]);
  });

  test('without members, which is logged once', async () => {
    for (const _ of [1, 2]) expect((await dns.reconcile(facts())).verdict).toBe('unknown');
    expect([calls, logged]).toEqual([[], ['dns unknown']]);
  });

  test('if the batch is rejected, and the next round reads again', async () => {
    broken = (method) => (method === 'POST' ? { status: 400, body: refusal } : null);
    const state = await dns.reconcile(facts(true));
    expect(state).toMatchObject({ verdict: 'unknown', reason: expect.stringContaining('InvalidChangeBatch: no') });
    expect(audited).toEqual([]);
  });

  test('if another client created the name first', async () => {
    let raced = false;
    broken = (method) => {
      if (method === 'GET' && !raced) byHand('CREATE', 'i-00000000.etcd.etcd.internal.', 'A', 60, '10.7.7.7');
      raced = true;
      return null;
    };
    expect(await dns.reconcile(facts(true))).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringContaining('already exists'),
    });
    expect(storedRecords()).toEqual({ 'i-00000000 A': ['10.7.7.7'] });
    now += 60_000;
    expect((await dns.reconcile(facts(true))).verdict).toBe('notOurs');
  });

  test.each([
    ['half a page', (body: string) => body.slice(0, body.length / 2), /damaged or incomplete/],
    [
      'without IsTruncated',
      (body: string) => body.replace(/<IsTruncated>.*?<\/IsTruncated>/, ''),
      /whether more follow/,
    ],
    ['a record set without a name', (body: string) => body.replace(/<Name>.*?<\/Name>/, ''), /without name or type/],
    ['an empty response', () => '', /whether more follow/],
  ])('after %s', async (_, damage, reason) => {
    await dns.reconcile(facts(true, true));
    const right = storedRecords();
    broken = (method, body) => (method === 'GET' ? { status: 200, body: damage(body) } : null);
    expect(await dns.reconcile(facts(true))).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringMatching(reason),
    });
    expect(storedRecords()).toEqual(right);
  });

  test('if the zone does not exist or access is denied', async () => {
    expect(await dns.reconcile({ ...facts(true), zoneId: 'Z0' })).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringContaining('NoSuchHostedZone'),
    });
    broken = () => error('AccessDenied', 403);
    now += 60_000;
    expect(await dns.reconcile(facts(true))).toMatchObject({ reason: expect.stringContaining('AccessDenied') });
  });

  test('except if only the audit trail cannot be written, which the agent logs', async () => {
    const deaf = dnsOf('etcd', () => Promise.reject(new Error('no table')));
    expect((await deaf.reconcile(facts(true))).verdict).toBe('changed');
    expect(logged).toContain('dns change not in the audit trail');
  });
});

describe('a listing', () => {
  const address = (label: string) => byHand('CREATE', label, 'A', 60, '10.0.0.1');

  test('returns all pages of the domain and nothing else of the zone', async () => {
    for (let index = 0; index < 650; index++) address(`a${index}.etcd.etcd.internal`);
    for (const label of ['zzz.etcd.internal', 'etcd-two.etcd.internal', 'aaa.etcd.internal']) address(label);
    const found = await createHostedZone(aws()).recordSets(zoneId, 'etcd.etcd.internal.');
    expect(new Set(found.map(({ name }) => name)).size).toBe(650);
    expect(found[0]).toEqual({
      name: 'a0.etcd.etcd.internal.',
      type: 'A',
      ttlSeconds: 60,
      values: ['10.0.0.1'],
      routing: 'simple',
    });
    // One set, then 300 at a time.
    expect(calls).toHaveLength(4);
  });

  test('continues within the sets of one name if a page ends there', async () => {
    const batch = ['eu-west-1', 'eu-central-1'].map((region) => ({
      action: 'CREATE' as const,
      recordSet: {
        name: '_etcd._tcp.etcd.etcd.internal.',
        type: 'SRV',
        ttlSeconds: 5,
        values: ['0 1 2379 <a>.etcd.internal.'],
        routing: { setIdentifier: region, region },
      },
    }));
    // This makes the second set of the service number 302, the first on the third page.
    for (let index = 0; index < 300; index++) address(`-${index}.etcd.etcd.internal`);
    const hosted = createHostedZone(aws());
    await hosted.change(zoneId, batch, 'two sets');
    const found = await hosted.recordSets(zoneId, 'etcd.etcd.internal.');
    expect(found.slice(300)).toEqual([batch[1]?.recordSet, batch[0]?.recordSet]);
    expect(calls.at(-1)).toContain('identifier=eu-west-1');
  });

  test('fails if a later page fails', async () => {
    for (let index = 0; index < 301; index++) address(`a${index}.etcd.etcd.internal`);
    broken = () => (calls.length >= 2 ? error('InternalError', 500) : null);
    await expect(createHostedZone(aws()).recordSets(zoneId, 'etcd.etcd.internal.')).rejects.toThrow('InternalError');
  });

  test('distinguishes aliases and routing policies from plain and latency record sets', async () => {
    const sets = [
      '<Name>i-1.etcd.etcd.internal.</Name><Type>A</Type><AliasTarget><DNSName>x.</DNSName></AliasTarget>',
      '<Name>i-2.etcd.etcd.internal.</Name><Type>A</Type><SetIdentifier>a</SetIdentifier><Weight>1</Weight><TTL>5</TTL><ResourceRecords><ResourceRecord><Value>10.0.0.1</Value></ResourceRecord></ResourceRecords>',
      '<Name>i-3.etcd.etcd.internal.</Name><Type>A</Type><SetIdentifier>a</SetIdentifier><Region>eu-west-1</Region><TTL>5</TTL><ResourceRecords><ResourceRecord><Value>10.0.0.1</Value></ResourceRecord></ResourceRecords>',
      '<Name>i-4.etcd.etcd.internal.</Name><Type>A</Type><SetIdentifier>a</SetIdentifier><Region>eu-west-1</Region><TTL>5</TTL><ResourceRecords><ResourceRecord><Value>10.0.0.1</Value></ResourceRecord></ResourceRecords><HealthCheckId>b</HealthCheckId>',
    ];
    const inside = sets.map((set) => `<ResourceRecordSet>${set}</ResourceRecordSet>`).join('');
    broken = () => ({
      status: 200,
      body: `<R><ResourceRecordSets>${inside}</ResourceRecordSets><IsTruncated>false</IsTruncated></R>`,
    });
    const found = await createHostedZone(aws()).recordSets(zoneId, 'etcd.etcd.internal.');
    expect(found.map(({ routing, ttlSeconds }) => [routing, ttlSeconds])).toEqual([
      ['other', null],
      ['other', 5],
      [{ setIdentifier: 'a', region: 'eu-west-1' }, 5],
      ['other', 5],
    ]);
  });
});
