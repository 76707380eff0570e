import { Fault } from '#model/reports/faults.ts';
import { memberHealthyTimeoutMs } from '../aws/environment.ts';
import { readGroups } from '../aws/group.ts';
import { readItem } from '../aws/record.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { describeMembers } from '../cluster/queryAgents.ts';
import { commandId } from '../executions/decide/commandIds.ts';
import { startUnderLock } from '../lock/lease.ts';
import type { Handler } from '../operations.ts';
import { adoptionTimeoutMs } from './decide/adoptionPlan.ts';

/**
 * Sends a step of the adoption to an agent, which finishes the state. Each attempt chooses the agent again, so that the
 * loss of an instance does not stop the adoption.
 * @throws Fault `InstanceNotReachable` if no agent answers, and as startUnderLock
 */
export const handler: Handler<'commandAdoption'> = async (task) => {
  const { execution, command, round, seconds = 0 } = task;
  const [groups, settings] = await Promise.all([readGroups(), readItem('settings')]);
  const reports = await describeMembers(stayingIds(groups).toSorted(), execution);
  const answering = reports.filter(({ description }) => description !== null);
  const healthy = answering.find(({ description }) => description?.health.verdict === 'healthy');
  // Only a member has data to back up.
  const agent = healthy ?? (command === 'backUp' ? undefined : answering[0]);
  if (agent === undefined) {
    const states = reports.map((one) => `${one.instanceId}: ${one.description?.reason ?? one.problem}`);
    throw new Fault(
      'InstanceNotReachable',
      `no agent can run ${command}: ${states.join('; ') || 'there is no instance'}`,
    );
  }
  const timeoutMs = adoptionTimeoutMs(memberHealthyTimeoutMs(), settings?.quotaMiB ?? 0);
  const own = { backUp: { operation: 'adoption' }, observeOldMembers: { seconds } };
  const input = { ...(command === 'backUp' || command === 'observeOldMembers' ? own[command] : { round }), timeoutMs };
  const id = commandId(execution, command, agent.instanceId, round);
  return startUnderLock(task, agent.instanceId, { command, id, input });
};
