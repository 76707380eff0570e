/** Two regions' networks: which calls connect them, and which remove the connection. */

import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { PeeringConnection, RegionNetwork, Route } from '../../../../tasks/aws/networks.ts';
import {
  liveStatuses,
  type PeeringCall,
  type PeeringFacts,
  type PeeringPlan,
} from '../../../../tasks/cluster/decide/peering.ts';
import { connectionPlan } from '../../../../tasks/deploy/decide/connectionPlan.ts';
import { disconnectionPlan } from '../../../../tasks/deploy/decide/disconnectionPlan.ts';
import { forMany } from '../../../forAll.ts';

const homeBlocks = ['10.42.3.0/24', '10.42.4.0/24'];
const otherBlocks = ['10.43.3.0/24', '10.43.4.0/24', '10.43.5.0/24'];
const nat: Route = { destination: '0.0.0.0/0', target: 'nat-1', active: true };

function network(name: 'home' | 'other', more: Partial<RegionNetwork> = {}): RegionNetwork {
  const [block, memberBlocks] = name === 'home' ? ['10.42.0.0/16', homeBlocks] : ['10.43.0.0/16', otherBlocks];
  const tables = memberBlocks.map((_, index) => ({ id: `rtb-${name}-${index}`, routes: [nat] }));
  return { region: `${name}-region`, vpcId: `vpc-${name}`, blocks: [block], memberBlocks, tables, ...more };
}

function facts(more: Partial<PeeringFacts> = {}): PeeringFacts {
  const none = { connections: [], zoneVpcs: ['vpc-home'] };
  return { home: network('home'), other: network('other'), homeBlocks, otherBlocks, ...none, ...more };
}

const connection = (status: string, more: Partial<PeeringConnection> = {}): PeeringConnection => ({
  id: 'pcx-1',
  requester: 'vpc-home',
  accepter: 'vpc-other',
  status,
  ours: true,
  ...more,
});

function applied(before: PeeringFacts, calls: readonly PeeringCall[]): PeeringFacts {
  return calls.reduce(afterCall, before);
}

function afterCall(seen: PeeringFacts, call: PeeringCall): PeeringFacts {
  const { connections, zoneVpcs } = seen;
  const became = (id: string, status: string) => connections.map((one) => (one.id === id ? { ...one, status } : one));
  switch (call.call) {
    case 'requestConnection':
      return {
        ...seen,
        connections: [...connections, connection('pending-acceptance', { id: `pcx-new-${connections.length}` })],
      };
    case 'acceptConnection':
      return { ...seen, connections: became(call.connection.id, 'active') };
    case 'deleteConnection':
      return { ...seen, connections: became(call.connection.id, 'deleted') };
    case 'associateZone':
      return { ...seen, zoneVpcs: [...(zoneVpcs ?? []), 'vpc-other'] };
    case 'disassociateZone':
      return { ...seen, zoneVpcs: (zoneVpcs ?? []).filter((one) => one !== 'vpc-other') };
    case 'createRoute':
    case 'replaceRoute': {
      const { destination, connection: target } = call;
      return withRoutes(seen, call, (routes) => {
        const there = routes.some((one) => one.destination === destination);
        expect(there).toBe(call.call === 'replaceRoute');
        return [...routes.filter((one) => one.destination !== destination), { destination, target, active: true }];
      });
    }
    case 'deleteRoute':
      return withRoutes(seen, call, (routes) => routes.filter(({ destination }) => destination !== call.destination));
  }
}

function withRoutes(
  seen: PeeringFacts,
  { region, table }: { region: string; table: string },
  change: (routes: readonly Route[]) => readonly Route[],
): PeeringFacts {
  const changed = (one: RegionNetwork | null) =>
    one?.region !== region
      ? one
      : {
          ...one,
          tables: one.tables.map((each) => (each.id === table ? { ...each, routes: change(each.routes) } : each)),
        };
  return { ...seen, home: changed(seen.home), other: changed(seen.other) };
}

/** Plans and applies calls until nothing is left, as the Lambda does; AWS makes its own progress between rounds. */
function untilDone(first: PeeringFacts, plan: (seen: PeeringFacts) => PeeringPlan): PeeringFacts | { refused: string } {
  let seen = first;
  for (let round = 0; round < 10; round++) {
    const planned = plan(seen);
    if ('refused' in planned) return planned;
    if (planned.calls.length === 0 && planned.waitsFor === null) return seen;
    seen = progressed(applied(seen, planned.calls));
  }
  throw new Error('it does not come to an end');
}

const next: Readonly<Record<string, string>> = {
  'initiating-request': 'pending-acceptance',
  provisioning: 'active',
  deleting: 'deleted',
};

function progressed(seen: PeeringFacts): PeeringFacts {
  return { ...seen, connections: seen.connections.map((one) => ({ ...one, status: next[one.status] ?? one.status })) };
}

const statuses = [
  ...['initiating-request', 'pending-acceptance', 'provisioning', 'active', 'deleting'],
  ...['deleted', 'failed', 'rejected', 'expired'],
];

/** Any state that a crash, an older deployment or an operator may have left. */
const anyFacts: fc.Arbitrary<PeeringFacts> = fc
  .record({
    status: fc.constantFrom(null, ...statuses),
    reversed: fc.boolean(),
    ours: fc.boolean(),
    zoneVpcs: fc.constantFrom(null, ['vpc-home'], ['vpc-home', 'vpc-other'], ['vpc-home', 'vpc-more']),
    homeRoutes: routesTo([...otherBlocks, '10.43.9.0/24']),
    otherRoutes: routesTo([...homeBlocks, '10.42.9.0/24']),
  })
  .map(({ status, reversed, ours, zoneVpcs, homeRoutes, otherRoutes }) => {
    const live = status !== null && liveStatuses.includes(status);
    // A route is active if its target is.
    const as = (given: readonly Route[]) => given.map((one) => ({ ...one, active: live && one.target === 'pcx-1' }));
    const ends = reversed ? { requester: 'vpc-other', accepter: 'vpc-home' } : {};
    return facts({
      connections: status === null ? [] : [connection(status, { ours, ...ends })],
      zoneVpcs,
      home: network('home', {
        tables: [
          { id: 'rtb-a', routes: [nat, ...as(homeRoutes)] },
          { id: 'rtb-b', routes: [nat] },
        ],
      }),
      other: network('other', { tables: [{ id: 'rtb-c', routes: [nat, ...as(otherRoutes)] }] }),
    });
  });

/** Each destination at most once, as in a route table. */
function routesTo(destinations: readonly string[]): fc.Arbitrary<readonly Route[]> {
  return fc
    .subarray([...destinations])
    .chain((chosen) =>
      fc.tuple(
        ...chosen.map((destination) =>
          fc.constantFrom('pcx-0', 'pcx-1').map((target): Route => ({ destination, target, active: false })),
        ),
      ),
    );
}

function routes(seen: RegionNetwork | null): readonly Route[] {
  return seen?.tables.flatMap((table) => table.routes) ?? [];
}

/** Routes to other destinations than members. */
function foreign({ home, other }: PeeringFacts): readonly string[] {
  return [...routes(home), ...routes(other)]
    .filter(({ destination }) => ![...homeBlocks, ...otherBlocks].includes(destination))
    .map(({ destination, target }) => `${destination} ${target}`);
}

describe('connecting two regions', () => {
  test('starts with the request and with the zone', () => {
    expect(connectionPlan(facts())).toEqual({
      calls: [{ call: 'associateZone' }, { call: 'requestConnection' }],
      waitsFor: 'the peering connection is being requested',
    });
  });

  test.each([
    [['initiating-request'], 'the peering connection pcx-1 is initiating-request'],
    [['provisioning'], 'the peering connection pcx-1 is provisioning'],
    [['deleted', 'deleting'], 'the previous peering connection is being deleted'],
  ])('creates no route and no connection while the connections are %j', (states, waitsFor) => {
    const connections = states.map((status) => connection(status));
    expect(connectionPlan(facts({ connections }))).toEqual({ calls: [{ call: 'associateZone' }], waitsFor });
  });

  test('completes from any state, and then changes nothing', () => {
    forMany(500, anyFacts, (left) => {
      const done = untilDone(left, connectionPlan) as PeeringFacts;
      expect(connectionPlan(done)).toEqual({ calls: [], waitsFor: null });
      const live = done.connections.filter(({ status }) => status === 'active');
      expect(live).toHaveLength(1);
      for (const [seen, blocks] of [
        [done.home, otherBlocks],
        [done.other, homeBlocks],
      ] as const)
        for (const table of seen?.tables ?? []) {
          for (const destination of blocks)
            expect(table.routes).toContainEqual({ destination, target: live[0]?.id, active: true });
          expect(table.routes).toContainEqual(nat);
        }
      expect(foreign(done)).toEqual(foreign(left));
      if (left.zoneVpcs !== null) expect(done.zoneVpcs).toContain('vpc-other');
    });
  });

  test('deletes its own routes to former subnets of members, and keeps those of an operator', () => {
    const into = (destination: string): Route => ({ destination, target: 'pcx-1', active: true });
    const elsewhere: Route = { destination: '10.43.7.0/24', target: 'tgw-1', active: true };
    const [former, stays] = [into('10.43.6.0/24'), into('10.43.0.0/16')];
    const tables = [{ id: 'rtb-a', routes: [nat, former, stays, elsewhere] }];
    const left = facts({ connections: [connection('active')], home: network('home', { tables }) });
    const before = { home: homeBlocks, other: ['10.43.3.0/24', '10.43.6.0/24', '10.43.7.0/24'] };
    const first = untilDone(left, connectionPlan) as PeeringFacts;
    expect(routes(first.home)).toEqual([nat, former, stays, elsewhere, ...otherBlocks.map(into)]);
    const done = untilDone(left, (seen) => connectionPlan(seen, before)) as PeeringFacts;
    expect(routes(done.home)).toEqual([nat, stays, elsewhere, ...otherBlocks.map(into)]);
    expect(connectionPlan(done, before)).toEqual({ calls: [], waitsFor: null });
    // Routes to current members stay, and so do routes that the last deployment did not name.
    expect(connectionPlan(done, { home: [], other: otherBlocks })).toEqual({ calls: [], waitsFor: null });
  });

  test.each<[string, Partial<PeeringFacts>, string]>([
    ['home is not deployed', { home: null }, 'the cluster has no VPC in the home region'],
    ['the other region is not deployed', { other: null }, 'the cluster has no VPC in the other region'],
    [
      'a subnet is missing',
      { other: network('other', { memberBlocks: otherBlocks.slice(1) }) },
      'vpc-other in other-region lacks the subnets 10.43.3.0/24',
    ],
    [
      'the VPCs overlap',
      { home: network('home', { blocks: ['10.42.0.0/16', '10.43.128.0/20'] }) },
      '10.43.0.0/16 of vpc-other in other-region overlaps 10.43.128.0/20 of vpc-home in home-region',
    ],
    [
      'another route is in the way',
      {
        connections: [connection('active')],
        home: network('home', {
          tables: [{ id: 'rtb-a', routes: [{ destination: '10.43.4.0/24', target: 'tgw-1', active: true }] }],
        }),
      },
      'the route table rtb-a already sends 10.43.4.0/24 to tgw-1 in home-region',
    ],
  ])('is refused if %s', (_why, more, message) => {
    expect(connectionPlan(facts(more))).toEqual({ refused: expect.stringContaining(message) });
  });
});

describe('disconnecting two regions', () => {
  const plan = (seen: PeeringFacts) => disconnectionPlan(seen, 'vpc-other');

  test('removes everything that connecting created', () => {
    const connected = untilDone(facts(), connectionPlan) as PeeringFacts;
    const done = untilDone(connected, plan) as PeeringFacts;
    expect({ ...done, connections: [] }).toEqual(facts());
    expect(done.connections.map(({ status }) => status)).toEqual(['deleted']);
  });

  test('completes from any state, and keeps what belongs to others', () => {
    forMany(500, anyFacts, (left) => {
      const done = untilDone(left, plan) as PeeringFacts;
      expect(plan(done)).toEqual({ calls: [], waitsFor: null });
      const [was, is] = [left.connections[0], done.connections[0]];
      if (was?.ours === false && liveStatuses.includes(was.status)) expect(liveStatuses).toContain(is?.status);
      if (was?.ours) expect(['deleted', 'failed', 'rejected', 'expired']).toContain(is?.status);
      expect(done.zoneVpcs ?? []).not.toContain('vpc-other');
      expect(foreign(done)).toEqual(foreign(left));
      const wanted = [...homeBlocks, ...otherBlocks];
      for (const seen of [done.home, done.other]) {
        expect(routes(seen)).toContainEqual(nat);
        expect(routes(seen).filter(({ destination }) => wanted.includes(destination))).toEqual([]);
      }
    });
  });

  test.each([
    ['pcx-1', true, 1],
    ['pcx-elsewhere', true, 0],
    ['tgw-1', false, 0],
  ])('with a route to members through %s (active: %s) deletes %i routes', (target, active, count) => {
    const tables = [{ id: 'rtb-a', routes: [{ destination: '10.43.3.0/24', target, active }] }];
    const connections = [connection('deleted', { id: 'pcx-0' }), connection('active', { ours: false })];
    expect(plan(facts({ connections, home: network('home', { tables }) }))).toHaveProperty('calls.length', count);
  });

  test('does not need deleted resources', () => {
    const gone = facts({ home: null, other: null, connections: [], zoneVpcs: null });
    expect(plan(gone)).toEqual({ calls: [], waitsFor: null });
    const alone = facts({
      other: null,
      home: network('home', {
        tables: [{ id: 'rtb-a', routes: [nat, { destination: '10.43.3.0/24', target: 'pcx-old', active: false }] }],
      }),
      zoneVpcs: ['vpc-home', 'vpc-other'],
    });
    const done = untilDone(alone, plan) as PeeringFacts;
    expect(routes(done.home)).toEqual([nat]);
    expect(done.zoneVpcs).toEqual(['vpc-home']);
  });
});
