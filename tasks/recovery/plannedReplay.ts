/** Compares the archived state of a recovery with what the members had, before any of them is stopped. */
import { findReplayDifference, judgeReplay, replaysQuickly } from './compareReplay.ts';
import type { ArchivedState } from './decide/archivedState.ts';
import type { RecoveryFacts } from './decide/recoveryPlan.ts';
import type { Origin, TestedState } from './outlook.ts';

/**
 * Returns the warnings of the plan.
 * @param origin null if the data is chosen already
 * @throws Fault as judgeReplay
 */
export async function checkPlannedReplay(
  { request, archived, isContinued }: RecoveryFacts,
  { until, revision: found }: TestedState,
  origin: Origin | null,
): Promise<readonly string[]> {
  if (archived === null || !origin?.isOfArchive) return [];
  const revision = found ?? origin.revision;
  const { to, dryRun, ignore = [] } = request;
  async function compare(state: ArchivedState) {
    const isCheap = to !== null || dryRun || (await replaysQuickly(state));
    return isCheap
      ? findReplayDifference({ ...state, isOptional: to === null }, until, revision)
      : 'only a dry run replays so much data';
  }
  const result = await compare(archived).catch((error: Error) => error.message);
  if (typeof result === 'string') return [`the archived state was not compared with the members' revisions: ${result}`];
  // The members of a recovery that is continued are stopped already.
  return judgeReplay(result, archived, dryRun || isContinued || ignore.includes('replay'));
}
