/** Tasks that check whether all members are healthy and in the same cluster. */

import { isDormant } from '#model/record/dormant.ts';
import { Fault } from '#model/reports/faults.ts';
import { describeCloneAge, describeShortfalls, noSpaceText } from '#model/rules/restoredCluster.ts';
import { memberHealthyTimeoutMs } from '../aws/environment.ts';
import { readItem } from '../aws/record.ts';
import { sendToAgent, startCommand } from '../aws/runCommand.ts';
import { describeLost } from '../cluster/decide/fullStrength.ts';
import { failIfLost, unlessLost } from '../cluster/lostInstances.ts';
import { commandId } from '../executions/decide/commandIds.ts';
import type { Handler } from '../operations.ts';
import { judgeAgreement } from './decide/agreement.ts';
import { deriveCommandState } from './decide/commandState.ts';
import type { DescribeMemberInput } from './tasks.ts';

/**
 * Sends the command to wait until etcd is healthy.
 * @throws Fault as startCommand and unlessLost
 */
export const awaitMemberHealth: Handler<'awaitMemberHealth'> = async (input) => {
  const { member, members, etcdVersion, taskToken } = input;
  const dormant = await readItem('dormant');
  const isRestored = isDormant(dormant) || dormant?.alarms !== undefined;
  const started = startCommand(member.instanceId, {
    command: 'awaitHealthy',
    id: getWaitId(input),
    input: { members, etcdVersion, timeoutMs: memberHealthyTimeoutMs(), ...(isRestored && { isRestored }) },
    taskToken,
  });
  return unlessLost(member.instanceId, started);
};

/** After a loss, the wait for the first members is followed by one that accepts any member list. */
function getWaitId({ execution, attempt, member, members }: DescribeMemberInput): string {
  return commandId(execution, 'awaitHealthy', members?.length === 0 ? `${member.name}-any` : member.name, attempt);
}

/**
 * Reads the status of a command from the agent's ledger after a lost callback.
 * @throws Fault as awaitMemberHealth
 */
export const describeMember: Handler<'describeMember'> = async (input) => {
  const { attempt, member } = input;
  const asked = getWaitId(input);
  // The id contains the time: for a repeated id, the agent would return the result of the first query.
  const id = `${asked}/describe/${Date.now()}`;
  const sent = sendToAgent(member.instanceId, { command: 'describe', id, input: { commandId: asked } });
  const reply = await unlessLost(member.instanceId, sent);
  return deriveCommandState(reply.entry, member.name, attempt);
};

/**
 * Checks that all members report the same cluster, and adds what a start from stored data has not achieved.
 * @throws Fault `MembersDisagree`, with the differences; `InstanceLost`
 */
export const confirmMembership: Handler<'confirmMembership'> = async ({ members, record }) => {
  const lost = record.lost ?? [];
  await failIfLost(members.map(({ member }) => member));
  const isCreated = record.state === 'created';
  // From a client's first write on, the successor of a lost member joins without waiting for this bootstrap.
  const mayBeRepaired = lost.length > 0 && (await readItem('bootstrap'))?.createdAt !== undefined;
  // Operations change the members and the releases of a created cluster. With stored data, members join one by one.
  const hasOthers = mayBeRepaired || (isCreated && record.names.length === 0);
  const isOptional = (name: string): boolean => hasOthers || lost.includes(name);
  const agreement = judgeAgreement(members, isOptional, isCreated);
  if (agreement.verdict === 'disagreed') throw new Fault('MembersDisagree', agreement.reasons.join('; '));
  const { verdict: _, ...membership } = agreement;
  const dormant = await readItem('dormant');
  const warnings = [
    ...(lost.length > 0
      ? [`${describeLost(lost)} during the bootstrap: the agents replace lost members within minutes`]
      : []),
    ...(members.some(({ hasNoSpace }) => hasNoSpace) ? [noSpaceText] : []),
    ...(dormant === null ? [] : describeShortfalls(dormant)),
  ];
  const cloned = dormant && describeCloneAge(dormant.data);
  return {
    ...membership,
    ...(cloned && { cloned }),
    ...(lost.length > 0 && { lost }),
    ...(warnings.length > 0 && { warnings }),
  };
};
