import type { RegionChangeRecord } from '#model/record/record.ts';
import { readGroup, terminateInstance } from '../aws/group.ts';
import { readActiveRegions } from '../aws/record.ts';
import { unlessSilent } from '../aws/silentRegion.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { listedNames } from '../cluster/decide/memberReports.ts';
import { mayQuorumNeed } from '../cluster/decide/neededVoters.ts';
import { describeMembers } from '../cluster/queryAgents.ts';
import { selectMembersIn } from '../cluster/readRecordedMembers.ts';
import type { SizedGroup, UnjoinedInstances } from './decide/unjoined.ts';
import { lowerCapacity } from './lowerCapacity.ts';

export interface RegionMembership {
  /** Groups of all regions, the home region first. */
  readonly groups: readonly SizedGroup[];
  /** Names in the member lists. */
  readonly listed: readonly string[];
}

/**
 * A remaining region need not answer. It then counts with its listed members, and without instances.
 * @throws Error if a region of the change does not answer, no member returns the member list, or the quorum may need an
 * unlisted instance
 */
export async function readMembership(
  execution: string,
  { home, second }: Pick<RegionChangeRecord, 'home' | 'second'>,
): Promise<RegionMembership> {
  const regions = await readActiveRegions();
  const answers = await Promise.all(
    regions.map((region) => ([home, second].includes(region) ? readGroup(region) : unlessSilent(readGroup(region)))),
  );
  const groups = answers.filter((group) => group !== null);
  const reports = await describeMembers(stayingIds(groups), execution);
  const listed = listedNames(reports);
  if (listed.length === 0) throw new Error('no member returned the member list');
  const needed = stayingIds(groups).filter((id) => !listed.includes(id) && mayQuorumNeed(id, reports));
  if (needed.length > 0) throw new Error(`the quorum may need ${needed.join(', ')}, whose member has not started yet`);
  const countListed = async (region: string): Promise<SizedGroup> => ({
    region,
    desiredCapacity: (await selectMembersIn([region], listed)).length,
    instances: [],
  });
  return { groups: await Promise.all(regions.map((region, at) => answers[at] ?? countListed(region))), listed };
}

/**
 * Terminates instances that have not joined. Idempotent.
 * @param isLate whether the facts are too old to act on
 * @throws Error if it is late, or an instance has started since the facts were read
 */
export async function terminateUnjoined({ terminate, lower }: UnjoinedInstances, isLate = () => false): Promise<void> {
  for (const { region, instanceId } of terminate) {
    if (isLate()) throw new Error(`${instanceId} in ${region} has not joined and was not terminated`);
    await terminateInstance(region, instanceId);
  }
  for (const { region, capacity } of lower)
    if (isLate() || !(await lowerCapacity(region, capacity)))
      throw new Error(`the desired capacity in ${region} is still above ${capacity}`);
}
