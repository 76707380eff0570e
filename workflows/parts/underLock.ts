/**
 * The frame of every operation that takes the lock:
 *
 *   Receive the request ... Dry run only? [after the operation's checks and its plan]
 *     yes -> Nothing changed
 *     no -> Take the operation lock [and the operation's work, which ends by releasing the lock]
 *
 *   a failure before the lock -> Explain the refusal -> Lock possibly taken?
 *     yes -> Failed to take the lock
 *     no -> Upgrade refused [each operation has its own name]
 */

import {
  Chain,
  Choice,
  Condition,
  type IChainable,
  JsonPath,
  Parallel,
  type Pass,
  State,
  Succeed,
} from 'aws-cdk-lib/aws-stepfunctions';
import type { LambdaInvoke } from 'aws-cdk-lib/aws-stepfunctions-tasks';
import type { FaultName } from '#model/reports/faults.ts';
import { yes } from '../states/choices.ts';
import { type RefusingMachine, refusedStates, stateNames } from '../states/stateNames.ts';
import { execution, type MachineScope, step } from '../states/step.ts';
import { continueAfterLoss, type LossProps } from './continueAfterLoss.ts';
import {
  catchFailures,
  explainFailure,
  explainHalt,
  type FallibleState,
  failExplained,
  formatHaltCause,
} from './failures.ts';
import { type HaltProps, haltUntilRedrive, type LockFrame, type ResumableHalt } from './redrive.ts';
import { receiveRequest } from './request.ts';

/** Fencing token of the lock. */
export const token = '$.lock.token';

/** Duration of the lease between two tasks. A task that waits for an agent renews it for the wait. */
export const leaseSeconds = 900;

export interface LockProps {
  /** Name of the state machine. */
  readonly purpose: RefusingMachine;
  /** How long the lock is held without a renewal. */
  readonly leaseSeconds: number;
  /** Whether new instances may join the cluster while the lock is held. */
  readonly allowsJoining: boolean;
  /** As in the lock. */
  readonly isDrill?: true;
  /** Whether a redrive resumes the operation. Otherwise a redrive is refused. */
  readonly resumes?: boolean;
}

export interface LockStates extends LockFrame {
  /** Leaves the input at `$.input`. */
  readonly receiveRequest: Pass;
  readonly isDryRun: Choice;
  /** Its output is `$.plan`. */
  readonly nothingChanged: Succeed;
}

export const asksForDryRun = Condition.booleanEquals('$.request.dryRun', true);

/** Returns the states of the frame. Only those after a refusal are connected. */
export function createLockStates(machine: MachineScope, props: LockProps): LockStates {
  const { scope } = machine;
  const { purpose, leaseSeconds, allowsJoining, isDrill, resumes } = props;
  // An execution of the same machine that has ended may have left the lock: this one takes it over.
  const lockInput = { execution, purpose, leaseSeconds, allowsJoining, ...(isDrill && { isDrill }) } as const;
  const input = JsonPath.objectAt('$$.Execution.Input');
  return {
    receiveRequest: receiveRequest(machine, { input, ...(resumes && { redrives: 0 }) }),
    isDryRun: new Choice(scope, stateNames.dryRunChoice),
    nothingChanged: new Succeed(scope, stateNames.nothingChanged, { outputPath: '$.plan' }),
    lockInput,
    takeLock: step(machine, stateNames.takeLock, 'takeLock', lockInput, '$.lock'),
    explainRefusal: explainAndRefuse(machine, purpose),
  };
}

function explainAndRefuse(machine: MachineScope, purpose: RefusingMachine): LambdaInvoke {
  const { scope } = machine;
  const explain = explainFailure(machine, 'Explain the refusal');
  // The task can fail after it has written the lock. That is no refusal: the operator has to look at the lock.
  const lockHeld: FaultName = 'LockHeld';
  const inDoubt = Condition.and(
    Condition.isPresent('$.plan'),
    Condition.not(Condition.stringEquals('$.explanation.error', lockHeld)),
  );
  explain.next(
    new Choice(scope, 'Lock possibly taken?')
      .when(inDoubt, failExplained(scope, stateNames.lockNotTaken), yes)
      .otherwise(failExplained(scope, refusedStates[purpose])),
  );
  return explain;
}

export interface LockedOperation extends Omit<LockProps, 'resumes'> {
  /**
   * States that check the request at `$.input` and change nothing. They leave it at `$.request`, and the plan at
   * `$.plan`.
   */
  readonly checks: readonly LambdaInvoke[];
  /** The first state that runs while the lock is held. Connect it to all others before this call. */
  readonly work: State & IChainable;
  /** Runs after a failure of any state that `work` leads to. */
  readonly afterFailure: IChainable;
  /** If the operation continues after a loss or a redrive: its halt, and what the wait for a successor needs. */
  readonly resumption?: Pick<LossProps, 'halt' | 'holder' | 'times'>;
}

/** Connects the frame with an operation's states, and returns the definition. rollingUpgrade.ts spells the same out. */
export function underLock(machine: MachineScope, operation: LockedOperation): IChainable {
  const { checks, work, afterFailure, resumption } = operation;
  const frame = createLockStates(machine, { ...operation, resumes: resumption !== undefined });

  checks.reduce((chain, state) => chain.next(state), Chain.start(frame.receiveRequest)).next(frame.isDryRun);
  frame.isDryRun.when(asksForDryRun, frame.nothingChanged, yes).otherwise(frame.takeLock.next(work));

  catchFailures([...checks, frame.takeLock], frame.explainRefusal);
  const afterLoss = resumption && continueAfterLoss(machine, { ...resumption, frame, work, cleanUp: afterFailure });
  catchFailures(State.findReachableStates(work).filter(canFail), afterLoss ?? afterFailure);
  return frame.receiveRequest;
}

function canFail(state: State): state is State & FallibleState {
  return 'addCatch' in state;
}

/**
 * Returns the last state of a machine: a Parallel of one branch, which frames the procedure. The console then draws one edge
 * for a failure, and not one from each state. Its output is that of the branch.
 */
export function frameProcedure(machine: MachineScope, state: string): Parallel {
  return new Parallel(machine.scope, state, { outputPath: '$[0]' });
}

/** A state that releases the lock. */
export function releaseLock(machine: MachineScope, state: string): LambdaInvoke {
  return step(machine, state, 'releaseLock', { execution, token });
}

/**
 * Explains a failure and ends the execution. The lock stays held, so that the operator decides what comes next.
 * @param state name of the last state
 * @param heading in docs/runbook.md
 */
export function haltWithLock(machine: MachineScope, state: string, of: RefusingMachine, heading: string): LambdaInvoke {
  const explain = explainHalt(machine);
  explain.next(failExplained(machine.scope, state, formatCauseWithLock(of, heading)));
  return explain;
}

/** As `haltWithLock`, for a machine that a redrive resumes. */
export function haltResumably(machine: MachineScope, of: HaltProps['of'], heading: string): ResumableHalt {
  const explain = explainHalt(machine);
  const cause = formatCauseWithLock(of, heading);
  const halt = haltUntilRedrive(machine, { of, cause, explain });
  explain.next(halt.first);
  return halt;
}

function formatCauseWithLock(of: RefusingMachine, heading: string): string {
  const ending = `. The operation lock stays held: start ${of} with {} (runbook: docs/runbook.md#${heading})`;
  return formatHaltCause(ending, '$.explanation.actions');
}
