/** Says what the clients of a cluster in three regions need, whose endpoints then lead to other regions too. Pure. */
import type { RegionNetwork } from '../../aws/networks.ts';
import { listInWords } from './summaries.ts';

/**
 * Returns sentences for the plan; none for fewer than three regions.
 * @param networks of the regions that will have members
 */
export function listClientNeeds(networks: readonly RegionNetwork[]): readonly string[] {
  if (networks.length < 3) return [];
  const subnets = networks.map(({ region, memberBlocks }) => `${region} (${memberBlocks.join(', ')})`);
  const vpcBlocks = JSON.stringify(networks.flatMap(({ blocks }) => blocks));
  return [
    `the endpoints of each region will also lead to members in other regions. So each client needs routes to the members' subnets in ${listInWords(subnets)}, and those subnets need routes back. The stacks create routes only between the members' subnets`,
    `etcd-appliance.clientCidrs must contain the addresses of all clients, because clientSecurityGroups applies only to the home region. To admit all clients in the cluster's VPCs, set it to ${vpcBlocks}`,
  ];
}
