/**
 * Reads the networks between the regions. The subnets are those in which the groups launch instances, which can differ
 * from the settings.
 */

import type { GroupState } from '../aws/group.ts';
import { readPlacement } from '../aws/group.ts';
import { vpcsOfZone } from '../aws/hostedZones.ts';
import type { RegionNetwork } from '../aws/networks.ts';
import { blocksOf, connectionsBetween, findNetwork } from '../aws/networks.ts';
import { readSecurity } from '../aws/securityGroups.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import type { NetworkFacts } from './decide/networkProblems.ts';

export interface Links {
  /** One for each two regions. */
  readonly links: readonly NetworkFacts[];
  /** Of the regions that have a VPC. */
  readonly networks: readonly RegionNetwork[];
}

/**
 * @param groups in the order of the settings
 * @throws Error if one region does not answer: decisions need all
 */
export async function readLinks(cluster: string, groups: readonly GroupState[], hostedZoneId: string): Promise<Links> {
  const [sides, zoneVpcs] = await Promise.all([Promise.all(groups.map(readSide)), vpcsOfZone(hostedZoneId)]);
  const pairs = sides.flatMap((one, index) => sides.slice(index + 1).map((other) => [one, other] as const));
  const links = pairs.map(async ([one, other]): Promise<NetworkFacts> => {
    const connections =
      one.network === null || other.network === null
        ? []
        : await connectionsBetween(one.region, cluster, one.network.vpcId, other.network.vpcId);
    return {
      regions: [one.region, other.region],
      peering: {
        home: one.network,
        other: other.network,
        homeBlocks: one.blocks,
        otherBlocks: other.blocks,
        connections,
        zoneVpcs,
      },
      security: [...one.security, ...other.security],
      hostedZoneId,
    };
  });
  return { links: await Promise.all(links), networks: sides.flatMap(({ network }) => network ?? []) };
}

async function readSide(group: GroupState) {
  const { region } = group;
  const { subnetIds, template } = await readPlacement(region);
  const { vpcId, blocks } = await blocksOf(region, subnetIds);
  const instanceIds = stayingIds([group]);
  const [network, security] = await Promise.all([
    vpcId === null ? null : findNetwork(region, { vpcId }, blocks),
    readSecurity(region, instanceIds, template),
  ]);
  return { region, network, blocks, security };
}
