/** Finds the network problems between the members of two regions. Pure. */

import type { PeeringConnection, RegionNetwork } from '../../aws/networks.ts';
import type { MemberSecurityGroups } from '../../aws/securityGroups.ts';
import { liveStatuses, type PeeringCall, type PeeringFacts } from '../../cluster/decide/peering.ts';
import { connectionPlan } from '../../deploy/decide/connectionPlan.ts';
import { securityProblems } from './securityRules.ts';

export interface NetworkFacts {
  /** In the order of the settings. `peering` calls the first one `home`, also if it is not the home region. */
  readonly regions: readonly [string, string];
  readonly peering: PeeringFacts;
  /** Security groups of existing and future members in both regions. */
  readonly security: readonly MemberSecurityGroups[];
  readonly hostedZoneId: string;
}

/** Returns one sentence for each problem, with the resource and the solution. */
export function networkProblems({ regions, peering, security, hostedZoneId }: NetworkFacts): readonly string[] {
  const { home, other } = peering;
  if (home === null || other === null)
    return [home, other].flatMap((network, index) =>
      network !== null
        ? []
        : [`the VPC of the members in ${regions[index]} does not exist: deploy that region's stack again`],
    );
  return [
    ...connectionProblems(peering, [home, other]),
    ...security.flatMap((one) => {
      const across = one.region === home.region ? other : home;
      return securityProblems(one, { region: across.region, blocks: across.memberBlocks });
    }),
    ...zoneProblems(peering, [home, other], hostedZoneId),
  ];
}

/** Returns what the connection plan would change. Routes are checked even if there is no peering connection. */
function connectionProblems(facts: PeeringFacts, networks: readonly [RegionNetwork, RegionNetwork]): readonly string[] {
  const planned = connectionPlan(facts);
  if ('refused' in planned) return [planned.refused];
  const [home, other] = networks;
  const between = `between ${home.vpcId} in ${home.region} and ${other.vpcId} in ${other.region}`;
  if (planned.waitsFor === null) return planned.calls.flatMap((call) => routeProblem(call, networks));
  const live = facts.connections.find(({ status }) => liveStatuses.includes(status));
  const state = live === undefined ? 'there is no peering connection' : `${live.id} is ${live.status}, not active,`;
  const supposed: PeeringConnection = {
    ...(live ?? { id: 'pcx-none', requester: home.vpcId, accepter: other.vpcId, ours: true }),
    status: 'active',
  };
  const routes = connectionPlan({ ...facts, connections: [supposed] });
  return [
    `${state} ${between}: raise etcd-appliance.connectionRevision and deploy the peering stack, or accept the peering connection`,
    ...('refused' in routes ? [routes.refused] : routes.calls.flatMap((call) => routeProblem(call, networks))),
  ];
}

/** Returns the problem that a call would solve. Additional routes are no problem. */
function routeProblem(call: PeeringCall, networks: readonly RegionNetwork[]): readonly string[] {
  if (call.call !== 'createRoute' && call.call !== 'replaceRoute') return [];
  const { table, region, destination } = call;
  const across = networks.find((network) => network.region !== region)?.region;
  const what =
    call.call === 'createRoute' ? 'has no route to' : 'has a route without an existing target (blackhole) to';
  return [
    `the route table ${table} in ${region} ${what} ${destination} (members in ${across}): add a route to the peering connection`,
  ];
}

function zoneProblems(
  { zoneVpcs }: PeeringFacts,
  networks: readonly RegionNetwork[],
  hostedZoneId: string,
): readonly string[] {
  if (zoneVpcs === null)
    return [`the hosted zone ${hostedZoneId} does not exist: deploy the home region's stack again`];
  return networks
    .filter(({ vpcId }) => !zoneVpcs.includes(vpcId))
    .map(
      ({ vpcId, region }) =>
        `the hosted zone ${hostedZoneId} is not associated with ${vpcId} in ${region}: associate it with that VPC`,
    );
}
