import { environment } from '../aws/environment.ts';
import { readGroups } from '../aws/group.ts';
import { readItem } from '../aws/record.ts';
import { readResumableLockFacts } from '../lock/lockHolder.ts';
import type { ClusterFacts } from './decide/clusterFacts.ts';
import { stayingIds } from './decide/groupInstances.ts';
import { surveyMembers } from './queryAgents.ts';

/**
 * Reads all facts for the decisions of an operation at the same time.
 * @param givingUp as for readGroups
 */
export async function readFacts(execution: string, timeoutMs?: number, givingUp?: string): Promise<ClusterFacts> {
  const [bootstrap, { lock, holderEnded }, rotation, upgrade, groups] = await Promise.all([
    readItem('bootstrap'),
    readResumableLockFacts(execution),
    readItem('rotation'),
    readItem('upgrade'),
    readGroups(givingUp),
  ]);
  const surveys = await surveyMembers(stayingIds(groups), execution, timeoutMs);
  return {
    cluster: environment('CLUSTER'),
    bootstrap,
    lock,
    holderEnded,
    rotation,
    upgrade,
    groups,
    surveys,
  };
}
