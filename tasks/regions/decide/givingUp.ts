/** The decisions of a region change that gives up a region. Pure. */

import type { RegionChangeRecord } from '#model/record/record.ts';
import type { Wording } from '#model/reports/findings.ts';
import { toRun, toStart } from '#model/reports/wayOut.ts';
import { whyRegionIsNeeded } from '../../advice/decide/waysWithoutRegion.ts';
import type { GroupState } from '../../aws/group.ts';
import { type ClusterFacts, toReports } from '../../cluster/decide/clusterFacts.ts';
import { toSeenCluster } from '../../cluster/decide/clusterPicture.ts';
import type { Problems } from '../../cluster/decide/clusterProblems.ts';
import { buildCapacityCommand } from '../../cluster/decide/groupInstances.ts';
import { foreignProblems, healthProblems, type MemberReport } from '../../cluster/decide/memberReports.ts';
import { lockProblems } from '../../lock/decide/lockRules.ts';
import { findUnrestoredRotation } from '../../rotation/decide/rotationRecord.ts';
import type { CheckedRegionChange } from '../tasks.ts';

/** Returns the region that a request leaves without an answer from there. That is the only way to leave a marked one. */
export function findRegionToGiveUp(
  { action, region, giveUp }: CheckedRegionChange,
  halted: RegionChangeRecord | null,
  givenUp: readonly string[],
): string | undefined {
  if (action === 'leave') return giveUp || givenUp.includes(region) ? region : undefined;
  return action === 'resume' && halted?.givesUp ? halted.second : undefined;
}

/** Returns why a halted change cannot continue as requested; null if it can. A recovery can have set the mark since. */
export function whyGivingUpForbids(
  { action }: CheckedRegionChange,
  halted: RegionChangeRecord | null,
  givenUp: readonly string[],
): Wording | null {
  if (halted === null || !(halted.givesUp || givenUp.includes(halted.second))) return null;
  const isForbidden = action === 'rollBack' || (action === 'resume' && !halted.givesUp);
  if (!isForbidden) return null;
  const asks = { homeMembers: 'N', secondMembers: 'N' };
  const ways = [
    toStart('admit it again after this change has ended', 'MultiregionMigration', { addRegion: halted.second }, asks),
  ];
  return { text: `${halted.second} was given up, which has no rollback`, ways };
}

/** Without the region that is given up. */
export interface GivingUpFacts extends ClusterFacts {
  /** As `listLeavingIds`. */
  readonly leaving: readonly MemberReport[];
}

/**
 * Returns what prevents giving up a region. An unfinished upgrade or rotation does not: it cannot end before that.
 */
export function findGivingUpProblems(facts: GivingUpFacts, region: string): Problems {
  const reports = toReports(facts.surveys);
  const needed = whyRegionIsNeeded(toSeenCluster([...reports, ...facts.leaving]), region);
  return {
    lasting: [...lockProblems(facts, 'First abandon that operation'), ...foreignProblems(reports)],
    passing: [...(needed === null ? [] : [needed, ...healthProblems(reports)]), ...listOwedProcesses(facts)],
  };
}

/** The leader's agent resumes what a halted rotation has suspended, but only until this change ends that rotation. */
function listOwedProcesses({ rotation, groups }: ClusterFacts): readonly string[] {
  const { suspended = [], region = groups[0]?.region } = findUnrestoredRotation(rotation) ?? {};
  const group = groups.find((one) => one.region === region);
  return suspended
    .filter((process) => group?.suspendedProcesses.includes(process))
    .map((process) => `the agents have not resumed ${process} after the last rotation: try again in a minute`);
}

/** Its former instances would all join at once, before the round trips are measured. */
export function whyNotReadmit({ region, name, desiredCapacity, instances }: GroupState): Wording | null {
  if (desiredCapacity === 0 && instances.length === 0) return null;
  return {
    text: `${region} was given up, and its Auto Scaling group is not empty. Empty it, and wait until its instances are terminated`,
    ways: [toRun('empty it', ...buildCapacityCommand(name, region, 0))],
  };
}
