/** The checks of a redriven execution. executions/decide/redriveRules.ts has the rule. */

import { oldestUpdatable } from '#model/record/agentRelease.ts';
import { Fault } from '#model/reports/faults.ts';
import { toStart } from '#model/reports/wayOut.ts';
import { readRedrives } from '../aws/executions.ts';
import { readItem } from '../aws/record.ts';
import { isOwnStep, isTakeBack } from '../executions/decide/executionNames.ts';
import {
  describeNestedRedrive,
  describeRefusedRedrive,
  hasResumed,
  isSafeAfterRedrive,
} from '../executions/decide/redriveRules.ts';
import { parentField } from '../input/machineInput.ts';
import type { RedriveInput, TakeLockInput, TaskEvent } from '../sharedTasks.ts';

/**
 * Runs before every task.
 * @throws Fault `Redriven` if the task's input is from before a redrive
 */
export async function refuseStaleTask({ task, input, execution, redrives, parent }: TaskEvent): Promise<void> {
  // A plan after a loss has skipped the checks of a redrive, such as that for the step of a window.
  const isPlannedAfterLoss = task === 'takeLockAgain' && Boolean((input as TakeLockInput).replans);
  if (isSafeAfterRedrive(task) && !isPlannedAfterLoss) return;
  if ((isOwnStep(execution) || isTakeBack(execution)) && ['checkUpgrade', 'checkRotation'].includes(task))
    await refuseStaleStep(execution, input);
  const top = parent?.execution ?? (input as { execution?: string } | null)?.execution ?? execution;
  // A redriven parent starts a new nested execution, with its old input.
  const topRedrives = parent === undefined ? redrives : parent.redrives;
  // An execution keeps the definition with which it started.
  if (redrives === undefined || topRedrives === undefined)
    throw new Fault('Redriven', `${top} was started by a release before ${oldestUpdatable}: start a new execution`);
  if (redrives > 0 && top !== execution)
    throw new Fault('Redriven', `${describeNestedRedrive(execution, top)}: continue that operation instead`);
  if (topRedrives === 0) return;
  const lock = await readItem('lock');
  if (!hasResumed(lock, top, topRedrives)) throw new Fault('Redriven', describeRefusedRedrive(lock, top));
}

const ofMaintenance = { ways: [toStart('do the work that is still due', 'Maintenance')] };

/** A redriven Maintenance starts its last step again. */
async function refuseStaleStep(execution: string, input: unknown): Promise<void> {
  const parent = (input as { request?: Record<string, string> }).request?.[parentField];
  if (parent !== undefined && (await readRedrives(parent)) === 0) return;
  throw new Fault('Redriven', `${execution} has changed nothing, because its input may be stale`, ofMaintenance);
}

/** @throws Fault `Redriven` for a redriven step of Maintenance, and if the execution no longer holds the lock */
export async function requireResumable({ execution, input, isAfterLoss }: RedriveInput<unknown>): Promise<void> {
  if (isOwnStep(execution) && !isAfterLoss)
    throw new Fault('Redriven', describeNestedRedrive(execution, String(input[parentField])), ofMaintenance);
  const lock = await readItem('lock');
  if (lock?.holder !== execution) throw new Fault('Redriven', describeRefusedRedrive(lock, execution));
}
