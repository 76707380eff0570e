import { Fault } from '#model/reports/faults.ts';
import { joinFindings } from '#model/reports/findings.ts';
import type { GroupState } from '../aws/group.ts';
import { judgeClusterHealth } from '../cluster/decide/clusterHealth.ts';
import { describeSilent } from '../cluster/decide/fullStrength.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { seemsQuorumLost } from '../cluster/decide/lostQuorum.ts';
import type { MemberReport } from '../cluster/decide/memberReports.ts';
import { readPlannedGroups } from '../cluster/lostInstances.ts';
import { retryBetweenMembers } from '../cluster/queryAgents.ts';
import { renewLease } from '../lock/lease.ts';
import type { HealthyMember, LockHolder } from '../sharedTasks.ts';

const nouns: Readonly<Record<string, string>> = {
  RollingUpgrade: 'upgrade',
  RotateInstances: 'rotation',
  MultiregionMigration: 'region change',
};

interface HealthyCluster<Answer> {
  readonly members: readonly HealthyMember[];
  readonly groups: readonly GroupState[];
  /** Of the last query. */
  readonly answers: readonly Answer[];
}

/**
 * Queries the agents until every voter is healthy.
 * @throws Fault `MemberNotHealthy`, which the state retries; `InstanceLost`
 */
export async function awaitHealth<Answer>(
  holder: LockHolder,
  query: (instanceIds: readonly string[], execution: string, timeoutMs: number) => Promise<readonly Answer[]>,
  toReports: (answers: readonly Answer[]) => readonly MemberReport[],
): Promise<HealthyCluster<Answer>> {
  const { purpose = '', allowsJoining = false, allowsRepairs } = await renewLease(holder);
  const { problems, ...cluster } = await retryBetweenMembers(async (timeoutMs) => {
    const groups = await readPlannedGroups(holder);
    const answers = await query(stayingIds(groups), holder.execution, timeoutMs);
    const health = judgeClusterHealth(groups, toReports(answers), allowsJoining);
    return { answer: { ...health, groups, answers }, passing: health.problems };
  });
  if (problems.length === 0) return cluster;
  // The state's retries would delay the recovery by minutes.
  const reports = toReports(cluster.answers);
  const silent = reports.filter(({ description }) => description === null).map(({ instanceId }) => instanceId);
  if (allowsRepairs && seemsQuorumLost(reports))
    throw new Fault('InstanceLost', `${describeSilent(silent)}, and the other members have no leader`, {
      member: silent[0],
    });
  // The history shows this after each attempt, so it has to be true both during the wait and after the halt.
  throw new Fault(
    'MemberNotHealthy',
    joinFindings(
      problems,
      `the ${nouns[purpose] ?? 'operation'} waits about two minutes for all members to be healthy before it halts: `,
    ),
  );
}
