/** Which deployments end an address of the clients, and the way that each refusal names. */
import { expect, test } from '@jest/globals';
import type { AdoptionRecord } from '#model/record/adoption.ts';
import type { TransportRecord } from '#model/record/record.ts';
import { parseSettings } from '../../../../infra/cdk/settings/settings.ts';
import {
  type AddressFacts,
  type AddressProperties,
  listAddressRefusals,
} from '../../../../tasks/deploy/decide/addressChange.ts';

interface Running extends Partial<Omit<AddressFacts, 'settings' | 'wanted'>> {
  readonly settings?: Partial<AddressFacts['settings']>;
}

/** Judges a change of a cluster without TLS, whose stack has the zone Z1. */
function judge(running: Running, change: AddressProperties): readonly string[] {
  const old = { HostedZoneName: 'etcd.internal', HostedZoneId: '', ...running.old };
  const settings = {
    hostedZone: { id: 'Z1', name: 'etcd.internal' },
    zoneOwner: 'stack' as const,
    ...running.settings,
  };
  const items = { bootstrap: { members: [] }, transport: null, adoption: null };
  return listAddressRefusals({ ...items, ...running, settings, old, wanted: { ...old, ...change } });
}

const migrateTo = (settled: TransportRecord['settled']): Running => ({ transport: { settled } as TransportRecord });
const balanced = { settings: { loadBalancer: { dnsName: 'lb.example', targetGroupArn: 'arn' } } };
const twoPorts = { old: { ClientPorts: '2379,2381' } };
const adoptWithTlsSince = (beganAt: string): Running => ({
  ...twoPorts,
  adoption: { phase: 'adopted', beganAt: 'the adoption' } as AdoptionRecord,
  transport: { settled: 'tls', beganAt } as TransportRecord,
});
const users = { patroni: { gateway: true } };
const legacyNames = { domain: 'old.example', hostedZoneId: 'ZOLD' };
const adopted = { settings: { legacyNames }, adoption: { phase: 'adopted', hasSwitched: true } as AdoptionRecord };

test.each<[string, Running, AddressProperties]>([
  ['another name of the zone', {}, { HostedZoneName: 'company.internal' }],
  ['a repetition of that after a failure', { old: { HostedZoneName: 'company.internal' } }, {}],
  ['another zone of the same name', {}, { HostedZoneId: 'Z2' }],
  ["a new zone instead of the operator's", { settings: { zoneOwner: 'operator' } }, {}],
  ['https before the migration', { old: { Tls: 'false' } }, { Tls: 'true' }],
  ['http after the migration', { ...migrateTo('tls'), old: { Tls: 'true' } }, { Tls: 'false' }],
  ['no load balancer', balanced, { LoadBalancer: 'false' }],
  ['closing the port of the migration', { ...migrateTo('tls'), ...twoPorts }, { ClientPorts: '2379' }],
  ['closing it in an adopted cluster', adoptWithTlsSince('a migration'), { ClientPorts: '2379' }],
  ['moving the gateway', { ...migrateTo('tls'), settings: { users } }, { SeparateHttpPort: 'true' }],
  [
    'moving it back',
    { ...migrateTo('tls'), settings: { users, flags: ['listen-client-http-urls=2382'] } },
    { SeparateHttpPort: 'false' },
  ],
  ['no old names', adopted, {}],
  [
    'old names in another zone',
    adopted,
    { Adoption: JSON.stringify({ legacyNames: { ...legacyNames, hostedZoneId: 'Z2' } }) },
  ],
])('%s is refused until its own address is retired', (_what, running, change) => {
  const refusals = judge(running, { ...change, RetiredAddresses: 'earlier.internal' });
  expect(refusals).toHaveLength(1);
  const [, address] = /add "(.+?)"/.exec(refusals.join()) ?? [];
  expect(judge(running, { ...change, RetiredAddresses: `earlier.internal,${address}` })).toEqual([]);
});

test.each<[string, Running, AddressProperties]>([
  [
    'a return to the name that runs',
    { old: { HostedZoneName: 'company.internal' } },
    { HostedZoneName: 'etcd.internal' },
  ],
  [
    "a return to the stack's zone",
    { old: { HostedZoneId: 'Z1' }, settings: { zoneOwner: 'retained' } },
    { HostedZoneId: '' },
  ],
  ["a return to the operator's zone", { settings: { zoneOwner: 'operator' } }, { HostedZoneId: 'Z1' }],
  ['another zone before there are members', { bootstrap: null }, { HostedZoneName: 'company.internal' }],
  ['the id of a retained zone', { settings: { zoneOwner: 'retained' } }, { HostedZoneId: 'Z1' }],
  ['https during the migration', { ...migrateTo('both'), old: { Tls: 'false' } }, { Tls: 'true' }],
  ['https after the migration', { ...migrateTo('tls'), old: { Tls: 'false' } }, { Tls: 'true' }],
  ['an outdated tls that stays', { ...migrateTo('tls'), old: { Tls: 'false' } }, {}],
  ['an outdated tls', migrateTo('tls'), { Tls: 'false', ClientPorts: '2379' }],
  ['a template that is silent about the load balancer', balanced, {}],
  ['closing a port that never served', twoPorts, { ClientPorts: '2379' }],
  ['closing that of a cluster that was adopted with TLS', adoptWithTlsSince('the adoption'), { ClientPorts: '2379' }],
  ['moving a gateway without users', migrateTo('tls'), { SeparateHttpPort: 'true' }],
  ['separateHttpPort without TLS', { settings: { users } }, { SeparateHttpPort: 'true' }],
  ['the same old names', adopted, { Adoption: JSON.stringify({ legacyNames }) }],
  ['no old names before the adoption', { settings: { legacyNames } }, {}],
])('%s passes', (_what, running, change) => expect(judge(running, change)).toEqual([]));

test.each<[string, Running, AddressProperties]>([
  ['load balancer', balanced, { LoadBalancer: 'false' }],
  ['Load-Balancer', balanced, { LoadBalancer: 'false' }],
  ['Etcd.Internal.', {}, { HostedZoneName: 'company.internal' }],
  ['/hostedzone/Z1', {}, { HostedZoneId: 'Z2' }],
  ['HTTP', { old: { Tls: 'false' } }, { Tls: 'true' }],
  ['port 2381', { ...migrateTo('tls'), ...twoPorts }, { ClientPorts: '2379' }],
  ['2381', { ...migrateTo('tls'), ...twoPorts }, { ClientPorts: '2379' }],
  ['old.example.', adopted, {}],
])('the spelling "%s" in the settings retires its address', (typed, running, change) => {
  const { retiredAddresses = [] } = parseSettings({ retiredAddresses: [typed] });
  expect(judge(running, { ...change, RetiredAddresses: retiredAddresses.join() })).toEqual([]);
});

test.each<Running>([{}, { settings: { zoneOwner: 'stack' } }, { bootstrap: null }])(
  'nothing but its retention allows the id of a zone that the stack would delete: %j',
  (running) => {
    const change = { HostedZoneId: 'Z1', RetiredAddresses: 'Z1,etcd.internal' };
    expect(judge(running, change)).toEqual([expect.stringContaining('"retain": true')]);
  },
);
