import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { Batch } from '#model/dns/dnsBatches.ts';
import { type DnsDecision, decideDnsChanges as decideAllChanges, planRemoval } from '#model/dns/dnsChanges.ts';
import { canonicalName, isWithin, sortKey } from '#model/dns/dnsNames.ts';
import {
  buildDesiredRecords,
  classifyName,
  clusterDomain,
  type DnsFacts,
  type DnsMember,
  formatSetTitle,
  listMemberProblems,
  ownerText,
  type RecordSet,
  toDnsMembers,
  whyUnusable,
} from '#model/dns/dnsRecords.ts';
import { lastingNames } from '#model/dns/endpointNames.ts';
import { changedRecordSets } from '../../../../infra/local/aws/route53/changes.ts';
import { forAll } from '../../../forAll.ts';
import { knownMember } from '../members.ts';
import { changesOf, fromSdk, zoneOf } from './dnsZone.ts';

const member = (number: number, more: Partial<DnsMember> = {}): DnsMember => ({
  name: `i-0000000${number}`,
  address: `10.0.0.${number}`,
  healthy: true,
  learner: false,
  region: null,
  zone: 'z',
  ...more,
});
const facts = (members: readonly DnsMember[], more: Partial<DnsFacts> = {}): DnsFacts => ({
  cluster: 'etcd',
  zoneName: 'etcd.internal',
  ttlSeconds: 10,
  transport: 'plain',
  securePort: 2379,
  members,
  regions: ['eu-west-1'],
  ...more,
});
const domain = 'etcd.etcd.internal.';
const record = (label: string, type: string, ...values: string[]): RecordSet => ({
  name: `${label}.${domain}`,
  type,
  ttlSeconds: 10,
  values,
  routing: 'simple',
});
/** Others have the lasting names, so that the decision leaves those out: lastingRecords.test.ts has them. */
const decideDnsChanges = (given: DnsFacts, zone: readonly RecordSet[]) =>
  decideAllChanges(given, [...zone, ...lastingNames(domain).map((name) => ({ ...record('', 'A', '10.9.9.9'), name }))]);
const [home, away] = ['eu-west-1', 'eu-central-1'] as const;
const twoRegions = { regions: [home, away] };
/** The record sets of a service by region. */
const near = (sets: readonly RecordSet[], label: string) =>
  Object.fromEntries(
    sets
      .filter(({ name }) => name === `${label}.${domain}`)
      .map(({ routing, values }) => [typeof routing === 'string' ? routing : routing.region, values]),
  );
const asTable = (sets: readonly RecordSet[]) =>
  Object.fromEntries(sets.map((one) => [`${labelOf(one)} ${one.type}`, one.values]));
const changedByBatch = (zone: readonly RecordSet[], { changes }: Batch): readonly RecordSet[] =>
  fromSdk(changedRecordSets(zoneOf(zone), changesOf(changes)));
const changedBy = (zone: readonly RecordSet[], decision: DnsDecision) =>
  batchesOf(decision).reduce(changedByBatch, zone);
const labelOf = ({ name }: RecordSet) => name.replace(`.${domain}`, '');
const batchesOf = (decision: DnsDecision) => (decision.verdict === 'change' ? decision.batches : []);
/** `ACTION LABEL` for each change. */
const actionsOf = (changes: Batch['changes'], label = labelOf) =>
  changes.map(({ action, recordSet }) => `${action} ${label(recordSet)}`);
const marker = record('_etcd-appliance', 'TXT', ownerText('etcd'));

describe('the records of a cluster', () => {
  test('are services of the voters, an address for each member, and the marker', () => {
    const members = [member(1), member(2, { healthy: false }), member(3, { learner: true }), member(4, { name: '' })];
    expect(asTable(buildDesiredRecords(facts(members)))).toEqual({
      '_etcd-appliance TXT': ['"etcd-appliance cluster=etcd"'],
      '_etcd-server._tcp SRV': [`0 1 2380 i-00000001.${domain}`, `0 1 2380 i-00000002.${domain}`],
      '_etcd-client._tcp SRV': [`0 1 2379 i-00000001.${domain}`],
      '_etcd._tcp SRV': [`0 1 2379 i-00000001.${domain}`],
      'i-00000001 A': ['10.0.0.1'],
      'i-00000002 A': ['10.0.0.2'],
      'i-00000003 A': ['10.0.0.3'],
    });
  });

  test('have other names with TLS, and change in one batch', () => {
    const plain = buildDesiredRecords(facts([member(1)]));
    const decision = decideDnsChanges(facts([member(1)], { transport: 'tls' }), plain);
    const table = asTable(changedBy(plain, decision));
    expect(
      Object.keys(table)
        .filter((name) => name.endsWith('SRV'))
        .sort(),
    ).toEqual(['_etcd-client-ssl._tcp SRV', '_etcd-server-ssl._tcp SRV', '_etcd._tcp SRV']);
  });

  test.each<[DnsFacts['transport'], number]>([
    ['both', 2379],
    ['tls', 2479],
  ])('with the transport %s give old clients the port %i', (transport, port) => {
    const table = asTable(buildDesiredRecords(facts([member(1)], { transport, securePort: 2479 })));
    expect(table['_etcd._tcp SRV']).toEqual([`0 1 ${port} i-00000001.${domain}`]);
  });

  test('give all members the same priority in one region', () => {
    const table = asTable(buildDesiredRecords(facts([member(1, { region: home })])));
    expect(table['_etcd._tcp SRV']).toEqual([`0 1 2379 i-00000001.${domain}`]);
  });

  test('have a TTL from 0 to 2,147,483,647 s', () => {
    const isAllowed = (ttlSeconds: number) => whyUnusable(facts([member(1)], { ttlSeconds })) === null;
    expect([-1, 0, 2_147_483_647, 2_147_483_648].map(isAllowed)).toEqual([false, true, true, false]);
  });

  test('have only IPv4 addresses', () => {
    const fits = (address: string) => listMemberProblems([member(1, { address })]).length === 0;
    expect(['10.0.0.255', '10.0.0.256', '10.0.0', '10.0.0.01'].filter(fits)).toEqual(['10.0.0.255']);
  });

  test('offer no unhealthy or drained member, not even as the last resort', () => {
    const self = new Set(['i-00000001']);
    const known = (healthy: boolean) => [
      knownMember('i-00000001', { region: null, peerUrls: ['http://10.0.0.1:2380'], healthy }),
    ];
    for (const made of [toDnsMembers(known(false), new Set()), toDnsMembers(known(false), self)])
      expect(made).toEqual([member(1, { healthy: false })]);
    expect(toDnsMembers(known(true), self, self)).toEqual([member(1, { healthy: false, drainedButServing: true })]);
  });

  test('follow from the agent’s view of the members', () => {
    const known = (url: string) => [knownMember('i-00000001', { region: null, peerUrls: [url] })];
    const made = (url: string) => toDnsMembers(known(url), new Set());
    expect(made('http://10.0.0.1:2380')).toEqual([member(1)]);
    expect(made('https://10.0.0.1:2380')).toEqual([member(1)]);
    const self = new Set(['i-00000001']);
    const leaving = toDnsMembers(known('http://10.0.0.1:2380'), self);
    expect(leaving).toEqual([member(1, { healthy: false, lastResort: true })]);
    expect(toDnsMembers(known('http://10.0.0.1:2380'), new Set(), self)).toEqual([
      member(1, { healthy: false, drainedButServing: true }),
    ]);
  });

  test.each([
    ['no member', [], {}, /no member is known/],
    ['a member with another name', [member(1, { name: 'www' })], {}, /'www' is not named by its instance/],
    ['no address', [member(1, { address: '' })], {}, /address '' of i-00000001 is not IPv4/],
    ['an invalid IPv4 address', [member(1, { address: '10.0.0.256' })], {}, /is not IPv4/],
    ['a fractional TTL', [member(1)], { ttlSeconds: 1.5 }, /whole number of seconds/],
    ['no zone', [member(1)], { zoneName: '' }, /no name of a hosted zone/],
    ['an invalid cluster name', [member(1)], { cluster: 'a.b' }, /no DNS label/],
  ] as const)('are not created from %s', (_, members, more, reason) => {
    expect(whyUnusable(facts(members, more))).toMatch(reason);
    expect(decideDnsChanges(facts(members, more), [marker, record('i-00000009', 'A', '10.0.0.9')])).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringMatching(reason),
    });
  });
});

describe('a member without a valid name or address', () => {
  test.each<[string, Partial<DnsMember>, RegExp]>([
    ['a name that is no instance id', { name: 'old-1' }, /'old-1' is not named by its instance/],
    ['a name in another case', { name: 'I-00000003' }, /not named by its instance/],
    ['a host name for an address', { address: 'etcd-3.internal' }, /'etcd-3.internal' of i-00000003 is not IPv4/],
    ['an IPv6 address', { address: '[fd00::3]' }, /is not IPv4/],
    ['the name of another member', { name: 'i-00000001', healthy: false }, /two members are named i-00000001/],
  ])('such as %s has no records, and the others have theirs', (_, odd, reason) => {
    const given = [member(1), member(2), member(3, odd)];
    expect(whyUnusable(facts(given))).toBeNull();
    expect(asTable(buildDesiredRecords(facts(given)))).toEqual(
      asTable(buildDesiredRecords(facts([member(1), member(2)]))),
    );
    expect(listMemberProblems(given)).toEqual([expect.stringMatching(reason)]);
  });

  test('is left out if it is foreign, and found by its instance if its URL has a host name', () => {
    const named = knownMember('i-00000001', { region: null, peerUrls: ['http://etcd-1.internal:2380'] });
    const foreign = knownMember('old-1', { peerUrls: ['http://10.0.0.9:2380'], foreign: true });
    const addressOf = (name: string) => (name === 'i-00000001' ? '10.0.0.1' : undefined);
    expect(toDnsMembers([named, foreign], new Set(), new Set(), addressOf)).toEqual([member(1)]);
    const twice = { ...named, peerUrls: ['http://etcd-1.internal:2380', 'http://10.0.0.1:2380'] };
    expect(toDnsMembers([twice], new Set())).toEqual([member(1)]);
  });
});

describe('a change', () => {
  const settled = (members: readonly DnsMember[]) => buildDesiredRecords(facts(members));
  const decide = (members: readonly DnsMember[], zone: readonly RecordSet[], more: Partial<DnsFacts> = {}) =>
    decideDnsChanges(facts(members, more), zone);
  const actions = (decision: DnsDecision) =>
    decision.verdict === 'change' ? decision.batches.flatMap(({ changes }) => actionsOf(changes)) : decision;

  test('is not needed if the records are equal but formatted differently', () => {
    const three = settled([member(1), member(2)]).map((one) => ({
      ...one,
      values: one.values
        .map((value) => (one.type === 'SRV' ? value.toUpperCase().replace(/\.$/, '') : value))
        .reverse(),
    }));
    expect(decide([member(1), member(2)], three).verdict).toBe('inSync');
  });

  test('creates missing records and replaces different ones', () => {
    const zone = settled([member(1), member(2)]).filter(({ name }) => !name.startsWith('i-00000002'));
    expect(actions(decide([member(1), member(2)], zone))).toEqual(['CREATE i-00000002']);
    expect(actions(decide([member(1), member(2, { healthy: false })], settled([member(1), member(2)])))).toEqual([
      'UPSERT _etcd-client._tcp',
      'UPSERT _etcd._tcp',
    ]);
    expect(actions(decide([member(1)], settled([member(1)]), { ttlSeconds: 60 }))).toHaveLength(5);
  });

  test('deletes the address of a member that has left, with its stored values', () => {
    const stale = { ...record('i-0000000f', 'A', '10.0.0.99'), ttlSeconds: 77 };
    const decision = decide([member(1)], [...settled([member(1)]), stale]);
    expect(decision).toMatchObject({
      verdict: 'change',
      batches: [{ changes: [{ action: 'DELETE', recordSet: stale }] }],
    });
  });

  test('keeps the client records and their targets while no member is healthy', () => {
    const zone = settled([member(1), member(2)]);
    const decision = decide([member(2, { healthy: false })], zone);
    expect(actions(decision)).toEqual(['UPSERT _etcd-server._tcp']);
    expect(asTable(changedBy(zone, decision))).toMatchObject({
      '_etcd-client._tcp SRV': [`0 1 2379 i-00000001.${domain}`, `0 1 2379 i-00000002.${domain}`],
      'i-00000001 A': ['10.0.0.1'],
    });
    expect(asTable(changedBy([], decide([member(1, { healthy: false })], [])))).not.toHaveProperty(
      '_etcd-client._tcp SRV',
    );
  });

  test('names no removed member if all serving members are leaving', () => {
    const zone = settled([member(1), member(2), member(3)]);
    const going = { healthy: false, lastResort: true };
    const clientsOf = (members: readonly DnsMember[], before: readonly RecordSet[]) =>
      asTable(changedBy(before, decide(members, before)))['_etcd-client._tcp SRV'];
    const named = (...numbers: number[]) => numbers.map((number) => `0 1 2379 i-0000000${number}.${domain}`);
    // The first member drains itself although no member stays. A member without a record gets none again.
    const drained = changedBy(zone, decide([member(1, { healthy: false }), member(2, going), member(3, going)], zone));
    expect(asTable(drained)['_etcd-client._tcp SRV']).toEqual(named(2, 3));
    expect(clientsOf([member(1, going), member(2, going), member(3, going)], drained)).toEqual(named(2, 3));
    expect(clientsOf([member(3, going), member(4, { learner: true })], drained)).toEqual(named(3));
    expect(clientsOf([member(3, going), member(4)], drained)).toEqual(named(4));
    expect(clientsOf([member(4, { healthy: false })], drained)).toEqual(named(2, 3));
    // A member that serves is better than those that are gone, also after its drain.
    expect(clientsOf([member(1, going)], drained)).toEqual(named(1));
    expect(clientsOf([member(1, { healthy: false, drainedButServing: true })], drained)).toEqual(named(1));
  });

  test.each([
    ['an address at a name of a member', record('i-00000001', 'A', '10.9.9.9')],
    ['a record of any type', record('_etcd-server._tcp', 'TXT', '"mine"')],
    ['an instance that is no member', record('i-0000000e', 'A', '10.9.9.9')],
    ["another cluster's marker", record('_etcd-appliance', 'TXT', ownerText('other'))],
  ])('without the marker is never made over %s', (_, foreign) => {
    expect(decide([member(1)], [foreign])).toMatchObject({
      verdict: 'notOurs',
      reason: expect.stringContaining(foreign.name),
    });
  });

  test.each([
    ['a CNAME', record('i-00000001', 'CNAME', 'elsewhere.')],
    ['a weighted record', { ...record('_etcd-client._tcp', 'SRV', `0 1 2379 a.${domain}`), routing: 'other' as const }],
    ['an alias', { ...record('i-00000001', 'A'), ttlSeconds: null, routing: 'other' as const }],
  ])('skips a name that is taken by %s, and updates all others', (_, foreign) => {
    const decision = decide([member(1), member(2)], [marker, foreign]);
    expect(decision).toMatchObject({ verdict: 'notOurs', reason: expect.stringContaining(foreign.name) });
    const changed = 'batches' in decision ? decision.batches.flatMap(({ changes }) => changes) : [];
    const wanted = settled([member(1), member(2)]).map(({ name }) => name);
    expect(changed.map(({ recordSet }) => recordSet.name).sort()).toEqual(
      wanted.filter((name) => name !== foreign.name && name !== marker.name).sort(),
    );
  });

  test('updates the address of a member while its client records are kept', () => {
    const zone = buildDesiredRecords(facts([member(1)]));
    const decision = decideDnsChanges(facts([member(1, { healthy: false, address: '10.0.0.9' })]), zone);
    expect(asTable(changedBy(zone, decision))).toMatchObject({ 'i-00000001 A': ['10.0.0.9'] });
  });

  test.each<[string, RecordSet[], string]>([
    ['a CNAME', [marker, record('i-00000001', 'CNAME', 'x.')], 'CNAME is a CNAME,'],
    ['an alias', [marker, { ...record('i-00000001', 'A'), routing: 'other' }], 'A is an alias'],
    ['the marker’s text at another name', [record('i-00000001', 'TXT', ...marker.values)], 'no TXT record at'],
    ['the marker’s text with another type', [{ ...marker, type: 'SPF' }], 'no TXT record at'],
  ])('reports %s as a record of another owner', (_what, zone, reason) => {
    const decision = decideDnsChanges(facts([member(1)]), zone);
    expect(decision).toMatchObject({ verdict: 'notOurs', reason: expect.stringContaining(reason) });
  });

  test('ignores other types at its names, and the records of a cluster with a name of the same length', () => {
    const others = [
      record('i-00000001', 'TXT', '"note"'),
      ...buildDesiredRecords(facts([member(2)], { cluster: 'prod' })),
    ];
    const zone = [...buildDesiredRecords(facts([member(1)])), ...others];
    expect(decideDnsChanges(facts([member(1)]), zone).verdict).toBe('inSync');
  });

  test('that removes the cluster deletes the marker last', () => {
    const changes = planRemoval(
      { cluster: 'etcd', regions: ['eu-west-1'] },
      'etcd.internal',
      buildDesiredRecords(facts([member(1)])),
    );
    expect(actionsOf(changes).at(-1)).toBe('DELETE _etcd-appliance');
  });

  test('restores the marker if only values were added to it', () => {
    const zone = settled([member(1)]).map((one) =>
      one.type === 'TXT' ? { ...one, values: [...one.values, '"x"'] } : one,
    );
    expect(actions(decide([member(1)], zone))).toEqual(['UPSERT _etcd-appliance']);
  });

  test('that exceeds a batch is split', () => {
    const label = (number: number) => `i-${number.toString(16).padStart(8, '0')}`;
    const stale = Array.from({ length: 2_500 }, (_, number) => record(label(number + 100), 'A', '10.1.1.1'));
    let zone: readonly RecordSet[] = [...settled([member(1)]), ...stale];
    let batches = 0;
    for (
      let decision = decide([member(1)], zone);
      decision.verdict === 'change' && batches < 5;
      decision = decide([member(1)], zone)
    ) {
      zone = changedBy(zone, decision);
      batches += 1;
    }
    expect([batches, asTable(zone)]).toEqual([3, asTable(settled([member(1)]))]);
  });
});

describe('in two regions', () => {
  const three = [member(1, { region: home }), member(2, { region: home }), member(3, { region: away })];
  const decide = (members: readonly DnsMember[], zone: readonly RecordSet[], more: Partial<DnsFacts> = twoRegions) =>
    decideDnsChanges(facts(members, more), zone);
  const to = (priority: number, number: number, port = 2379) => `${priority} 1 ${port} i-0000000${number}.${domain}`;

  test('clients get all members, those of their own region first; other records are as in one region', () => {
    const sets = buildDesiredRecords(facts(three, twoRegions));
    for (const label of ['_etcd-client._tcp', '_etcd._tcp'])
      expect(near(sets, label)).toEqual({
        [home]: [to(0, 1), to(0, 2), to(10, 3)],
        [away]: [to(0, 3), to(10, 1), to(10, 2)],
      });
    const others = (all: readonly RecordSet[]) => all.filter(({ name }) => !/^_etcd(-client)?\._tcp/.test(name));
    expect(others(sets)).toEqual(others(buildDesiredRecords(facts(three))));
    expect(sets.flatMap(({ routing }) => (typeof routing === 'string' ? [] : [routing]))).toEqual(
      [home, away, home, away].map((region) => ({ setIdentifier: region, region })),
    );
  });

  test('a region without a healthy member gets the others; a member of an unknown region comes last in both', () => {
    const lost = [
      member(1, { region: home }),
      member(2, { region: null }),
      member(3, { region: away, healthy: false }),
    ];
    expect(near(buildDesiredRecords(facts(lost, twoRegions)), '_etcd-client._tcp')).toEqual({
      [home]: [to(0, 1), to(10, 2)],
      [away]: [to(10, 1), to(10, 2)],
    });
  });

  test('the change from one region to two, and back, is one batch that never leaves a name without records', () => {
    const simple = changedBy([], decide(three, [], {}));
    const actions = (decision: DnsDecision) =>
      batchesOf(decision).flatMap(({ changes }) => actionsOf(changes, formatSetTitle));
    const apart = decide(three, simple);
    const services = ['_etcd-client', '_etcd'].map((label) => `${label}._tcp.${domain} SRV`);
    expect(actions(apart)).toEqual(
      services.flatMap((title) => [`DELETE ${title}`, `CREATE ${title} ${home}`, `CREATE ${title} ${away}`]),
    );
    const routed = changedBy(simple, apart);
    const together = decide(three, routed, {});
    expect(actions(together)).toEqual(
      services.flatMap((title) => [`DELETE ${title} ${away}`, `DELETE ${title} ${home}`, `CREATE ${title}`]),
    );
    expect(changedBy(routed, together)).toEqual(simple);
  });

  test('client records stay while no member serves, except for members that have left', () => {
    const zone = changedBy([], decide(three, []));
    expect(
      decide(
        three.map((one) => ({ ...one, healthy: false })),
        zone,
      ).verdict,
    ).toBe('inSync');
    const leaving = { healthy: false, lastResort: true };
    const last = three.map((one, index) => ({ ...one, ...(index === 0 ? { healthy: false } : leaving) }));
    expect(near(changedBy(zone, decide(last, zone)), '_etcd-client._tcp')).toEqual({
      [home]: [to(0, 2), to(10, 3)],
      [away]: [to(0, 3), to(10, 2)],
    });
    // The regions in the settings do not matter.
    expect(near(changedBy(zone, decide(last, zone, {})), '_etcd-client._tcp')).toHaveProperty(away);
  });

  test.each([
    ['at a name of peers', '_etcd-server._tcp', away],
    ['with an identifier of its own', '_etcd-client._tcp', 'mine'],
  ])('a set with latency routing %s belongs to another owner', (_, label, setIdentifier) => {
    const foreign = { ...record(label, 'SRV', to(0, 1)), routing: { setIdentifier, region: away } };
    expect(decide(three, [marker, foreign])).toMatchObject({
      verdict: 'notOurs',
      reason: expect.stringContaining(foreign.name),
    });
  });

  test('a batch that Route 53 may reject is separate and last, until the zone proves support', () => {
    const batches = (decision: DnsDecision) =>
      batchesOf(decision).map(({ changes, doubtful }) => [doubtful, ...actionsOf(changes)]);
    const services = (action: string, sets: number) =>
      ['_etcd-client._tcp', '_etcd._tcp'].flatMap((label) => Array<string>(sets).fill(`${action} ${label}`));
    const addresses = ['i-00000001', 'i-00000002', 'i-00000003'].map((label) => `CREATE ${label}`);
    expect(batches(decide(three, []))).toEqual([
      [false, 'CREATE _etcd-appliance', 'CREATE _etcd-server._tcp', ...addresses],
      [true, ...services('CREATE', 2)],
    ]);
    // Both AWS documents allow one value in each set.
    expect(batches(decide(three.slice(0, 1), []))).toHaveLength(1);
    const proven = changedBy([], decide(three, []));
    expect(batches(decide(three.slice(1), proven))).toEqual([
      [false, 'UPSERT _etcd-server._tcp', ...services('UPSERT', 2), 'DELETE i-00000001'],
    ]);
  });

  test('the address of a member that has left is deleted with the services that name it', () => {
    const simple = changedBy([], decide(three, [], {}));
    const decision = decide(three.slice(1), [...simple, record('i-0000000f', 'A', '10.0.0.99')]);
    const gone = (batch: Batch) =>
      batch.changes.filter(({ action, recordSet }) => action === 'DELETE' && recordSet.type === 'A');
    expect(batchesOf(decision).map((batch) => gone(batch).length)).toEqual([1, 1]);
    const [first, last] = batchesOf(decision);
    expect(first?.changes.at(-1)?.recordSet.name).toBe(`i-0000000f.${domain}`);
    expect(last?.changes.at(-1)?.recordSet.name).toBe(`i-00000001.${domain}`);
  });

  test('services change their names in one batch, even if it may be rejected', () => {
    const single = [member(1, { region: home })];
    const zone = changedBy([], decide(single, []));
    const decision = decide(three, zone, { ...twoRegions, transport: 'tls' });
    const [, last] = batchesOf(decision);
    expect(actionsOf(last?.changes ?? [])).toEqual(
      expect.arrayContaining(['DELETE _etcd-client._tcp', 'CREATE _etcd-client-ssl._tcp', 'UPSERT _etcd._tcp']),
    );
  });

  test('a change that does not fit into a batch is left for the next one', () => {
    const label = (number: number) => `i-${number.toString(16).padStart(8, '0')}`;
    const crowd = Array.from({ length: 140 }, (_, number) => ({
      ...member(1, { region: number % 2 === 0 ? home : away }),
      name: label(number + 1),
      address: `10.0.${number >> 8}.${number & 255}`,
    }));
    let zone = changedBy([], decide(crowd, [], {}));
    let batches = 0;
    const services = /^_etcd(-client)?\._tcp/;
    for (
      let decision = decide(crowd, zone);
      decision.verdict === 'change' && batches < 5;
      decision = decide(crowd, zone)
    ) {
      zone = changedBy(zone, decision);
      batches += 1;
      const sets = zone.filter(({ name }) => services.test(name));
      for (const { name, routing } of sets)
        expect(sets.filter((one) => one.name === name)).toHaveLength(routing === 'simple' ? 1 : 2);
    }
    expect(batches).toBe(2);
  });
});

describe('for any records in the zone', () => {
  const someMember = fc.record({
    number: fc.integer({ min: 1, max: 7 }),
    healthy: fc.boolean(),
    learner: fc.boolean(),
    started: fc.boolean(),
    region: fc.constantFrom(home, away, null),
  });
  const someMembers = fc
    .uniqueArray(someMember, { selector: ({ number }) => number, maxLength: 7 })
    .map((list) =>
      list.map(({ number, started, ...more }) => member(number, { ...more, ...(started ? {} : { name: '' }) })),
    );
  const someFacts = fc
    .record({
      members: someMembers,
      transport: fc.constantFrom('plain' as const, 'both' as const, 'tls' as const),
      ttlSeconds: fc.constantFrom(10, 60),
      regions: fc.constantFrom<readonly string[]>([home], [home, away], [away, home], [home, 'eu-north-1']),
    })
    .map(({ members, ...more }) => facts(members, more));
  const labels = [
    '_etcd-server._tcp',
    '_etcd-client-ssl._tcp',
    '_etcd._tcp',
    'i-00000001',
    'i-0000000c',
    'www',
    'i-00000001.other',
  ];
  const someRecord = fc.oneof(
    fc.record({
      name: fc.constantFrom(...labels).map((label) => `${label}.${domain}`),
      type: fc.constant('A'),
      values: fc.constant(['10.7.7.7']),
    }),
    fc.record({
      name: fc.constantFrom(...labels).map((label) => `${label}.${domain}`),
      type: fc.constant('TXT'),
      values: fc.constant(['"hello"']),
    }),
    fc.record({
      name: fc
        .constantFrom('_etcd-client._tcp', '_etcd-server-ssl._tcp', '_other._tcp')
        .map((label) => `${label}.${domain}`),
      type: fc.constant('SRV'),
      values: fc
        .uniqueArray(fc.integer({ min: 1, max: 9 }), { minLength: 1, maxLength: 3 })
        .map((numbers) => numbers.map((number) => `0 1 2379 i-0000000${number}.${domain}`)),
    }),
    fc.record({
      name: fc.constantFrom('_etcd-client._tcp.two.etcd.internal.', 'i-00000001.two.etcd.internal.', 'etcd.internal.'),
      type: fc.constant('A'),
      values: fc.constant(['10.8.8.8']),
    }),
  );
  /** Client services as a cluster in two regions leaves them, one of them for a third region. */
  const apart = (one: RecordSet): readonly RecordSet[] =>
    one.name.startsWith('_etcd-client') && one.type === 'SRV'
      ? [home, 'eu-south-1'].map((region) => ({ ...one, routing: { setIdentifier: region, region } }))
      : [one];
  const someZone = fc
    .tuple(
      fc.uniqueArray(
        someRecord.map((one): RecordSet => ({ ...one, ttlSeconds: 30, routing: 'simple' })),
        {
          selector: ({ name, type }) => `${name} ${type}`,
          maxLength: 8,
        },
      ),
      fc.boolean(),
      fc.constantFrom('ours', 'none', 'other'),
    )
    .map(([some, routed, owner]): RecordSet[] => {
      const records = routed ? some.flatMap(apart) : some;
      return owner === 'none'
        ? records
        : [...records, { ...marker, values: [ownerText(owner === 'ours' ? 'etcd' : 'other')] }];
    });
  const isOurs = (zone: readonly RecordSet[]) =>
    zone.some(({ name, values }) => name === marker.name && values.includes(ownerText('etcd')));

  test('the batches are valid for Route 53, and the next decision changes nothing', () => {
    forAll(someFacts, someZone, (given, zone) => {
      const decision = decideDnsChanges(given, zone);
      const changed = changedBy(zone, decision);
      const again = decideDnsChanges(given, changed);
      if (decision.verdict === 'change') expect(again.verdict).toBe('inSync');
      else expect(changed).toBe(zone);
      for (const { values } of changed) expect(values.length).toBeGreaterThan(0);
    });
  });

  test('records of other owners stay; without the marker, no record is created unless all names are free', () => {
    forAll(someFacts, someZone, (given, zone) => {
      const decision = decideDnsChanges(given, zone);
      const ours = isOurs(zone);
      const kinds = { marker: 'TXT', server: 'SRV', client: 'SRV', member: 'A' } as const;
      const isMine = ({ name, type }: RecordSet) => {
        const kind = classifyName(name, domain);
        return kind !== null && kinds[kind] === type;
      };
      const others = (sets: readonly RecordSet[]) =>
        sets
          .filter((one) => !isMine(one))
          .map((one) => `${one.name} ${one.type} ${one.values}`)
          .sort();
      expect(others(changedBy(zone, decision))).toEqual(others(zone));
      const taken = zone.some(({ name }) => classifyName(name, domain) !== null);
      if (decision.verdict === 'change') expect(ours || !taken).toBe(true);
      if (!ours && taken) expect(['notOurs', 'unknown']).toContain(decision.verdict);
    });
  });

  test('clients get only healthy voters, and every service has a target with an address', () => {
    forAll(someFacts, someFacts, (before, now) => {
      const first = changedBy([], decideDnsChanges(before, []));
      const zone = changedBy(first, decideDnsChanges(now, first));
      const names = new Set(zone.filter(({ type }) => type === 'A').map(({ name }) => name));
      const targets = (label: string) =>
        zone
          .filter(({ name }) => name.startsWith(label))
          .flatMap(({ values }) => values.map((value) => value.split(' ')[3] ?? ''));
      for (const target of targets('_etcd')) if (target.endsWith(domain)) expect(names).toContain(target);
      const serving = now.members.filter(({ name, healthy, learner }) => name !== '' && healthy && !learner);
      if (serving.length > 0)
        expect(new Set(targets('_etcd-client'))).toEqual(new Set(serving.map(({ name }) => `${name}.${domain}`)));
    });
  });

  test('if the doubtful batch is rejected, clients keep their records, and only that batch remains', () => {
    forAll(someFacts, someFacts, fc.boolean(), (before, now, empty) => {
      const zone = empty ? [] : changedBy([], decideDnsChanges(before, []));
      const decision = decideDnsChanges(now, zone);
      const batches = batchesOf(decision);
      expect(batches.slice(0, -1).some(({ doubtful }) => doubtful)).toBe(false);
      const taken = batches.filter(({ doubtful }) => !doubtful).reduce(changedByBatch, zone);
      const doubtful = batches.find((batch) => batch.doubtful);
      if (doubtful === undefined) return;
      const services = (sets: readonly RecordSet[]) =>
        sets.filter(({ name }) => classifyName(name, domain) === 'client');
      expect(services(taken)).toEqual(services(zone));
      const names = new Set(taken.filter(({ type }) => type === 'A').map(({ name }) => name));
      for (const { values } of taken.filter(({ type }) => type === 'SRV'))
        for (const value of values) expect(names).toContain(value.split(' ')[3]);
      expect(decideDnsChanges(now, taken)).toMatchObject({ verdict: 'change', batches: [doubtful] });
      expect(decideDnsChanges(now, changedByBatch(taken, doubtful)).verdict).toBe('inSync');
    });
  });

  test('a removal deletes all records of the cluster and no others', () => {
    forAll(someFacts, someZone, (given, zone) => {
      const changed = changedBy(zone, decideDnsChanges(given, zone));
      const removal = planRemoval({ cluster: 'etcd', regions: ['eu-west-1'] }, 'etcd.internal', changed);
      if (!isOurs(changed)) return expect(removal).toEqual([]);
      const left = fromSdk(changedRecordSets(zoneOf(changed), changesOf(removal)));
      expect(
        left.filter(
          ({ name, type }) =>
            classifyName(name, domain) !== null && type !== 'TXT' && !(type === 'A' && name.startsWith('_')),
        ),
      ).toEqual([]);
      expect(isOurs(left)).toBe(false);
      const kept = (sets: readonly RecordSet[]) =>
        sets
          .filter(({ name }) => classifyName(name, domain) === null)
          .sort((a, b) => `${a.name} ${a.type}`.localeCompare(`${b.name} ${b.type}`));
      expect(kept(left)).toEqual(kept(changed));
    });
  });
});

describe('a name', () => {
  test.each([
    ['Example.ORG', 'example.org.'],
    ['example.org.', 'example.org.'],
    ['*.example.org', '\\052.example.org.'],
    ['\\052.example.org.', '\\052.example.org.'],
    ['\\101b.example.org', 'ab.example.org.'],
    ['a\\056b.example.org', 'a\\056b.example.org.'],
    ['_etcd-client._tcp.example.org', '_etcd-client._tcp.example.org.'],
  ])('%s is kept as %s', (name, canonical) => expect(canonicalName(name)).toBe(canonical));

  test('is within its domain by whole labels', () => {
    expect(isWithin('a.example.org.', 'example.org.')).toBe(true);
    expect(isWithin('example.org.', 'example.org.')).toBe(true);
    expect(isWithin('not-example.org.', 'example.org.')).toBe(false);
  });

  test('sorts directly after its domain, as in a listing', () => {
    const label = fc.stringMatching(/^[a-z0-9_-]{1,4}$/);
    const name = fc.array(label, { minLength: 1, maxLength: 4 }).map((parts) => canonicalName(parts.join('.')));
    forAll(fc.array(name, { maxLength: 20 }), name, (names, top) => {
      const sorted = [top, ...names].sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : Number(sortKey(a) > sortKey(b))));
      const inside = sorted.map((one) => isWithin(one, top));
      expect(inside.slice(inside.indexOf(true), inside.lastIndexOf(true) + 1)).not.toContain(false);
      expect(sorted[inside.indexOf(true)]).toBe(top);
    });
  });

  test('of a cluster is below its zone', () => expect(clusterDomain('one', 'example.org.')).toBe('one.example.org.'));
});
