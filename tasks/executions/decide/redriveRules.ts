/**
 * Decides what a redriven execution may do. Step Functions repeats its last state with the same input, which can be 14
 * days old. So it changes nothing until it has planned again and has a new fencing token. Pure.
 */

import type { LockRecord } from '#model/record/record.ts';
import type { Wording } from '#model/reports/findings.ts';
import { ownProgram, toRun } from '#model/reports/wayOut.ts';
import type { TaskName } from '../../operations.ts';
import { getMachineName, isOwnStep } from './executionNames.ts';

/** They only read, end what the execution has done already, or resume it (workflows/parts/redrive.ts). */
const safeAtAnyTime: readonly string[] = [
  'explainFailure',
  'releaseLock',
  'halt',
  'checkUpgradeRedrive',
  'planUpgrade',
  'checkRotationRedrive',
  'planRotation',
  'checkRegionRedrive',
  'planRegionChange',
  'takeLockAgain',
] satisfies TaskName[];

export const isSafeAfterRedrive = (task: string): boolean => safeAtAnyTime.includes(task);

/** Returns whether a redrive resumes an execution that has failed or was stopped, and still holds the lock. */
export function canResumeByRedrive(execution: string): boolean {
  const resumable = ['RollingUpgrade', 'RotateInstances', 'MultiregionMigration'];
  return resumable.includes(getMachineName(execution)) && !isOwnStep(execution);
}

/** Returns whether the execution has taken the lock again since its last redrive. */
export function hasResumed(lock: LockRecord | null, execution: string, redrives: number): boolean {
  return lock?.holder === execution && lock.redrives === redrives;
}

/** Returns the message for a redrive that does not resume. */
export function describeRefusedRedrive(lock: LockRecord | null, execution: string): Wording {
  const refused = `the redrive of ${execution} has changed nothing`;
  if (lock?.holder === undefined)
    return `${refused}, because it holds no operation lock: start a new execution if the work is still needed`;
  const text =
    lock.holder === execution
      ? `${refused}, because its plan may be stale: start a new execution to continue`
      : `${refused}, because ${lock.holder} holds the operation lock: complete that operation, then start a new execution if the work is still needed`;
  return { text, ways: [toRun('see the ways out', ownProgram, 'status')] };
}

/** Returns the message for the redrive of an execution that another one has started. */
export function describeNestedRedrive(execution: string, parent: string): string {
  return `the redrive of ${execution} has changed nothing, because it is a step of ${parent}`;
}
