/** Names the stacks of a cluster in several regions. Pure. */

/** A region of the setting `regions` that is not retired. */
export interface ListedRegion {
  readonly region: string;
  /** Index in the setting, where retired regions count too. The home region has 0. */
  readonly entry: number;
}

export interface PlacedStack {
  readonly name: string;
  readonly region: string;
}

/**
 * Parses two lists with commas, as in the tasks' environment and in the preflight's properties.
 * @param entries absent if no retired region precedes another one
 */
export function parseListedRegions(regions: string, entries?: string): readonly ListedRegion[] {
  const indexes = entries?.split(',').map(Number);
  return regions.split(',').map((region, index) => ({ region, entry: indexes?.[index] ?? index }));
}

/** Returns a property or a variable with the `entries` for `parseListedRegions`, if it needs them. */
export function formatEntries(name: string, regions: readonly ListedRegion[] = []): Readonly<Record<string, string>> {
  const hasGap = regions.some(({ entry }, index) => entry !== index);
  return hasGap ? { [name]: regions.map(({ entry }) => entry).join() } : {};
}

/** Returns every two regions, in the order of the list. Each pair has a VPC peering connection. */
export function listPairs<T>(regions: readonly T[]): readonly (readonly [T, T])[] {
  return regions.flatMap((later, index) => regions.slice(0, index).map((earlier) => [earlier, later] as const));
}

export function getFarStackName(cluster: string, region: string): string {
  return `etcd-${cluster}-${region}`;
}

/** Returns the name of the stack that connects the first two entries, as in every cluster of two regions. */
export function getFirstPeeringName(cluster: string): string {
  return `etcd-${cluster}-peering`;
}

/** Returns the name of the stack that connects a pair. All these stacks are in the home region. */
export function getPeeringStackName(cluster: string, pair: readonly [ListedRegion, ListedRegion]): string {
  const named = pair[1].entry === 1 ? [] : pair.filter(({ entry }) => entry > 0);
  return [getFirstPeeringName(cluster), ...named.map(({ region }) => region)].join('-');
}

/**
 * Returns the stacks that exist only for a far region, in the order of deletion: its connection with the home region,
 * its connection with another far region, and its own stack.
 * @param regions the home region first
 */
export function listStacksOfRegion(
  cluster: string,
  regions: readonly ListedRegion[],
  far: string,
): readonly PlacedStack[] {
  const home = regions[0]?.region ?? '';
  const pairs = listPairs(regions).filter((pair) => pair.some(({ region }) => region === far));
  const peerings = pairs.map((pair) => ({ name: getPeeringStackName(cluster, pair), region: home }));
  return [...peerings, { name: getFarStackName(cluster, far), region: far }];
}
