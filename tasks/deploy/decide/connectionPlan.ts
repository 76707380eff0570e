/**
 * Plans the connection of two regions: one peering connection, routes in both directions, and the hosted zone in both
 * VPCs. Pure.
 */
import type { PeeringConnection, RegionNetwork, RouteTable } from '../../aws/networks.ts';
import { liveStatuses, type PeeringCall, type PeeringFacts, type PeeringPlan } from '../../cluster/decide/peering.ts';
import { overlap } from '../../input/ipv4Blocks.ts';

/** IPv4 blocks of the member subnets in the previous deployment. */
export interface FormerBlocks {
  readonly home: readonly string[];
  readonly other: readonly string[];
}

/**
 * Returns the missing calls. After these calls, read the facts and plan again, until the plan is empty.
 * @param former blocks to which the previous deployment created routes. Those that no longer belong to members are
 * deleted. Other routes into the connection belong to the operator and stay
 */
export function connectionPlan(facts: PeeringFacts, former: FormerBlocks = { home: [], other: [] }): PeeringPlan {
  const { home, other, zoneVpcs, connections } = facts;
  if (home === null || other === null) return { refused: missingVpc(facts) };
  const refusal = unfit(home, facts.homeBlocks) ?? unfit(other, facts.otherBlocks) ?? overlapping(home, other);
  if (refusal !== null) return { refused: refusal };
  const zone: PeeringCall[] = zoneVpcs === null || zoneVpcs.includes(other.vpcId) ? [] : [{ call: 'associateZone' }];
  if (connections.some(({ status }) => status === 'deleting'))
    return { calls: zone, waitsFor: 'the previous peering connection is being deleted' };
  const [connection] = connections.filter(({ status }) => liveStatuses.includes(status));
  if (connection === undefined)
    return { calls: [...zone, { call: 'requestConnection' }], waitsFor: 'the peering connection is being requested' };
  if (connection.status === 'pending-acceptance')
    return {
      calls: [...zone, { call: 'acceptConnection', connection }],
      waitsFor: 'the peering connection is being accepted',
    };
  if (connection.status !== 'active')
    return { calls: zone, waitsFor: `the peering connection ${connection.id} is ${connection.status}` };
  const routes = [
    routesOf(home, facts.otherBlocks, former.other, connection),
    routesOf(other, facts.homeBlocks, former.home, connection),
  ];
  const refused = routes.flatMap((one) => ('refused' in one ? [one.refused] : []));
  if (refused[0] !== undefined) return { refused: refused[0] };
  return { calls: [...zone, ...routes.flatMap((one) => ('calls' in one ? one.calls : []))], waitsFor: null };
}

function missingVpc({ home }: PeeringFacts): string {
  const which = home === null ? 'home' : 'other';
  return `the cluster has no VPC in the ${which} region: deploy that region's stack first`;
}

function unfit({ region, vpcId, memberBlocks }: RegionNetwork, wanted: readonly string[]): string | null {
  const missing = wanted.filter((block) => !memberBlocks.includes(block));
  if (missing.length === 0) return null;
  return `${vpcId} in ${region} lacks the subnets ${missing.join(', ')}: deploy that region's stack again`;
}

function overlapping(home: RegionNetwork, other: RegionNetwork): string | null {
  for (const one of home.blocks)
    for (const block of other.blocks)
      if (overlap(one, block))
        return `${block} of ${other.vpcId} in ${other.region} overlaps ${one} of ${home.vpcId} in ${home.region}, and overlapping VPCs cannot be connected: change the address range of one of them`;
  return null;
}

type Routes = { readonly calls: readonly PeeringCall[] } | { readonly refused: string };

/** Plans the routes between the member subnets of the two regions. Other subnets get none. */
function routesOf(
  { region, tables }: RegionNetwork,
  destinations: readonly string[],
  former: readonly string[],
  { id }: PeeringConnection,
): Routes {
  const left = former.filter((block) => !destinations.includes(block));
  const taken = tables.flatMap((table) => takenIn(table, destinations, id));
  if (taken[0] !== undefined) return { refused: `${taken[0]} in ${region}: delete that route, then deploy again` };
  return {
    calls: tables.flatMap((table) => [
      ...destinations.flatMap((destination): PeeringCall[] => {
        const route = table.routes.find((one) => one.destination === destination);
        if (route?.target === id) return [];
        const call = route === undefined ? 'createRoute' : 'replaceRoute';
        return [{ call, region, table: table.id, destination, connection: id }];
      }),
      ...table.routes
        .filter(({ target, destination }) => target === id && left.includes(destination))
        .map(({ destination }): PeeringCall => ({ call: 'deleteRoute', region, table: table.id, destination })),
    ]),
  };
}

function takenIn({ id: table, routes }: RouteTable, destinations: readonly string[], id: string): readonly string[] {
  return routes
    .filter(({ destination, target, active }) => destinations.includes(destination) && active && target !== id)
    .map(({ destination, target }) => `the route table ${table} already sends ${destination} to ${target}`);
}
