/**
 * RotateInstances replaces all instances of the group, or the named ones, one by one. The new instance joins before the
 * old one leaves.
 *
 *   Receive the request -> Check the request -> Plan the rotation -> Dry run only?
 *     yes -> Nothing changed
 *     no -> Take the operation lock -> Replace the instances [parts/replaceInstances.ts]
 *       -> Restore the scaling group -> Release the lock -> Instances rotated
 *
 *   a failure before the lock -> Explain the refusal ... Rotation refused [parts/underLock.ts]
 *   a failure under the lock -> Look for a lost instance [parts/continueAfterLoss.ts] -> Continue after a loss?
 *     yes -> Check for full strength ... Replace the instances
 *     no -> Restore the scaling group after the failure -> Check the cluster after the failure
 *       -> Explain the failure -> Cluster state clear?
 *         yes -> Release the lock after the failure -> Rotation failed
 *         no -> Execution redriven? -> Rotation failed with the lock held [parts/redrive.ts]
 *   a failure to restore or to check -> Mark the cluster state as unclear -> Explain the failure
 *   a failure to release the lock -> Mark the lock as held -> Execution redriven?
 *
 * The machine is idempotent: the record contains the finished replacements and the changes to the group that must be
 * undone.
 */

import { Choice, Condition, type IChainable, JsonPath, Parallel, Pass, Succeed } from 'aws-cdk-lib/aws-stepfunctions';
import type { ClusterTimes } from '#model/rules/deadlines.ts';
import { longestPauseSeconds } from '#model/versions/upgradeStep.ts';
import { longestLossesSeconds } from './parts/continueAfterLoss.ts';
import { explainHalt, failExplained, formatHaltCause } from './parts/failures.ts';
import type { LockHolderPaths } from './parts/memberWaits.ts';
import { haltUntilRedrive, type ResumableHalt } from './parts/redrive.ts';
import { countMostReplacements, longestReplacementSeconds, replaceInstances } from './parts/replaceInstances.ts';
import { leaseSeconds, releaseLock, token, underLock } from './parts/underLock.ts';
import { yes } from './states/choices.ts';
import { execution, type MachineScope, step } from './states/step.ts';

/** Allowance for the tasks before and after the replacements. */
const otherTasksSeconds = 1_800;

/**
 * Returns the timeout of the whole machine in seconds. It exceeds the sum of all waits, so that the waiting state
 * reports the reason.
 */
export function longestRotationSeconds(props: ClusterTimes): number {
  const eachSeconds = longestReplacementSeconds(props) + longestPauseSeconds;
  return countMostReplacements(props) * eachSeconds + longestLossesSeconds(props, eachSeconds) + otherTasksSeconds;
}

/** Returns the definition of the state machine. */
export function rotateInstances(machine: MachineScope, props: ClusterTimes): IChainable {
  const { scope } = machine;
  const holder: LockHolderPaths = { execution, token, leaseSeconds };

  const check = step(machine, 'Check the request', 'checkRotation', { execution, request: '$.input' }, '$.request');
  const plan = step(machine, 'Plan the rotation', 'planRotation', { execution, request: '$.request' }, '$.plan');
  // A Parallel state of one branch: a single Catch covers all work under the lock.
  const replace = new Parallel(scope, 'Replace the instances', { resultPath: JsonPath.DISCARD });
  replace.branch(replaceInstances(machine, holder, props));
  const restore = step(machine, 'Restore the scaling group', 'restoreGroup', holder, '$.report');
  const release = releaseLock(machine, 'Release the lock');
  const rotated = new Succeed(scope, 'Instances rotated', { outputPath: '$.report' });

  replace.next(restore).next(release).next(rotated);

  const { afterFailure, halt } = handleFailure(machine, holder);
  return underLock(machine, {
    purpose: 'RotateInstances',
    leaseSeconds,
    allowsJoining: true,
    checks: [check, plan],
    work: replace,
    afterFailure,
    resumption: { halt, holder, times: props },
  });
}

/**
 * Returns the states after a failure. They restore the group. The lock stays held only if an operator has to check
 * the cluster first, or if it cannot be released.
 */
function handleFailure(
  machine: MachineScope,
  holder: LockHolderPaths,
): { afterFailure: IChainable; halt: ResumableHalt } {
  const { scope } = machine;
  const restore = step(machine, 'Restore the scaling group after the failure', 'restoreGroup', holder);
  const judge = step(machine, 'Check the cluster after the failure', 'judgeCluster', { execution }, '$.judgement');
  const unclear = (name: string, what: string) =>
    new Pass(scope, name, {
      parameters: { verdict: 'unclear', reason: JsonPath.format(`${what} ({})`, JsonPath.stringAt('$.trouble.Error')) },
      resultPath: '$.judgement',
    });
  const doubt = unclear('Mark the cluster state as unclear', 'the Auto Scaling group was not restored');
  const unreleased = unclear('Mark the lock as held', 'it could not be released');
  const explain = explainHalt(machine);
  const isStateClear = new Choice(scope, 'Cluster state clear?');
  const release = releaseLock(machine, 'Release the lock after the failure');
  const failed = failExplained(scope, 'Rotation failed');
  const halt = haltUntilRedrive(machine, {
    of: 'RotateInstances',
    explain,
    data: { judgement: { verdict: 'unclear', reason: 'the redrive could not resume the rotation' } },
    cause: formatHaltCause(
      '. The operation lock stays held because {} (runbook: docs/runbook.md#rotation-failed)',
      '$.judgement.reason',
    ),
  });
  for (const state of [restore, judge]) state.addCatch(doubt, { resultPath: '$.trouble' });
  release.addCatch(unreleased, { resultPath: '$.trouble' });
  unreleased.next(halt.first);
  doubt.next(explain);
  release.next(failed);
  isStateClear.when(Condition.stringEquals('$.judgement.verdict', 'clear'), release, yes).otherwise(halt.first);
  explain.next(isStateClear);
  return { afterFailure: restore.next(judge).next(explain), halt };
}
