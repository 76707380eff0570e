/** Compares the data of all voters at one revision. */

import { noteComparison } from '../archive/doubts.ts';
import type { AgentContext } from '../ground/context.ts';
import type { ClusterState, ReadClusterView } from '../ground/view/clusterView.ts';
import { compareAsPlanned, type DataComparison, planComparison } from './comparisonPlan.ts';
import { type HashAccess, requestHashes } from './fileHash/requestHashes.ts';

export type CompareData = (
  state: ClusterState,
  access: HashAccess & Pick<AgentContext, 'observe'>,
) => Promise<DataComparison>;

/**
 * Compares with etcd's own `HashKV`. At a compacted revision that proves nothing, so the hashes of the database files
 * decide. Members without a hash are not counted.
 */
export const compareData: CompareData = async (state, access) => {
  const plan = await planComparison(state);
  if ('result' in plan) return plan;
  if (!plan.isCompacted) return compareAsPlanned(plan, access.clock);
  const { database } = await access.observe();
  const files = await requestHashes(access, state, plan, database?.bytes ?? 0);
  return 'result' in files ? files : compareAsPlanned(plan, access.clock, files.hashes);
};

const freshForMs = 60_000;

/**
 * Returns a reader that also compares the members' data, at most once a minute. Used before this member leaves the
 * cluster. If no majority shows whose data is right, it uploads this member's data once, since it may be that one.
 */
export function withDataComparison(context: AgentContext, compare: CompareData = compareData): ReadClusterView {
  const { readClusterView, uploadReplaced, clock } = context;
  let odd: readonly string[] = [];
  let comparedAtMs = Number.NEGATIVE_INFINITY;
  let isSaved = false;
  let failure: Error | null = null;

  async function compareNow(state: ClusterState): Promise<void> {
    const { result } = await noteComparison(context, state.members, () => compare(state, context));
    odd = result.verdict === 'majority' ? result.odd : [];
    failure = result.verdict === 'split' && !isSaved ? await catchFailure(uploadReplaced) : null;
    isSaved ||= result.verdict === 'split' && failure === null;
    comparedAtMs = clock.monotonicMs();
  }

  return async (need) => {
    let view = await readClusterView(need);
    if (view.state !== null && clock.monotonicMs() - comparedAtMs >= freshForMs) {
      await compareNow(view.state);
      // A comparison can take minutes, and the caller judges the quorum by this view.
      view = await readClusterView(need);
    }
    if (view.state === null) return view;
    if (failure !== null) throw failure;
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
