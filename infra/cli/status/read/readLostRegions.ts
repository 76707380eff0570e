/** Reads what the table and the other members know about regions that are unreachable, or were given up. */

import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import { findSilence } from '../../../../tasks/advice/decide/waysWithoutRegion.ts';
import { readRecordedMembers } from '../../../../tasks/cluster/readRecordedMembers.ts';
import type { StatusFacts } from '../facts.ts';

/** The answers of the regions that were not given up. */
interface FoundGroups {
  readonly groups: readonly { readonly region: string; readonly desired: number }[];
  readonly silent: StatusFacts['silent'];
}

export async function readLostRegions(
  settings: ClusterSettings | null,
  { groups, silent }: FoundGroups,
  seen: Pick<StatusFacts, 'group' | 'regions' | 'withoutEc2'>,
): Promise<Pick<StatusFacts, 'silence' | 'givenUp' | 'recorded'>> {
  const { instances } = seen.group;
  const recorded = await readRecordedMembers(instances);
  const listed = instances.flatMap(({ agent }) => agent?.member?.members.map(({ name }) => name) ?? []);
  const regions = (settings?.regions ?? []).map((one, index) => ({ entry: index, ...one }));
  const layout = groups.map(({ region, desired }) => ({ region, members: desired }));
  const active = [...groups, ...silent].map(({ region }) => region);
  const givenUp = regions
    .filter(({ region }) => !active.includes(region))
    .map(({ region }) => ({
      region,
      layout,
      copyRegion: settings?.copyRegion,
      regions,
      members: [...new Set(listed)].filter((name) => regionOfZone(recorded?.zones[name] ?? '') === region).sort(),
    }));
  const silence = findSilence({ ...seen, silent, recorded }, layout);
  return { ...(silence && { silence }), ...(givenUp.length > 0 && { givenUp }), ...(recorded && { recorded }) };
}
