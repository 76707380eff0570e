/** Checks whether a deployment may remove a region from the settings, or move it. Pure. */

import { formatFinding } from '#model/reports/findings.ts';
import { toStart } from '#model/reports/wayOut.ts';
import { type ListedRegion, listStacksOfRegion } from '../../cluster/decide/regionStacks.ts';

/** A region's Auto Scaling group. */
export interface RegionInUse {
  readonly region: string;
  /** Including pending and terminating ones. */
  readonly instances: number;
  readonly desiredCapacity: number;
}

const isInUse = ({ instances, desiredCapacity }: RegionInUse): boolean => instances > 0 || desiredCapacity > 0;

/**
 * Returns the regions that the new settings no longer contain.
 * @param before regions in the cluster record; absent for a new cluster
 */
export function droppedRegions(
  before: readonly { readonly region: string }[] | undefined,
  wanted: readonly string[],
): readonly string[] {
  return (before ?? []).map(({ region }) => region).filter((region) => !wanted.includes(region));
}

/**
 * Returns why the deployment is refused and what to do, or null. Members in a region outside the settings are
 * unmanaged: operations ignore them, the signer refuses their requests, and the security group of the home region
 * blocks them.
 * @param regions of the new settings, the home region first
 * @param dropped removed regions that still have a group
 * @param before regions of the previous deployment
 */
export function regionsRefusal(
  cluster: string,
  regions: readonly string[],
  dropped: readonly RegionInUse[],
  before: readonly ListedRegion[],
): string | null {
  const used = dropped.find(isInUse);
  if (used === undefined) return null;
  const { region, instances, desiredCapacity } = used;
  const stacks = listStacksOfRegion(cluster, before, region).map(({ name }) => name);
  const leave = toStart('leave that region', 'MultiregionMigration', { leaveRegion: region }, { homeMembers: 'N' });
  return formatFinding({
    text: `the settings (etcd-appliance.regions) contain only ${regions.join(' and ')}, but the cluster still has ${instances} instances and a desired capacity of ${desiredCapacity} in ${region}`,
    ways: [
      {
        ...leave,
        remark: `Then delete the stacks ${stacks.join(' and ')}, and deploy (docs/runbook.md#region-needed)`,
      },
    ],
  });
}

/**
 * Returns why the deployment is refused if a region has another place in the list, or null. The place decides about the
 * default address range and the names of the peering stacks, so the region would get those of another one.
 */
export function whyEntriesMoved(before: readonly ListedRegion[], wanted: readonly ListedRegion[]): string | null {
  const moves = wanted.flatMap(({ region, entry }) => {
    const former = before.find((one) => one.region === region)?.entry ?? entry;
    return former === entry ? [] : [`${region} from regions.${former} to regions.${entry}`];
  });
  if (moves.length === 0) return null;
  return (
    `the settings (etcd-appliance.regions) move ${moves.join(', and ')}, but a region must keep its place in the list: ` +
    'restore the order, add a new region at the end, and keep the entry of a region that was left as ' +
    '{"region": ..., "retired": true} (docs/settings.md#the-list-of-regions)'
  );
}

/**
 * Returns why a new home stack is refused, or null. Members of a cluster with another home would lose their table and
 * their signer with the deployment of their own stack.
 * @param far the groups in the far regions that were deployed for another home region
 */
export function whyHomeHasMoved(cluster: string, home: string, far: readonly RegionInUse[]): string | null {
  const used = far.filter(isInUse).map(({ region }) => region);
  if (used.length === 0) return null;
  return (
    `the settings (etcd-appliance.regions) begin with ${home}, but the cluster ${cluster} already has members in ${used.join(' and ')}, ` +
    'and its home region cannot change: restore the order, and add a new region at the end (docs/settings.md#the-list-of-regions)'
  );
}

/** Returns the region that becomes the second entry with this deployment. It gets the stack `getFirstPeeringName`. */
export function findNewSecond(before: readonly ListedRegion[], wanted: readonly ListedRegion[]): string | undefined {
  return wanted.find(({ region, entry }) => entry === 1 && before.every((one) => one.region !== region))?.region;
}

/** @param former a region that was given up, and may still have its stacks */
export function describeTakenEntry(newSecond: string, former: string): string {
  return (
    `the settings (etcd-appliance.regions) have ${newSecond} as regions.1, whose peering stack and address range may still belong to ${former}: ` +
    `put {"region": "${former}", "retired": true} in that place, and ${newSecond} at the end of the list (docs/regions.md#replace-a-region)`
  );
}
