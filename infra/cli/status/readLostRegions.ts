/** Reads what the table and the other members know about regions that are unreachable, or were given up. */

import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import { listedNames } from '../../../tasks/shared/decide/memberReports.ts';
import { readSilence, selectMembersIn } from '../../../tasks/shared/silence.ts';
import type { InstanceFacts, StatusFacts } from './facts.ts';

/** The answers of the regions that were not given up. */
interface FoundGroups {
  readonly groups: readonly { readonly region: string; readonly desired: number }[];
  readonly silent: StatusFacts['silent'];
}

export async function readLostRegions(
  settings: ClusterSettings | null,
  { groups, silent }: FoundGroups,
  instances: readonly InstanceFacts[],
): Promise<Pick<StatusFacts, 'silence' | 'givenUp'>> {
  const unreachable = silent.filter(({ isUnreachable }) => isUnreachable).map(({ region }) => region);
  const reports = instances
    .filter(({ zone }) => !unreachable.includes(regionOfZone(zone) ?? ''))
    .filter(({ agent, lifecycleState }) => agent !== null || !lifecycleState.startsWith('Terminat'))
    .map(({ instanceId, agent }) => ({ instanceId, description: agent, problem: '' }));
  const regions = (settings?.regions ?? []).map((one, index) => ({ entry: index, ...one }));
  // The groups are in the order of their answers.
  const layout = regions.flatMap(({ region }) =>
    groups.filter((group) => group.region === region).map(({ desired }) => ({ region, members: desired })),
  );
  const active = [...groups, ...silent].map(({ region }) => region);
  const givenUp = await Promise.all(
    regions
      .filter(({ region }) => !active.includes(region))
      .map(async ({ region }) => ({
        region,
        layout,
        copyRegion: settings?.copyRegion,
        regions,
        members: await selectMembersIn([region], listedNames(reports)),
      })),
  );
  const silence = await readSilence(unreachable, reports);
  return { ...(silence && { silence }), ...(givenUp.length > 0 && { givenUp }) };
}
