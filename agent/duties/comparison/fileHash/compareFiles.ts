/**
 * The routine comparison of a large database, which stalls no client. It can only show that the members agree. A
 * difference counts only if `compareData` shows it.
 */
import type { AgentContext } from '../../ground/context.ts';
import type { ClusterState } from '../../ground/view/clusterView.ts';
import { compareData } from '../compareData.ts';
import { compareAsPlanned, type DataComparison, planComparison } from '../comparisonPlan.ts';
import { requestHashes } from './requestHashes.ts';

/** A compaction ends an attempt. The next one has the whole time until the next compaction. */
const attempts = 3;

export type CompareFiles = (
  context: AgentContext,
  state: ClusterState,
  databaseBytes: number,
) => Promise<DataComparison>;

/** A member whose agent gives no hash computes it itself, as one with an agent of an earlier release does. */
export const compareFiles: CompareFiles = async (context, state, databaseBytes) => {
  const { clock, log } = context;
  for (let attempt = 0; attempt < attempts; attempt++) {
    const plan = await planComparison(state);
    if ('result' in plan) return plan;
    if (plan.isCompacted) break;
    const files = await requestHashes(context, state, plan, databaseBytes);
    if ('result' in files) return files;
    if (files.isInterrupted) continue;
    const comparison = await compareAsPlanned(plan, clock, files.hashes);
    const { result } = comparison;
    const agreeing = result.verdict === 'majority' ? result.agreeing : [];
    if (plan.voters.every(({ memberId, peer }) => peer === null || agreeing.includes(memberId))) return comparison;
    // Members apply a compaction a moment apart.
    if (result.verdict === 'unknown') continue;
    log('hashes of the database files do not agree', { ...result }, 'warn');
    break;
  }
  return compareData(state, context);
};
