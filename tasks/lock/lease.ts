import { isDeepStrictEqual } from 'node:util';
import type { LockRecord, OperationStep } from '#model/record/record.ts';
import { Fault } from '#model/reports/faults.ts';
import { holdsLock } from '#model/rules/lockRules.ts';
import type { CommandEnvelope, CommandName } from '../../agent/protocol.ts';
import { environment } from '../aws/environment.ts';
import { readItem, replaceLock } from '../aws/record.ts';
import { startCommand } from '../aws/runCommand.ts';
import { referToAgentLog } from '../executions/decide/agentLog.ts';
import { withRedrives } from '../executions/decide/commandIds.ts';
import type { AgentTask, LockHolder } from '../sharedTasks.ts';

/**
 * Renews the holder's lease. Tasks call it before they change anything, because it verifies that the holder still has
 * the lock.
 * @param change further changes to the lock
 * @returns the lock before the change
 * @throws Fault `LockHeld` if the caller no longer holds the lock
 */
export async function renewLease(
  { execution, token, leaseSeconds, pauseSeconds = 0 }: LockHolder,
  change: (lock: LockRecord) => LockRecord = (lock) => lock,
): Promise<LockRecord> {
  const before = await readItem('lock');
  const leaseUntilMs = Date.now() + (leaseSeconds + pauseSeconds) * 1000;
  const mine = before !== null && before.holder === execution && before.token === token;
  if (mine && (await replaceLock(before, { ...change(before), leaseUntilMs }))) return before;
  const state = before?.holder === undefined ? 'lock free' : `held by ${before.holder}`;
  throw new Fault(
    'LockHeld',
    `${execution} lost the operation lock of cluster ${environment('CLUSTER')}: its token ${token} is stale (current token ${before?.token ?? 0}, ${state})`,
  );
}

/**
 * Writes a change of the lock, unless the lock has it already. It is for tasks that have just renewed the lease.
 * @throws Fault as renewLease
 */
export async function amendLock(holder: LockHolder, change: (lock: LockRecord) => LockRecord): Promise<void> {
  const lock = await readItem('lock');
  if (lock !== null && holdsLock(lock, holder.token) && isDeepStrictEqual(change(lock), lock)) return;
  await renewLease(holder, change);
}

/**
 * Notes in the lock which member the operation changes next; null if all are done.
 * @throws Fault as renewLease
 */
export async function noteStep(holder: LockHolder, step: OperationStep | null): Promise<void> {
  await renewLease(holder, ({ step: _, ...lock }) => ({ ...lock, ...(step && { step }) }));
}

/**
 * Renews the lease for the wait, then sends the command that finishes the state.
 * @throws Fault as renewLease and startCommand
 */
export async function startUnderLock<Name extends CommandName>(
  task: AgentTask<unknown>['input'],
  instanceId: string,
  command: Pick<CommandEnvelope<Name>, 'command' | 'id' | 'input'>,
): Promise<AgentTask<unknown>['output']> {
  const { redrives, replans } = await renewLease(task);
  const id = withRedrives(command.id, redrives, replans);
  const started = await startCommand(instanceId, {
    ...command,
    id,
    taskToken: task.taskToken,
    fencingToken: task.token,
  });
  return { summary: referToAgentLog(environment('CLUSTER'), instanceId), ...started };
}
