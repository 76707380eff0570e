/** Which lasting name a member advertises after its address, and when that needs a restart. */
import { mkdirSync } from 'node:fs';
import { beforeEach, expect, test } from '@jest/globals';
import { ownerText } from '#model/dns/dnsRecords.ts';
import { lastingNames } from '#model/dns/endpointNames.ts';
import { buildEtcdArguments, toTransportFields } from '#model/process/arguments.ts';
import type { TransportMode } from '#model/record/start.ts';
import type { Tuning } from '../../../../agent/duties/runtime/services/tuning.ts';
import { createTuning } from '../../../../agent/duties/settings/tuning.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { newFolder } from '../../../folders.ts';
import { awsAnswering, contextWith } from '../context.ts';

const [version, address, domain] = ['3.5.36', '10.0.0.1', 'etcd.zone.internal'];
const record = (name: string, Type: string, Value: string) => ({
  Name: `${name}.`,
  Type,
  TTL: 10,
  ResourceRecords: [{ Value }],
});
const ofOperator = (name: string) => record(name, 'A', '10.9.9.9');

let advertiseNames: boolean | undefined;
let transport: TransportMode;
/** Null: it cannot be read. */
let certified: readonly string[] | null;
let zone: readonly object[] | null;
let reads: number;
let nowMs: number;
let layout: ReturnType<typeof layoutBelow>;
let tuning: Tuning;

beforeEach(() => {
  [advertiseNames, transport, certified, zone, reads, nowMs] = [true, 'tls', lastingNames(domain), [], 0, 0];
  layout = layoutBelow(newFolder());
  mkdirSync(layout.state, { recursive: true });
  startAgent();
});

function startAgent(): void {
  const settings = { cluster: 'etcd', hostedZone: { id: 'Z1', name: 'zone.internal' }, quotaMiB: 2048, regions: [] };
  const context = contextWith({
    identity: { cluster: 'etcd', instanceId: 'i-1', address },
    layout,
    clock: { monotonicMs: () => nowMs },
    record: {
      settings: async () => ({ ...settings, ...(advertiseNames !== undefined && { advertiseNames }) }),
      timing: async () => null,
      flags: async () => null,
    },
    readClusterView: async () => ({ state: null }),
    transport: { own: () => transport, state: () => certified && { names: certified } },
    aws: awsAnswering(async () => {
      reads++;
      if (zone === null) throw new Error('Rate exceeded');
      return { ResourceRecordSets: zone, IsTruncated: false };
    }),
  });
  tuning = createTuning(context, () => version);
}

/** Returns the client URLs with which etcd starts. */
async function start(): Promise<readonly string[] | undefined> {
  await tuning.refresh();
  const pair = { certificate: 'crt', key: 'key' };
  const member = { name: 'i-1', version, address, dataDir: '/data', members: [], clusterToken: 'etcd' };
  const tls = toTransportFields(transport, { server: pair, peer: pair, trusted: 'ca' });
  const args = buildEtcdArguments({ ...member, ...tls, clusterState: 'existing' });
  const command = tuning.applied({ binary: 'etcd', arguments: args, dataDir: '/data' });
  expect(tuning.isPending()).toBe(false);
  return command.arguments
    .join(' ')
    .match(/(?<=--advertise-client-urls=)\S+/)?.[0]
    .split(',');
}

async function restartsWithinAnHour(): Promise<boolean> {
  nowMs += 3_600_000;
  await tuning.refresh();
  return tuning.isPending();
}

const secure = (...hosts: readonly string[]) => hosts.map((host) => `https://${host}:2379`);

test.each([
  ['plain', 'http'],
  ['both', 'http'],
  ['tls', 'https'],
] as const)('a member that serves %s advertises its address, and then the domain with %s', async (mode, scheme) => {
  transport = mode;
  if (mode === 'plain') certified = null;
  expect(await start()).toEqual([`${scheme}://${address}:2379`, `${scheme}://${domain}:2379`]);
});

test('a running cluster neither restarts nor reads the zone until it opts in, and can opt out again', async () => {
  advertiseNames = undefined;
  expect(await start()).toEqual(secure(address));
  expect([await restartsWithinAnHour(), reads]).toEqual([false, 0]);
  advertiseNames = true;
  expect([await restartsWithinAnHour(), await start()]).toEqual([true, secure(address, domain)]);
  advertiseNames = false;
  expect([await restartsWithinAnHour(), await start()]).toEqual([true, secure(address)]);
});

test.each<[string, readonly object[], readonly string[]]>([
  ['has written the domain', [ofOperator(domain), record(`_owner.${domain}`, 'TXT', ownerText('etcd'))], [domain]],
  ['finds a record at the domain', [ofOperator(domain)], [`endpoint-1.${domain}`]],
  ['finds the domain reserved', [record(`_owner.${domain}`, 'TXT', '"mine"')], [`endpoint-1.${domain}`]],
  ['finds records at all names', lastingNames(domain).map(ofOperator), []],
  ['finds SRV records of another cluster', [record(`_etcd-server._tcp.${domain}`, 'SRV', '0 0 2380 other.')], []],
])('a cluster that %s advertises only a name that it owns', async (_, records, names) => {
  zone = records;
  expect(await start()).toEqual(secure(address, ...names));
});

test('a name that an operator takes later is replaced', async () => {
  await start();
  zone = [ofOperator(domain)];
  expect([await restartsWithinAnHour(), await start()]).toEqual([true, secure(address, `endpoint-1.${domain}`)]);
});

test('a name is advertised only once the certificate has it', async () => {
  certified = [`i-1.${domain}`];
  expect([await start(), await restartsWithinAnHour()]).toEqual([secure(address), false]);
  certified = lastingNames(domain);
  expect([await restartsWithinAnHour(), await start()]).toEqual([true, secure(address, domain)]);
});

test('a zone or a certificate that cannot be read changes nothing, also for the next agent', async () => {
  await start();
  [zone, certified] = [null, null];
  expect(await restartsWithinAnHour()).toBe(false);
  startAgent();
  expect([await restartsWithinAnHour(), await start()]).toEqual([false, secure(address, domain)]);
});

test('a new member starts without Route 53, and adds the name when it answers', async () => {
  zone = null;
  expect(await start()).toEqual(secure(address));
  zone = [];
  expect([await restartsWithinAnHour(), await start()]).toEqual([true, secure(address, domain)]);
});

test.each([[[]], [null]])('the rounds of the duty share one read of the zone %j', async (records) => {
  zone = records;
  for (; nowMs <= 20_000; nowMs += 5_000) await tuning.refresh();
  expect(reads).toBe(1);
});
