/** The mark of the regions that an operator has given up. Pure. */

/**
 * Item `given-up`. It is not part of `settings`, which each deployment writes again, also with the former regions. Only
 * the input `addRegion` of MultiregionMigration removes a region from it.
 */
export interface GivenUpRecord {
  readonly cluster: string;
  readonly item: 'given-up';
  /** Fencing token of the last write. */
  readonly token: number;
  readonly regions: readonly string[];
}

export function isGivenUp(mark: GivenUpRecord | null, region: string): boolean {
  return mark?.regions.includes(region) === true;
}
