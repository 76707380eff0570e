/** Compares the data of all voters at one revision. */

import { hashFileFromBytes } from '#model/data/hashRequests.ts';
import { type DataVerdict, listDiffering } from '#model/data/memberData.ts';
import { longestPlannedMs } from '#model/data/sharedComparison.ts';
import { logIfProgrammingError } from '../../host/errors.ts';
import { repeatDuring } from '../../host/repeatDuring.ts';
import { noteComparison } from '../archive/doubts.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { ClusterState, ReadClusterView } from '../runtime/view/clusterView.ts';
import {
  compareByEtcd,
  concludeComparison,
  type DataComparison,
  planComparison,
  readDatabaseBytes,
  withoutVerdict,
} from './comparisonPlan.ts';
import { requestHashes } from './fileHash/requestHashes.ts';
import { type ComparisonAccess, compareOrShare } from './shareComparison.ts';

export type CompareData = (state: ClusterState, access: ComparisonAccess) => Promise<DataComparison>;

/**
 * Compares a small database with etcd's own `HashKV`, and a large one by the hashes of its files. At a compacted revision
 * `HashKV` proves nothing, so the files decide at any size. Members without a hash are not counted.
 */
export const compareData: CompareData = async (state, access) => {
  const plan = await planComparison(state);
  if ('result' in plan) return plan;
  const databaseBytes = await readDatabaseBytes(plan);
  if (databaseBytes === null) return withoutVerdict('no voter has reported the size of its database');
  if (databaseBytes >= hashFileFromBytes) return compareOrShare(access, state, databaseBytes);
  if (!plan.isCompacted) return compareByEtcd(plan, access.clock);
  const files = await requestHashes(access, state, plan, { databaseBytes });
  if ('result' in files) return files;
  // Without a claim, the agents of both leaders would count it as a confirmation.
  if (files.hasNewLeader) return withoutVerdict('the leader has changed during the comparison');
  return concludeComparison(plan, files.hashes);
};

/** The note of a leaving member lasts a minute. */
export const noteLeavingEveryMs = 20_000;
const repeatAfterMs = 60_000;

/**
 * Returns a reader that also compares the members' data. Used before this member leaves the cluster. It compares until the
 * members agree, which is usually once. If no majority shows whose data is right, it uploads this member's data once,
 * since it may be that one.
 */
export function withDataComparison(context: AgentContext, compare: CompareData = compareData): ReadClusterView {
  const { readClusterView, uploadReplaced, record, clock } = context;
  /** A comparison without a verdict does not clear a difference. */
  let known: DataVerdict | null = null;
  let nextAtMs = Number.NEGATIVE_INFINITY;
  let firstAtMs: number | null = null;
  let isSaved = false;
  let failure: Error | null = null;

  async function compareNow(state: ClusterState): Promise<void> {
    firstAtMs ??= clock.monotonicMs();
    const { result } = await noteComparison(context, state.members, () => compare(state, context));
    if (result.verdict !== 'unknown') known = result;
    const isSplit = known?.verdict === 'split';
    failure = isSplit && !isSaved ? await catchFailure(uploadReplaced) : null;
    isSaved ||= isSplit && failure === null;
    const hasDiffered = known !== null && listDiffering(known).length > 0;
    const mayTryAgain = result.verdict === 'unknown' && clock.monotonicMs() - firstAtMs < longestPlannedMs;
    nextAtMs = hasDiffered || mayTryAgain ? clock.monotonicMs() + repeatAfterMs : Number.POSITIVE_INFINITY;
  }

  return async (need) => {
    let view = await readClusterView(need);
    // Later fresh views are read in the turn, which a comparison would outlast.
    const mayCompare = need !== 'fresh' || nextAtMs === Number.NEGATIVE_INFINITY;
    if (view.state !== null && mayCompare && clock.monotonicMs() >= nextAtMs) {
      // Without its note, the other agents would take this one for hung.
      await repeatDuring(compareNow(view.state), noteLeavingEveryMs, () =>
        record.noteLeaving().catch(logIfProgrammingError),
      );
      // A comparison can take minutes, and the caller judges the quorum by this view.
      view = await readClusterView(need);
    }
    if (view.state === null) return view;
    if (failure !== null) throw failure;
    const odd = known?.verdict === 'majority' ? known.odd : [];
    const members = view.state.members.map((member) =>
      odd.includes(member.id) ? { ...member, differs: true } : member,
    );
    return { state: { ...view.state, members } };
  };
}

function catchFailure(work: () => Promise<void>): Promise<Error | null> {
  return work().then(
    () => null,
    (error: Error) => error,
  );
}
