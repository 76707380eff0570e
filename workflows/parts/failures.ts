/** The states that end an execution with a failure. */
import { type CatchProps, Fail, type IChainable, JsonPath } from 'aws-cdk-lib/aws-stepfunctions';
import type { LambdaInvoke } from 'aws-cdk-lib/aws-stepfunctions-tasks';
import type { Construct } from 'constructs';
import { execution, type MachineScope, type Path, step } from '../states/step.ts';

/** Path at which a Catch stores the error. `explainFailure` reads it. */
export const caught = { resultPath: '$.failure' } as const;

/** A task, a Map or a Parallel. */
export interface FallibleState {
  addCatch(handler: IChainable, props: CatchProps): unknown;
}

/** Lets the execution continue with `handler` if one of the states fails. A Catch for a named error comes first. */
export function catchFailures(states: readonly FallibleState[], handler: IChainable): void {
  for (const state of states) state.addCatch(handler, caught);
}

/** Returns a state that stores the error and the cause for the operator at `$.explanation`. */
export function explainFailure(machine: MachineScope, state: string): LambdaInvoke {
  return step(machine, state, 'explainFailure', { failure: caught.resultPath }, '$.explanation');
}

/**
 * As `explainFailure`, before a halt that keeps the lock. The explanation also has a summary.
 * @param halting path of the ARN of the execution that holds the lock
 */
export function explainHalt(machine: MachineScope, halting: Path = execution): LambdaInvoke {
  const nested = { isNested: true, stateInput: '$' } as const;
  const input = { failure: caught.resultPath, halting, ...(halting !== execution && nested) };
  return step(machine, 'Explain the failure', 'explainFailure', input, '$.explanation');
}

/**
 * Returns the cause of a halt: its summary, its details, and `ending`.
 * @param paths one for each `{}` in `ending`
 */
export function formatHaltCause(ending: string, ...paths: readonly Path[]): string {
  const values = ['$.explanation.summary', '$.explanation.cause', ...paths].map((path) => JsonPath.stringAt(path));
  return JsonPath.format(`{} Details: {}${ending}`, ...values);
}

/** Returns a state that fails the execution with the explained error. `causePath` replaces the cause. */
export function failExplained(scope: Construct, state: string, causePath = '$.explanation.cause'): Fail {
  return new Fail(scope, state, { errorPath: '$.explanation.error', causePath });
}

/** Returns the state that fails an internal machine. A redrive repeats only this state, so its cause names the parent. */
export function failNested(scope: Construct, state: string): Fail {
  return failExplained(
    scope,
    state,
    formatHaltCause('. A redrive of this step changes nothing: continue with {}', '$.execution'),
  );
}
