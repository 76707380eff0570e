/**
 * Lets one agent at a time compare a large database, under the claim in the item `comparison`. An operation or a leaving
 * member that finds a running comparison, such as the routine one of the leader's agent, takes its result.
 */
import { type DataVerdict, listDiffering } from '#model/data/memberData.ts';
import { type ComparisonRecord, isRunning, plannedComparisonMs } from '#model/data/sharedComparison.ts';
import type { ClusterRecord } from '../../clients/aws/record.ts';
import { describeError } from '../../host/errors.ts';
import { attempts } from '../../host/poll.ts';
import { repeatDuring } from '../../host/repeatDuring.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { type DataComparison, withoutVerdict } from './comparisonPlan.ts';
import { compareFiles, type FilesAccess } from './fileHash/compareFiles.ts';

export interface ComparisonAccess extends FilesAccess, Pick<AgentContext, 'identity' | 'log'> {
  readonly record: FilesAccess['record'] & Pick<ClusterRecord, 'read' | 'replaceComparison'>;
}

export type CompareLarge = (
  access: ComparisonAccess,
  state: ClusterState,
  databaseBytes: number,
) => Promise<DataComparison>;

const claimMs = 30_000;
const renewEveryMs = 10_000;
const mostOwnAttempts = 2;
const pollMs = 1_000;

/** Returns the result of a comparison that ends after this call; no verdict if none does within its deadline. */
export const compareOrShare: CompareLarge = async (access, state, databaseBytes) => {
  const { record, clock, readClusterView } = access;
  const limits = { databaseBytes, deadlineMs: clock.monotonicMs() + plannedComparisonMs(databaseBytes) };
  const firstToken = (await record.read('comparison'))?.token ?? 0;
  let ownAttempts = 0;

  /** Returns null while there is no result yet. */
  async function takeStep(): Promise<DataComparison | null> {
    const recorded = await record.read('comparison');
    const { token = 0, result, beganMs = 0 } = recorded ?? {};
    if (token > firstToken && result !== undefined && isConclusive(result, state))
      return { result, agreed: null, slowestMs: 0, beganMs };
    // The members can have changed during the wait, or during the first attempt.
    const compare = async () => compareFiles(access, (await readClusterView()).state ?? state, limits);
    const own = await compareUnderClaim(access, recorded, compare);
    return own?.result.verdict === 'unknown' && ++ownAttempts < mostOwnAttempts ? null : own;
  }

  let reason = 'the comparison has not ended in time';
  const withinMs = limits.deadlineMs - clock.monotonicMs();
  for await (const _ of attempts({ everyMs: pollMs, withinMs, clock, isStrict: true }))
    try {
      const comparison = await takeStep();
      if (comparison !== null) return comparison;
    } catch (error) {
      reason = describeError(error);
    }
  return withoutVerdict(reason);
};

/** An agreement says nothing about a member that was down when its comparison began. */
export function isConclusive(result: DataVerdict, { members }: ClusterState): boolean {
  if (listDiffering(result).length > 0) return true;
  const voters = members.filter(({ healthy, isLearner }) => healthy && !isLearner);
  return result.verdict === 'majority' && voters.every(({ id }) => result.agreeing.includes(id));
}

/** The routine comparison. It keeps its distance from that of another agent, which may have counted as a confirmation. */
export const compareUnlessJustDone: CompareLarge = async (access, state, databaseBytes) => {
  const { record, identity, clock } = access;
  const recorded = await record.read('comparison');
  const isOfOther = recorded !== null && recorded.member !== identity.instanceId;
  const isJustDone = isOfOther && clock.preciseMs() < recorded.busyUntilMs + state.settings.compareDataSeconds * 1_000;
  const own = isJustDone
    ? null
    : await compareUnderClaim(access, recorded, () => compareFiles(access, state, { databaseBytes }));
  return own ?? withoutVerdict('another agent compares the data');
};

/** Returns null if another comparison has the claim. */
async function compareUnderClaim(
  { record, identity, clock, log }: ComparisonAccess,
  recorded: ComparisonRecord | null,
  compare: () => Promise<DataComparison>,
): Promise<DataComparison | null> {
  const own = { member: identity.instanceId, beganMs: clock.preciseMs() };
  if (isRunning(recorded, own.beganMs)) return null;
  if (!(await record.replaceComparison(recorded, { ...own, busyUntilMs: own.beganMs + claimMs }))) return null;

  /** A failure only lets another agent compare as well. */
  async function note(result?: DataVerdict): Promise<void> {
    try {
      const current = await record.read('comparison');
      if (current?.member !== own.member || current.beganMs !== own.beganMs) return;
      const busyUntilMs = clock.preciseMs() + (result === undefined ? claimMs : 0);
      await record.replaceComparison(current, { ...own, busyUntilMs, ...(result && { result }) });
    } catch (error) {
      log('comparison not noted', { error: describeError(error) }, 'warn');
    }
  }

  const comparison = await repeatDuring(compare(), renewEveryMs, note);
  await note(comparison.result);
  return comparison;
}
