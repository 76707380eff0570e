/**
 * Reads the cluster's group and instances in each region. A region that does not answer is unknown, and nothing may be
 * concluded from that.
 */

import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import type { RegionDemand } from '#model/rules/regions.ts';
import { type AutoScalingGroup, type Ec2Instance, type Instances, NoSuchGroup } from '../../../clients/aws/group.ts';
import { describeError } from '../../../host/errors.ts';
import { clusterTag } from '../../../protocol.ts';
import type { AgentBasics } from '../basics.ts';

export interface RegionView extends RegionDemand {
  /** null if the region does not answer or has no such group: not deployed yet, or deleted. */
  readonly group: AutoScalingGroup | null;
  /** Instances with the cluster's tag; empty if the region does not answer. */
  readonly instances: readonly Ec2Instance[];
  /** Why the region is unknown; null if it is known. */
  readonly reason: string | null;
}

/** Returns the regions in the cluster's settings, and always this agent's own. */
export function listRegions({ regions }: Pick<ClusterSettings, 'regions'>, ownRegion: string): readonly string[] {
  const named = regions.map(({ region }) => region);
  return named.includes(ownRegion) ? named : [...named, ownRegion];
}

/**
 * How long a region that did not answer is not queried again, in milliseconds. Otherwise each view would wait for it.
 */
const silentForMs = 5_000;

/**
 * @param before earlier views whose instances are kept, so that only their groups are read
 * @throws Error if this agent's own region does not answer
 */
export type ViewRegions = (settings: ClusterSettings, before?: readonly RegionView[]) => Promise<readonly RegionView[]>;

export function createRegionViews({ identity, instancesIn, clock }: AgentBasics): ViewRegions {
  const silent = new Map<string, { readonly view: RegionView; readonly untilMs: number }>();

  async function readRegion(region: string, groupName: string, before?: RegionView): Promise<RegionView> {
    const there = instancesIn(region);
    const [group, instances] = await Promise.all([
      readGroupIfExists(there, groupName),
      before?.instances ?? there.withTag(clusterTag, identity.cluster),
    ]);
    return { region, wanted: getWantedCapacity(group), group, instances, reason: null };
  }

  async function readRegionOrSilence(region: string, groupName: string, before?: RegionView): Promise<RegionView> {
    if (region === identity.region) return readRegion(region, groupName, before);
    const known = silent.get(region);
    if (known !== undefined && known.untilMs > clock.monotonicMs()) return known.view;
    silent.delete(region);
    try {
      return await readRegion(region, groupName, before);
    } catch (error) {
      const unknown = { region, wanted: null, group: null, instances: [], reason: describeError(error) };
      silent.set(region, { view: unknown, untilMs: clock.monotonicMs() + silentForMs });
      return unknown;
    }
  }

  return (settings, before = []) => {
    const findEarlierAnswer = (region: string) => before.find((one) => one.region === region && one.reason === null);
    const regions = listRegions(settings, identity.region);
    return Promise.all(
      regions.map((region) => readRegionOrSilence(region, settings.groupName, findEarlierAnswer(region))),
    );
  };
}

/**
 * Returns null if the region has no such group.
 * @throws Error if it does not answer
 */
export function readGroupIfExists(instances: Instances, name: string): Promise<AutoScalingGroup | null> {
  return instances.group(name).catch((error: Error) => {
    if (error instanceof NoSuchGroup) return null;
    throw error;
  });
}

/** Returns the desired capacity; 0 if the group does not exist or is being deleted. */
export function getWantedCapacity(group: AutoScalingGroup | null): number {
  return group === null || group.deleting ? 0 : group.desiredCapacity;
}
