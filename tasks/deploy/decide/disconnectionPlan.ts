/** Plans the disconnection of two regions. Pure. */
import type { PeeringConnection, RegionNetwork } from '../../aws/networks.ts';
import { liveStatuses, type PeeringCall, type PeeringFacts, type PeeringPlan } from '../../cluster/decide/peering.ts';

/**
 * Returns the remaining calls. The plan is empty once the regions are disconnected. Connections without the cluster's
 * tag and unrelated routes stay.
 * @param otherVpc id of the second VPC, which may no longer exist; null: unknown
 */
export function disconnectionPlan(facts: PeeringFacts, otherVpc: string | null): PeeringPlan {
  const { home, other, homeBlocks, otherBlocks, connections, zoneVpcs } = facts;
  const zone: PeeringCall[] = otherVpc !== null && zoneVpcs?.includes(otherVpc) ? [{ call: 'disassociateZone' }] : [];
  const routes = [...routesOf(home, otherBlocks, connections), ...routesOf(other, homeBlocks, connections)];
  const ours = connections.filter((one) => one.ours && [...liveStatuses, 'deleting'].includes(one.status));
  const deletable = ours.filter(({ status }) => status === 'active' || status === 'pending-acceptance');
  const deletions = deletable.map((connection): PeeringCall => ({ call: 'deleteConnection', connection }));
  const [busy] = ours.filter((connection) => !deletable.includes(connection));
  return {
    calls: [...zone, ...routes, ...deletions],
    waitsFor: busy === undefined ? null : `the peering connection ${busy.id} is ${busy.status}`,
  };
}

/**
 * Plans the deletion of routes to the other region's members, if their peering connection is the cluster's or no longer
 * exists.
 */
function routesOf(
  network: RegionNetwork | null,
  destinations: readonly string[],
  connections: readonly PeeringConnection[],
): readonly PeeringCall[] {
  if (network === null) return [];
  const { region, tables } = network;
  const known = (target: string) => connections.some(({ id }) => id === target);
  return tables.flatMap(({ id: table, routes }) =>
    routes
      .filter(({ destination }) => destinations.includes(destination))
      .filter(({ target, active }) => known(target) || (!active && target.startsWith('pcx-')))
      .map(({ destination }): PeeringCall => ({ call: 'deleteRoute', region, table, destination })),
  );
}
