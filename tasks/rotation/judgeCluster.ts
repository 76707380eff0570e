import { joinFindings } from '#model/reports/findings.ts';
import { readGroups } from '../aws/group.ts';
import { readItem } from '../aws/record.ts';
import { seemsQuorumLost } from '../cluster/decide/lostQuorum.ts';
import { healthProblems } from '../cluster/decide/memberReports.ts';
import { describeMembers, retryTransientProblems } from '../cluster/queryAgents.ts';
import type { Handler } from '../operations.ts';
import { listSettledInAllGroups } from './decide/rotatedGroups.ts';

/** Checks after a failure whether every remaining instance is a healthy member of one cluster. */
export const handler: Handler<'judgeCluster'> = async ({ execution }) => {
  const reasons = await retryTransientProblems(async () => {
    const [record, groups] = await Promise.all([readItem('rotation'), readGroups()]);
    const reports = await describeMembers(listSettledInAllGroups(record, groups), execution);
    const problems = healthProblems(reports);
    return { answer: problems, passing: seemsQuorumLost(reports) ? [] : problems };
  });
  return { verdict: reasons.length === 0 ? 'clear' : 'unclear', reason: joinFindings(reasons).text };
};
