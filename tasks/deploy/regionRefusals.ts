/** The preflight's checks of the setting `regions`. */
import { environment } from '../aws/environment.ts';
import { findGroup } from '../aws/group.ts';
import { getParameter } from '../aws/parameters.ts';
import { readGivenUpRegions, readItem } from '../aws/record.ts';
import { unlessSilent } from '../aws/silentRegion.ts';
import { type ListedRegion, parseListedRegions } from '../cluster/decide/regionStacks.ts';
import { parseFarProperties } from './decide/farPreflights.ts';
import {
  describeTakenEntry,
  droppedRegions,
  findNewSecond,
  type RegionInUse,
  regionsRefusal,
  whyEntriesMoved,
  whyHomeHasMoved,
} from './decide/regionsDeployment.ts';
import { vpcParameter } from './decide/vpcParameter.ts';
import { isRegionGivenUp } from './operationConflicts.ts';
import type { CustomResourceEvent } from './respond.ts';

/** For a new stack. A cluster that returns can have kept the stacks of its far regions. */
export async function whyNewHomeIsRefused(
  region: string,
  properties: CustomResourceEvent['ResourceProperties'],
): Promise<string | null> {
  if (properties.ImportedBucket !== undefined) return null;
  const cluster = environment('CLUSTER');
  const ofOtherHome: RegionInUse[] = [];
  // The stack of a far region may be deployed first. It has then published its VPC in its home region.
  for (const far of await readGroupsIn([...parseFarProperties(properties).keys()]))
    if ((await getParameter(region, vpcParameter(cluster, far.region))) === null) ofOtherHome.push(far);
  return whyHomeHasMoved(cluster, region, ofOtherHome);
}

/**
 * Refuses an update in which a region has another place, or without a region that has members. A silent region fails the
 * deployment, until it is given up.
 */
export async function whyRegionsAreRefused(event: CustomResourceEvent): Promise<string | null> {
  const { OldResourceProperties: old = {}, ResourceProperties: properties } = event;
  if (!properties.Regions) return null;
  const listed = parseListedRegions(properties.Regions, properties.RegionEntries);
  const recorded = (await readItem('settings'))?.regions;
  const before = parseListedRegions(
    old.Regions ?? recorded?.map(({ region }) => region).join() ?? '',
    old.RegionEntries,
  );
  const misplaced = whyEntriesMoved(before, listed) ?? (await whySecondEntryIsTaken(before, listed));
  if (misplaced !== null) return misplaced;
  const wanted = listed.map(({ region }) => region);
  const needed: string[] = [];
  for (const region of droppedRegions(recorded, wanted)) if (!(await isRegionGivenUp(region))) needed.push(region);
  return regionsRefusal(environment('CLUSTER'), wanted, await readGroupsIn(needed), before);
}

/** The stacks of a region that was given up can be deleted only once it answers. Its group goes with the last of them. */
async function whySecondEntryIsTaken(
  before: readonly ListedRegion[],
  wanted: readonly ListedRegion[],
): Promise<string | null> {
  const newSecond = findNewSecond(before, wanted);
  if (newSecond === undefined) return null;
  for (const former of await readGivenUpRegions()) {
    if (wanted.some(({ region }) => region === former)) continue;
    const groups = await unlessSilent(readGroupsIn([former]));
    if (groups === null || groups.length > 0) return describeTakenEntry(newSecond, former);
  }
  return null;
}

/** Returns the groups that exist. */
async function readGroupsIn(regions: readonly string[]): Promise<readonly RegionInUse[]> {
  const groups = await Promise.all(regions.map((region) => findGroup(region)));
  return groups.flatMap((group) => (group === null ? [] : { ...group, instances: group.instances.length }));
}
