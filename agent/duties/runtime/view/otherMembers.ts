/** Finds all other instances that are or were members of this cluster, in all regions, and whether they still exist. */

import type { OtherMember } from '#model/rules/recovery.ts';
import { noSigns } from '#model/rules/regionReads.ts';
import type { AgentBasics } from '../basics.ts';
import { readActiveSettings } from './givenUp.ts';
import { createMemberPlaces, isBeingTerminated, isKeptIn } from './memberPlaces.ts';
import type { ReadRegions } from './shareRegions.ts';

/**
 * @param listed names of the members that this member's etcd lists; empty if it does not answer
 * @param need absent: the answers of EC2 can be as old as those of a view without a quorum
 */
export type FindOthers = (
  listed: readonly string[],
  need?: 'fresh',
) => Promise<{
  /** All other instances that are or were members, with their state in EC2. */
  readonly others: readonly OtherMember[];
  readonly silentRegions: readonly string[];
}>;

/** The returned function throws an Error if the record, or AWS in this agent's own region, does not answer. */
export function createOtherMembers(
  { identity, record, instancesIn }: AgentBasics,
  readRegions: ReadRegions,
): FindOthers {
  return async (listed, need) => {
    const settings = await readActiveSettings(record);
    if (settings === null) throw new Error('the deployment has not written the settings of this cluster yet');
    const reading = await readRegions(settings, need ?? 'members');
    const { regions } = await reading.after(noSigns);
    const findPlace = createMemberPlaces(record, identity.region);
    const known = regions.flatMap(({ instances }) => instances);
    // An instance writes a claim before its first etcd starts. An instance that is still waiting to join has no claim
    // and no data.
    const claims = await Promise.all(known.map(({ instanceId }) => record.readStarted(instanceId)));
    const started = known.filter((_, index) => claims[index] !== null).map(({ instanceId }) => instanceId);
    const names = [...new Set([...listed, ...started])].filter((name) => name !== '' && name !== identity.instanceId);
    const others = await Promise.all(
      names.map(async (name): Promise<OtherMember> => {
        const { gone } = await findPlace(name, regions, instancesIn);
        const state = known.find(({ instanceId }) => instanceId === name)?.state ?? null;
        const isStranded = isKeptIn(name, regions) || (state === 'stopped' && isBeingTerminated(name, regions));
        return { name, state, gone, ...(isStranded && { isStranded }), log: await record.readLog(name) };
      }),
    );
    const silentRegions = regions.flatMap(({ region, reason }) => (reason === null ? [] : [region]));
    return { others, silentRegions };
  };
}
