/** Reads which regions an operator has given up. An agent of a cluster in one region makes no call for that. */

import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import { isGivenUp } from '#model/record/givenUp.ts';
import type { AgentBasics } from '../basics.ts';

/**
 * Returns the settings without the regions that were given up.
 * @throws Error if the record does not answer
 */
export async function readActiveSettings(record: AgentBasics['record']): Promise<ClusterSettings | null> {
  const settings = await record.read('settings');
  if (settings === null || settings.regions.length < 2) return settings;
  const mark = await record.read('given-up');
  return { ...settings, regions: settings.regions.filter(({ region }) => !isGivenUp(mark, region)) };
}

/**
 * Returns why this instance takes no part in the cluster; null if its region was not given up.
 * @throws Error if the record does not answer
 */
export async function whyRegionIsGivenUp({
  identity,
  record,
}: Pick<AgentBasics, 'identity' | 'record'>): Promise<string | null> {
  const { region, homeRegion } = identity;
  if (region === homeRegion || !isGivenUp(await record.read('given-up'), region)) return null;
  return `an operator has given up ${region}, so its instances are no longer members`;
}
