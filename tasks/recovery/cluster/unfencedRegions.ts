/** The checks of a recovery for the regions in which it can neither stop the members nor prove that they are gone. */

import { Fault } from '#model/reports/faults.ts';
import { type Finding, joinFindings, toFinding } from '#model/reports/findings.ts';
import { toAmend } from '#model/reports/wayOut.ts';
import { describePossibleQuorum } from '../../advice/decide/waysWithoutRegion.ts';
import { readGroup } from '../../aws/group.ts';
import { listClusterInstancesIn } from '../../aws/instances.ts';
import { readGivenUpRegions } from '../../aws/record.ts';
import { regions } from '../../aws/regions.ts';
import { unlessSilent } from '../../aws/silentRegion.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';
import { mayRegionsBeQuorum } from '../../cluster/readRecordedMembers.ts';
import { listInterruptedChanges, listPossibleVoters, listRecordedVoters } from '../decide/recordedMembers.ts';
import { readMembershipFacts } from './readVoters.ts';

/** @throws Fault `InvalidInput` if the cluster cannot give up this region; `PreflightFailed` if it need not */
export async function requireSilentRegion(region: string): Promise<void> {
  if ((await readGivenUpRegions()).includes(region)) return;
  const [, ...others] = regions();
  if (!others.includes(region))
    throw new Fault(
      'InvalidInput',
      `"giveUpRegion" is "${region}"; allowed: ${others.join(' or ') || 'none, because the cluster has one region'}`,
    );
  if ((await unlessSilent(Promise.all([readGroup(region), listClusterInstancesIn(region)]))) !== null)
    throw new Fault('PreflightFailed', `${region} answers, and its members may have the newest writes`, {
      ways: [toAmend('recover without giving up that region', {}, { omits: ['giveUpRegion'] })],
    });
}

/**
 * Returns why the old cluster could take writes beside the new one; null if it cannot. No confirmation overrides that.
 * A region that was given up earlier counts too: agents before 1.4 can have joined from there since.
 * @param reports of the instances in the other regions
 */
export async function whyOldClusterMayContinue(
  reports: readonly MemberReport[],
  givingUp: string | undefined,
): Promise<Finding | null> {
  const unfenced = [...new Set([...(givingUp ? [givingUp] : []), ...(await readGivenUpRegions())])];
  if (unfenced.length === 0) return null;
  const facts = await readMembershipFacts(reports);
  if (!(await mayRegionsBeQuorum(unfenced, reports, listPossibleVoters(facts)))) return null;
  const danger = toFinding(describePossibleQuorum(unfenced));
  if (await mayRegionsBeQuorum(unfenced, reports, listRecordedVoters(facts))) return danger;
  const changes = new Set(listInterruptedChanges(facts).map(({ holder, purpose }) => `"${purpose}" by ${holder}`));
  return joinFindings(
    [danger],
    `a membership change was interrupted (${[...changes].join(', ')}). If etcd has applied it, `,
  );
}
