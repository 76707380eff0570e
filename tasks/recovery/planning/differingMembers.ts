/** Refuses the data of members that were found to differ in the plan, before any member is stopped. */
import type { Damage } from '#model/record/recoveryRecord.ts';
import { judgeDifferingData } from '../choosing/differingData.ts';
import type { ClusterFacts } from '../cluster/readCluster.ts';
import { findLastStart, type ResolvedRequest } from '../decide/recoveryPhase.ts';
import { isOlderThanLastStart, listOldMembers, type RecoveryFacts } from '../decide/recoveryPlan.ts';

/**
 * Returns the warnings for a recovery of the newest state that has no other data.
 * @throws as judgeDifferingData
 */
export async function judgeSurvivors(
  facts: RecoveryFacts,
  { recovering, dormant }: ClusterFacts,
  damaged: readonly Damage[],
): Promise<readonly string[]> {
  const { request, from, isChosen, archived, copies, differing } = facts;
  if (request.to !== null || from !== null || isChosen) return [];
  const hasArchive = archived !== null && !isOlderThanLastStart(archived, findLastStart(recovering, dormant));
  const members = [...new Set([...listOldMembers(facts), ...copies.map(({ member }) => member)])];
  if (hasArchive || members.some((name) => !differing.includes(name))) return [];
  return judgeDifferingData(members, { ignore: request.ignore, damaged });
}

/**
 * Returns a new undo with a warning at each copy that differs. The next recovery's record no longer names those members.
 * @throws as judgeDifferingData
 */
export async function judgeUndo(recovery: ResolvedRequest, { recovering }: ClusterFacts): Promise<ResolvedRequest> {
  const { request, continued, from } = recovery;
  if (from === null || continued !== null) return recovery;
  const differing = from.map(({ member }) => member).filter((name) => recovering?.differing.includes(name));
  const warnings = await judgeDifferingData(differing, { ignore: request.ignore });
  return { ...recovery, from: from.map((copy) => (differing.includes(copy.member) ? { ...copy, warnings } : copy)) };
}
