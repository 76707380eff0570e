/** Reports the members in different regions that serve, but have no connection to each other. Pure. */
import type { Problem } from '#model/reports/problems.ts';
import { findBrokenLinks, type LinkedVoter } from '#model/rules/peerLinks.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import type { Description } from '../../../agent/protocol.ts';

type NamedVoter = LinkedVoter & { readonly instanceId: string };
export type BrokenLink = readonly [NamedVoter, NamedVoter];

interface PlacedAgent {
  readonly instanceId: string;
  readonly zone: string;
  /** Null if it did not answer. */
  readonly agent: Description | null;
}

/** Returns none in two regions, where a broken link cuts members off, which their agents report. */
export function listBrokenLinks(instances: readonly PlacedAgent[]): readonly BrokenLink[] {
  const serving = instances.flatMap(({ instanceId, zone, agent }) => {
    const [id, region] = [agent?.member?.id, regionOfZone(zone)];
    if (!agent?.answersReads || id == null || region === null) return [];
    return { instanceId, id, region, unconnectedPeers: agent.unconnectedPeers };
  });
  const regions = new Set(instances.map(({ zone }) => regionOfZone(zone)));
  return regions.size < 3 ? [] : findBrokenLinks(serving);
}

/** Returns one problem for each pair of regions. */
export function findLinkProblems(instances: readonly PlacedAgent[]): readonly Problem[] {
  const links = listBrokenLinks(instances);
  const nameRegions = (link: BrokenLink): string =>
    link
      .map(({ region }) => region)
      .sort()
      .join(' and ');
  return [...new Set(links.map(nameRegions))].map((regions) => {
    const pairs = links
      .filter((link) => nameRegions(link) === regions)
      .map(([one, other]) => `${one.instanceId} and ${other.instanceId}`);
    return {
      text: `the link between ${regions} is broken: there is no connection between ${pairs.join(', or between ')}. The members serve, but the quorum needs that link if the third region fails. Check the peering connection, the routes and the network ACLs for port 2380`,
      heading: 'regions-not-connected',
    };
  });
}
