import { environment } from '../aws/environment.ts';
import { type ListedRegion, parseListedRegions } from './decide/regionStacks.ts';

/**
 * Returns the deployed regions with their places in the setting `regions`, the home region first.
 * @throws Error as `environment`
 */
export function listedRegions(): readonly ListedRegion[] {
  return parseListedRegions(environment('REGIONS'), process.env.REGION_ENTRIES);
}
