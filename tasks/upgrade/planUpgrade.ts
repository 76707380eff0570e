import { Fault } from '#model/reports/faults.ts';
import { joinFindings } from '#model/reports/findings.ts';
import { fallBackTo } from '../../agent/host/errors.ts';
import { readHasRevocations } from '../aws/authorityRecord.ts';
import { environment } from '../aws/environment.ts';
import { readItem } from '../aws/record.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { readSettledFacts } from '../cluster/queryAgents.ts';
import { readFacts } from '../cluster/readFacts.ts';
import { isOwnStep } from '../executions/decide/executionNames.ts';
import { lockProblems } from '../lock/decide/lockRules.ts';
import { readResumableLockFacts } from '../lock/lockHolder.ts';
import { warnOfWaitingPatch } from '../maintenance/decide/facts.ts';
import type { Handler } from '../operations.ts';
import { gatePlan } from './alarmGate.ts';
import { withWarnings } from './decide/summaries.ts';
import { warnOfTimeLimit } from './decide/upgradeDuration.ts';
import { upgradeProblems } from './decide/upgradeFacts.ts';
import { planAbandonment, planUpgrade } from './decide/upgradePlan.ts';
import { addObtainableReleases } from './obtainableReleases.ts';
import type { UpgradePlan } from './tasks.ts';
import { refuseV2Clients } from './v2Clients.ts';

/**
 * Checks whether the cluster can be upgraded now, and returns the plan.
 * @throws Fault `PreflightFailed` with all reasons, or `UpgradeNotPossible` if etcd does not support the upgrade;
 * as refuseV2Clients
 */
export const handler: Handler<'planUpgrade'> = async ({ execution, request }) => {
  const cluster = environment('CLUSTER');
  if (request.action === 'abandon') return checkAndPlanAbandonment(execution, cluster);
  const { loadBalancer, recordTtlSeconds, flags = [], alarmGate } = (await readItem('settings')) ?? {};
  const hasLoadBalancer = loadBalancer !== undefined;
  // Unknown: only a release that would ignore them is refused.
  const hasRevocations = await readHasRevocations().catch(fallBackTo(true));
  const { facts: settled, problems } = await readSettledFacts(
    async () => ({ ...(await readFacts(execution)), hasLoadBalancer, recordTtlSeconds, flags, hasRevocations }),
    (current) => upgradeProblems(current, request),
  );
  const facts = await addObtainableReleases(settled, request);
  // A resumed or reversed upgrade may start with an unhealthy member. Each agent checks the other members itself.
  const passing = request.action === 'upgrade' ? problems.passing : [];
  const all = [...problems.lasting, ...passing];
  const { last } = (await readItem('backup')) ?? {};
  const planned = planUpgrade(facts, request, cluster, last === undefined ? null : { key: last.key, at: last.at });
  if (planned.verdict === 'refused' && facts.surveys.every(({ survey }) => survey !== null))
    throw new Fault('UpgradeNotPossible', joinFindings([...planned.reasons, ...all], `cluster ${cluster}: `));
  if (all.length > 0)
    throw new Fault('PreflightFailed', joinFindings(all, `cluster ${cluster} cannot be upgraded now: `));
  if (planned.verdict === 'refused')
    throw new Fault('UpgradeNotPossible', joinFindings(planned.reasons, `cluster ${cluster}: `));
  const found = isOwnStep(execution) ? (await readItem('maintenance'))?.releases : undefined;
  const plan = withWarnings(planned.plan, warnOfWaitingPatch(planned.plan.to, found ?? {}));
  const gated = await gatePlan(plan, { execution, request }, facts, alarmGate);
  // After a redrive or a lost instance, the hop's own watch is enough.
  if (plan.hops[0]?.watchesV2Clients && facts.upgrade?.execution !== execution)
    await refuseV2Clients(stayingIds(facts.groups), execution);
  return withWarnings(gated, warnOfTimeLimit(gated, request, Date.now()));
};

/** Plans to abandon a halted upgrade. It needs no answer from members, so that it works in every state of them. */
async function checkAndPlanAbandonment(execution: string, cluster: string): Promise<UpgradePlan> {
  const [{ lock, holderEnded }, upgrade] = await Promise.all([readResumableLockFacts(execution), readItem('upgrade')]);
  const lockedBy = lockProblems({ lock, holderEnded });
  if (lockedBy.length > 0) throw new Fault('PreflightFailed', joinFindings(lockedBy, `cluster ${cluster}: `));
  const planned = planAbandonment({ lock, upgrade }, cluster);
  if (planned.verdict === 'planned') return planned.plan;
  throw new Fault('UpgradeNotPossible', joinFindings(planned.reasons, `cluster ${cluster}: `));
}
