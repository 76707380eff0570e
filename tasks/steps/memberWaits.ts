/**
 * Tasks that send a command to wait for a membership change. The agent finishes the state.
 * @throws Fault as commandMember
 */

import { withDrainMs } from '#model/rules/deadlines.ts';
import { memberHealthyTimeoutMs } from '../aws/environment.ts';
import { commandId } from '../executions/decide/commandIds.ts';
import { shortenLabel } from '../executions/shortenLabel.ts';
import { withInstances } from '../lock/decide/lockRules.ts';
import { amendLock } from '../lock/lease.ts';
import type { Handler } from '../operations.ts';
import { commandMember } from './commandMember.ts';

/** Waits until a new member has joined. An existing member runs the command. */
export const awaitNewMember: Handler<'awaitNewMember'> = async (task) =>
  commandMember(task, task.observer, {
    command: 'awaitNewMember',
    // A rotation chooses an instance again if another one has left in its place.
    id: commandId(task.execution, 'awaitNewMember', `${task.old}-${shortenLabel(task.known.join())}`),
    input: { knownMembers: task.known, timeoutMs: memberHealthyTimeoutMs() },
  });

/** Waits until the new member is healthy. The new member runs the command itself. */
export const awaitNewMemberHealth: Handler<'awaitNewMemberHealth'> = async (task) => {
  await amendLock(task, (lock) => withInstances(lock, [task.newMember.instanceId]));
  return commandMember(task, task.newMember.instanceId, {
    command: 'awaitHealthy',
    id: commandId(task.execution, 'awaitHealthy', task.newMember.name),
    input: { members: [], etcdVersion: null, timeoutMs: memberHealthyTimeoutMs() },
  });
};

/** Waits until the old member has drained and left. Another member runs the command. */
export const awaitMemberGone: Handler<'awaitMemberGone'> = async (task) =>
  commandMember(task, task.leaving.observer, {
    command: 'awaitMemberGone',
    id: commandId(task.execution, 'awaitMemberGone', task.leaving.old),
    input: { name: task.leaving.old, timeoutMs: withDrainMs(memberHealthyTimeoutMs()) },
  });
