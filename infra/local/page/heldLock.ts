/** What a held lock means for the operator. The server and the browser share this file. Pure. */

import { repeatsFailedStep } from '../../../tasks/advice/decide/wayOut.ts';
import { canResumeByRedrive } from '../../../tasks/executions/decide/redriveRules.ts';
import { formatCommand, type Located } from './commands.ts';
import type { ExecutionView, UpkeepView } from './views.ts';

export type HeldLock = NonNullable<NonNullable<UpkeepView['lock']>['held']>;

/** Returns whether the execution that holds the lock is known to have ended. */
export function isKept(held: HeldLock | null | undefined): held is HeldLock & { readonly status: string } {
  return held?.status != null && !['RUNNING', 'PENDING_REDRIVE'].includes(held.status);
}

/** Returns what the operator does with the list of the ways out, as sentences without the last full stop. */
export function introduceWaysOut(held: HeldLock, cluster: Located): string {
  const { ways, status } = held;
  if (ways === undefined) return `Run ${formatCommand('status', cluster)}, which lists the ways out`;
  const needsFix = (status === 'FAILED' || status === 'TIMED_OUT') && repeatsFailedStep(ways);
  return `${needsFix ? 'Fix the cause, then choose' : 'Choose'} a way out below`;
}

/** Returns whether a redrive continues this execution. Once it has lost the lock, a redrive is refused. */
export function canRedrive({ executionArn, isRedrivable }: ExecutionView, held: HeldLock | null): boolean {
  return isRedrivable && isKept(held) && held.holder === executionArn && canResumeByRedrive(executionArn);
}
