import { Fault } from '#model/reports/faults.ts';
import { joinFindings, type Wording } from '#model/reports/findings.ts';
import { environment } from '../aws/environment.ts';
import { readItem } from '../aws/record.ts';
import { isUpdateUnfinished, stackStatus } from '../aws/stacks.ts';
import type { AuthorityState } from '../certificates/tasks.ts';
import { readSettledFacts } from '../cluster/queryAgents.ts';
import { readFacts } from '../cluster/readFacts.ts';
import { lockProblems } from '../lock/decide/lockRules.ts';
import { readLockFacts } from '../lock/lockHolder.ts';
import type { Handler } from '../operations.ts';
import { authorityProblems, planAbandonedAuthority, planAuthorityRotation } from './decide/authorityPlan.ts';
import type { AuthorityRotationPlan } from './tasks.ts';

/**
 * Checks whether the authority can be replaced now, and returns the plan.
 * @throws Fault `PreflightFailed`, with all reasons
 */
export const handler: Handler<'planAuthorityRotation'> = async ({ execution, request, authorities }) => {
  const cluster = environment('CLUSTER');
  if (request.action === 'abandon') return checkAndPlanAbandonment(execution, authorities, cluster);
  const { facts, problems } = await readSettledFacts(() => readFacts(execution), authorityProblems);
  // A resumed rotation may start with an unhealthy member: its step repairs the member or reports the reason.
  const all = [...problems.lasting, ...(facts.holderEnded ? [] : problems.passing)];
  if (all.length > 0) throw refusal(cluster, all);
  const planned = planAuthorityRotation(authorities, facts.surveys, request, cluster, facts.holderEnded);
  if (planned.verdict !== 'planned') throw refusal(cluster, [planned.why]);
  const { wanted, trusted } = planned.plan;
  if (!trusted.includes(wanted) && (await mayDeploymentRollBack()))
    throw refusal(cluster, [
      `a deployment has not completed, and its rollback could delete the key of generation ${wanted}: start again after it`,
    ]);
  return planned.plan;
};

async function mayDeploymentRollBack(): Promise<boolean> {
  const stackId = (await readItem('settings'))?.stackId;
  return stackId !== undefined && isUpdateUnfinished(await stackStatus(stackId));
}

/** Plans to abandon a halted rotation. It needs no answer from members, so that it works in every state of them. */
async function checkAndPlanAbandonment(
  execution: string,
  authorities: AuthorityState,
  cluster: string,
): Promise<AuthorityRotationPlan> {
  const { lock, holderEnded } = await readLockFacts(execution);
  const lockedBy = lockProblems({ lock, holderEnded });
  if (lockedBy.length > 0) throw refusal(cluster, lockedBy);
  return planAbandonedAuthority(authorities, cluster);
}

function refusal(cluster: string, why: readonly Wording[]): Fault {
  return new Fault(
    'PreflightFailed',
    joinFindings(why, `the certificate authority of ${cluster} cannot be replaced: `),
  );
}
