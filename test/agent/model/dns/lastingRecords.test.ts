/** The names that last as long as the cluster, in a zone that changes by the rules of the local Route 53. */

import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { listOwnedNames } from '#model/dns/advertisedName.ts';
import type { RecordChange } from '#model/dns/dnsBatches.ts';
import { decideDnsChanges, planRemoval } from '#model/dns/dnsChanges.ts';
import { classifyName, type DnsFacts, type DnsMember, ownerText, type RecordSet } from '#model/dns/dnsRecords.ts';
import { endpointNames, lastingNames } from '#model/dns/endpointNames.ts';
import { changedRecordSets } from '../../../../infra/local/aws/route53/changes.ts';
import { forAll } from '../../../forAll.ts';
import { changesOf, fromSdk, zoneOf } from './dnsZone.ts';

const domain = 'etcd.etcd.internal.';
const [home, away] = ['eu-west-1', 'eu-central-1'];
const member = (number: number, more: Partial<DnsMember> = {}): DnsMember => ({
  name: `i-0000000${number}`,
  address: `10.0.0.${number}`,
  healthy: true,
  learner: false,
  region: home,
  zone: `zone-${number % 3}`,
  certified: lastingNames(domain),
  ...more,
});
const members = (...numbers: number[]) => numbers.map((number) => member(number));
const down = { healthy: false };
const record = (name: string, type: string, ...values: string[]): RecordSet => ({
  name,
  type,
  values,
  ttlSeconds: 10,
  routing: 'simple',
});

function hostedZone(sets: readonly RecordSet[] = []) {
  const apply = (changes: readonly RecordChange[]) => {
    zone.sets = fromSdk(changedRecordSets(zoneOf(zone.sets), changesOf(changes)));
  };
  /** The last part of each address, as a client in this region gets them. */
  const hosts = (name: string, region = home) =>
    zone.sets
      .filter((one) => one.name === name && one.type === 'A')
      .filter(({ routing }) => typeof routing === 'string' || routing.region === region)
      .flatMap(({ values }) => values.map((value) => Number(value.split('.')[3])));
  const zone = {
    sets,
    apply,
    all: (region = home) => hosts(domain, region),
    endpoints: (region = home) => endpointNames(domain).flatMap((name) => hosts(name, region)),
    round(members: readonly DnsMember[], more: Partial<DnsFacts> = {}) {
      const facts = { cluster: 'etcd', zoneName: 'etcd.internal', ttlSeconds: 10, securePort: 2379 };
      const decision = decideDnsChanges({ ...facts, transport: 'tls', regions: [home], members, ...more }, zone.sets);
      for (const { changes } of 'batches' in decision ? decision.batches : []) apply(changes);
      return decision;
    },
  };
  return zone;
}

function zoneWith(first: readonly DnsMember[], more: Partial<DnsFacts> = {}) {
  const zone = hostedZone();
  zone.round(first, more);
  return zone;
}

test.each([
  ['one member', members(1), [1], [1, 1, 1]],
  ['three members', members(1, 2, 3), [1, 2, 3], [1, 2, 3]],
  ['members that share a zone', members(1, 2, 4, 5, 6), [1, 2, 4, 5, 6], [1, 2, 6]],
  ['a learner and a member that is down', [member(1, { learner: true }), member(2, down), member(3)], [3], [3, 3, 3]],
])('a new cluster with %s has all four names', (_, given, all, endpoints) => {
  const zone = zoneWith(given);
  expect([zone.all(), zone.endpoints()]).toEqual([all, endpoints]);
});

test('only the name of an unhealthy member moves, and it returns with the member', () => {
  const zone = zoneWith(members(1, 2, 3));
  zone.round([member(1), member(2, down), member(3)]);
  expect([zone.all(), zone.endpoints()]).toEqual([
    [1, 3],
    [1, 3, 3],
  ]);
  zone.round(members(1, 2, 3));
  expect(zone.endpoints().toSorted()).toEqual([1, 2, 3]);
});

test('names stay when members are added, and are spread one at a time', () => {
  const zone = zoneWith(members(4));
  const different = [1, 2, 3].map(() => {
    zone.round(members(2, 3, 4));
    return new Set(zone.endpoints()).size;
  });
  expect(different).toEqual([2, 3, 3]);
  const before = zone.endpoints();
  zone.round(members(1, 2, 3, 4, 5));
  expect(zone.endpoints()).toEqual(before);
});

test('without a healthy voter the names keep their addresses, and they move to the next one', () => {
  const zone = zoneWith(members(1, 2, 3));
  zone.round([1, 2, 3].map((number) => member(number, down)));
  expect([zone.all(), zone.endpoints()].flat()).toEqual([1, 2, 3, 1, 2, 3]);
  zone.round(members(7));
  expect([zone.all(), zone.endpoints()].flat()).toEqual([7, 7, 7, 7]);
});

test('while all members leave, the names follow those that have not drained', () => {
  const zone = zoneWith(members(1, 2, 3));
  const leaving = (number: number) => member(number, { ...down, lastResort: true });
  zone.round([member(1, down), leaving(2), leaving(3)]);
  // The leader's agent does not know that the first member has drained.
  zone.round([1, 2, 3].map(leaving));
  expect([zone.all(), [...new Set(zone.endpoints())].sort()].flat()).toEqual([2, 3, 2, 3]);
});

describe('with TLS', () => {
  const old = { certified: [domain] };
  test('an endpoint name waits for a certificate that has it', () => {
    const zone = zoneWith([member(1, old), member(2, old), member(3, { certified: null })]);
    expect([zone.all(), zone.endpoints()]).toEqual([[1, 2], []]);
    zone.round([member(1, old), member(2), member(3, old)]);
    expect(zone.endpoints()).toEqual([2, 2, 2]);
  });

  test('a member whose certificate could not be read keeps its name', () => {
    const zone = zoneWith(members(1, 2, 3));
    expect(zone.round([member(1, { certified: null }), member(2), member(3)]).verdict).toBe('inSync');
  });

  test('off, no certificate is needed', () => {
    expect(zoneWith([member(1, { certified: null })], { transport: 'plain' }).endpoints()).toEqual([1, 1, 1]);
  });
});

describe('in two regions', () => {
  const regions = [home, away];
  const far = (number: number, more = {}) => member(number, { region: away, ...more });
  test('a client gets the voters of its region, and the others only if it has none', () => {
    const zone = zoneWith(members(1, 2, 3));
    zone.round([...members(1, 2, 3), far(4), far(5)], { regions });
    expect([zone.all(), zone.endpoints(), zone.all(away), [...new Set(zone.endpoints(away))].sort()]).toEqual([
      [1, 2, 3],
      [1, 2, 3],
      [4, 5],
      [4, 5],
    ]);
    zone.round([...members(1, 2, 3), far(4, down), far(5, down)], { regions });
    expect([zone.all(away), zone.endpoints(away).toSorted()].flat()).toEqual([1, 2, 3, 1, 2, 3]);
  });
});

describe('in three regions', () => {
  const regions = [home, away, 'eu-north-1'];
  const listed = { regions, wantedRegions: regions };
  const placeMembers = (layout: readonly number[]): readonly DnsMember[] =>
    layout
      .flatMap((count, at) => Array.from({ length: count }, () => regions[at] ?? null))
      .map((region, at) => member(at + 1, { region, zone: `${region}-${at % 3}` }));
  const layouts = fc.constantFrom([1, 1, 1], [2, 2, 1], [2, 1, 2], [3, 2, 2], [3, 1, 1], [3, 3, 1]);
  const findMember = (given: readonly DnsMember[], number: number) =>
    given.find(({ address }) => address === `10.0.0.${number}`);

  test('after any failures, each region has healthy endpoints in two regions, and its own name stays regional', () =>
    forAll(layouts, fc.array(fc.array(fc.nat(6), { maxLength: 3 }), { maxLength: 6 }), (layout, failures) => {
      const all = placeMembers(layout);
      const zone = zoneWith(all, listed);
      for (const failed of [...failures, []]) {
        const now = all.map((one, at) => ({ ...one, healthy: !failed.includes(at) }));
        zone.round(now, listed);
        const serving = new Set(now.filter(({ healthy }) => healthy).map(({ region }) => region));
        if (serving.size < 2) continue;
        for (const region of regions) {
          const targets = zone.endpoints(region).map((number) => findMember(now, number));
          expect(targets.map((one) => one?.healthy)).toEqual([true, true, true]);
          expect(new Set(targets.map((one) => one?.region)).size).toBeGreaterThan(1);
          if (!serving.has(region)) continue;
          expect(targets.filter((one) => one?.region === region)).toHaveLength(2);
          expect(new Set(zone.all(region).map((number) => findMember(now, number)?.region))).toEqual(new Set([region]));
        }
      }
    }));

  test('no endpoint returns to a member that it has left while one member is replaced', () =>
    forAll(layouts, fc.nat(), fc.constantFrom('rotated', 'terminated', 'lost'), (layout, choice, how) => {
      const all = placeMembers(layout);
      const old = all[choice % all.length] as DnsMember;
      const others = all.filter((one) => one !== old);
      const successor = member(9, { region: old.region, zone: old.zone ?? null });
      const [learner, leaving] = [
        { ...successor, learner: true },
        { ...old, ...down, lastResort: true },
      ];
      const steps = {
        rotated: [[old, learner], [old, successor], [leaving, successor], [successor]],
        terminated: [[leaving], [leaving, learner], [leaving, successor], [successor]],
        lost: [[{ ...old, ...down }], [], [learner], [successor]],
      }[how];
      const zone = hostedZone();
      const settle = (replaced: readonly DnsMember[]) =>
        [1, 2, 3].map(() => {
          zone.round([...others, ...replaced], listed);
          return regions.map((region) => zone.endpoints(region));
        });
      const history = [...settle([old]).slice(-1), ...steps.flatMap(settle)];
      for (const [at, region] of regions.entries()) {
        const rounds = history.map((endpoints) => endpoints[at] ?? []);
        const [first = [], ...later] = rounds;
        const findRegion = (number: number) => findMember([...all, successor], number)?.region;
        for (const endpoints of rounds) expect(new Set(endpoints.map(findRegion)).size).toBeGreaterThan(1);
        for (const name of [0, 1, 2]) {
          const moves = rounds.map((one) => one[name]).filter((one, round, path) => one !== path[round - 1]);
          expect(moves).toEqual([...new Set(moves)]);
          const isUnaffected = region !== old.region && findMember(all, first[name] ?? 0) !== old;
          if (isUnaffected) expect(later.filter((one) => one[name] !== first[name])).toEqual([]);
        }
      }
    }));

  test('the endpoints leave their region with the first voter of the third one, and return with its last', () => {
    const pair = placeMembers([2, 1]);
    const third = member(4, { region: 'eu-north-1' });
    const zone = zoneWith(pair, { regions: [home, away] });
    const readSpans = (given: readonly DnsMember[], wantedRegions: readonly string[]) => {
      zone.round(given, { regions, wantedRegions });
      return [home, away].map((region) =>
        zone.endpoints(region).some((one) => findMember(given, one)?.region !== region),
      );
    };
    expect(readSpans(pair, [home, away])).toEqual([false, false]);
    expect(readSpans([...pair, { ...third, learner: true }], regions)).toEqual([false, false]);
    expect(readSpans([...pair, third], regions)).toEqual([true, true]);
    expect(readSpans(pair, [home, away])).toEqual([false, false]);
  });

  test('clients that all get the same answer have endpoints in two regions too', () => {
    const all = placeMembers([3, 1, 1]);
    const targets = zoneWith(all, { wantedRegions: regions }).endpoints();
    expect(new Set(targets.map((number) => findMember(all, number)?.region)).size).toBeGreaterThan(1);
  });
});

describe('under the lock', () => {
  test("the lasting names and the clients' services follow the members, and no other record changes", () => {
    const zone = zoneWith(members(1, 2, 3));
    const others = () =>
      zone.sets.filter(({ name }) => !lastingNames(domain).includes(name) && classifyName(name, domain) !== 'client');
    const before = others();
    zone.round([member(1, down), ...members(2, 3)], { paused: true });
    expect([zone.all(), zone.endpoints().includes(1), others()]).toEqual([[2, 3], false, before]);
    expect(services(zone.sets)).toEqual(services(zoneWith([member(1, down), ...members(2, 3)]).sets));
  });

  const services = (sets: readonly RecordSet[]) => sets.filter(({ name }) => classifyName(name, domain) === 'client');

  test.each([{}, { regions: ['eu-west-1', 'eu-central-1'] }])(
    'a healthy voter returns to the services, with its address: %j',
    (more) => {
      const zone = zoneWith([member(1, down), member(2)], more);
      zone.round(members(1, 2, 3), { ...more, paused: true });
      const unlocked = zoneWith(members(1, 2, 3), more).sets;
      expect(services(zone.sets)).toEqual(services(unlocked));
      expect(zone.sets).toEqual(
        expect.arrayContaining(unlocked.filter(({ name }) => classifyName(name, domain) === 'member')),
      );
    },
  );

  test('the services keep their names and ports, whichever transport the writer has seen last', () => {
    const zone = zoneWith(members(1, 2, 3));
    const before = services(zone.sets);
    zone.round(members(1, 2, 3), { paused: true, transport: 'both', securePort: 2381 });
    expect(services(zone.sets)).toEqual(before);
  });

  test('without a healthy voter, the services stay', () => {
    const zone = zoneWith(members(1, 2));
    const before = services(zone.sets);
    zone.round([member(1, down), member(2, down)], { paused: true });
    expect(services(zone.sets)).toEqual(before);
  });

  test('no name is created before the marker, without which it would outlive the stack', () => {
    expect(zoneWith(members(1), { paused: true }).sets).toEqual([]);
  });
});

describe.each([domain, `endpoint-2.${domain}`])('a record of the operator at %s', (name) => {
  test.each([record(name, 'A', '10.0.0.1'), record(name, 'CNAME', 'lb.example.')])(
    'of type $type is reported, stays beside all other records, and outlives the stack',
    (own) => {
      const zone = hostedZone([own]);
      zone.round(members(1, 2, 3));
      const { verdict, taken, actual } = zone.round(members(1, 2, 3));
      expect([verdict, taken]).toEqual(['inSync', [expect.stringContaining(name)]]);
      expect(lastingNames(domain).filter((one) => !actual.some((set) => set.name === one))).toEqual([name]);
      zone.apply(planRemoval({ cluster: 'etcd', regions: ['eu-west-1'] }, 'etcd.internal', zone.sets));
      expect(zone.sets).toEqual([own]);
    },
  );

  test('is not reported once its marker has another text, and stays', () => {
    const own = [record(name, 'A', '10.0.0.9'), record(`_owner.${name}`, 'TXT', '"operator"')];
    const zone = hostedZone(own);
    expect(zone.round(members(1, 2, 3)).taken).toEqual([]);
    zone.apply(planRemoval({ cluster: 'etcd', regions: ['eu-west-1'] }, 'etcd.internal', zone.sets));
    expect(zone.sets).toEqual(own);
  });
});

test('after any history, the names exist, point to healthy voters, and settle as far apart as possible', () => {
  const state = fc.record({ healthy: fc.boolean(), zone: fc.constantFrom('a', 'b', 'c') });
  const cluster = fc.array(state, { minLength: 1, maxLength: 7 }).map((all) => all.map((one, at) => member(at, one)));
  forAll(fc.array(cluster, { minLength: 1, maxLength: 4 }), (history) => {
    const zone = zoneWith(members(1, 2, 3));
    for (const now of history) {
      zone.round(now);
      expect(zone.endpoints()).toHaveLength(3);
      if (now.some(({ healthy }) => healthy)) expect(zone.endpoints().every((host) => now[host]?.healthy)).toBe(true);
    }
    const last = history.at(-1) ?? [];
    expect([1, 2, 3, 4].map(() => zone.round(last).verdict).at(-1)).toBe('inSync');
    const healthy = last.filter((one) => one.healthy);
    const spread = (some: readonly (DnsMember | undefined)[]) =>
      [new Set(some), new Set(some.map((one) => one?.zone))].map(({ size }) => Math.min(size, 3));
    if (healthy.length > 0) expect(spread(zone.endpoints().map((host) => last[host]))).toEqual(spread(healthy));
  });
});

describe('a clone that takes over the names', () => {
  const source = { cluster: 'etcd', regions: [home] };
  const clone = { cluster: 'etcd', regions: ['eu-west-3'], takeoverRequestedAt: '2026-12-17T10:00:00.000Z' };
  const [old, cloned] = [members(1, 2, 3), members(4, 5, 6)];

  test.each([
    ['in one region', source, clone],
    ['from two regions', { ...source, regions: [home, away] }, clone],
    ['to two regions', source, { ...clone, regions: ['eu-west-3', home] }],
    ['under the lock', source, { ...clone, paused: true }],
  ])('%s keeps them when the source returns or is deleted', (_, from, to) => {
    const zone = zoneWith(old, from);
    zone.round(cloned, to);
    // Earlier releases accept only this value.
    expect(zone.sets.flatMap(({ values }) => values)).not.toContain(ownerText('etcd'));
    expect(zone.round(old, from)).toMatchObject({ verdict: 'notOurs', batches: [] });
    expect(planRemoval(from, 'etcd.internal', zone.sets)).toEqual([]);
    expect(listOwnedNames(from, 'etcd.internal', zone.sets)).toEqual([]);
    expect([...zone.all(), ...zone.endpoints()]).toEqual([4, 5, 6, 4, 5, 6]);
    expect(zone.round(cloned, to).verdict).toBe('inSync');
  });

  test('keeps them without the setting, and deletes them with its stack', () => {
    const zone = zoneWith(cloned, clone);
    const later = { ...clone, takeoverRequestedAt: undefined };
    zone.round(members(4, 5, 7), later);
    zone.round(old, source);
    expect(zone.all()).toEqual([4, 5, 7]);
    zone.apply(planRemoval(later, 'etcd.internal', zone.sets));
    expect(zone.sets).toEqual([]);
  });

  test('loses them to a later clone for good', () => {
    const zone = zoneWith(cloned, clone);
    zone.round(members(7, 8, 9), { ...source, takeoverRequestedAt: '2026-12-18T10:00:00.000Z' });
    expect(zone.round(cloned, clone).verdict).toBe('notOurs');
    expect(zone.all()).toEqual([7, 8, 9]);
  });

  test('changes nothing until a member serves', () => {
    const zone = zoneWith(old);
    zone.round([member(4, down), member(5, { learner: true })], clone);
    expect(zone.round(old).verdict).toBe('inSync');
  });

  test("takes none of an operator's names", () => {
    const reserved = [record(domain, 'A', '10.0.0.99'), record(`_owner.${domain}`, 'TXT', '"operator"')];
    const zone = hostedZone(reserved);
    zone.round(cloned, clone);
    expect(zone.sets).toEqual(expect.arrayContaining(reserved));
    const foreign = hostedZone([record(`_etcd._tcp.${domain}`, 'SRV', '0 1 2379 other.example.')]);
    expect(foreign.round(cloned, clone)).toMatchObject({ verdict: 'notOurs', batches: [] });
  });
});
