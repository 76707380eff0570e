/**
 * The first states of the machines. Their comment says what to start the machine with. An internal machine begins with:
 *
 *   Started by an operation?
 *     no -> Start by hand refused
 */
import { Choice, Condition, Fail, type IChainable, Pass } from 'aws-cdk-lib/aws-stepfunctions';
import type { FaultName } from '#model/reports/faults.ts';
import { yes } from '../states/choices.ts';
import type { MachineScope } from '../states/step.ts';

export const invalidInput: FaultName = 'InvalidInput';

/** Returns a state that wraps the input. It can be any JSON value, and results can only be added to an object. */
export function receiveRequest({ scope, usage }: MachineScope, parameters: Record<string, unknown>): Pass {
  return new Pass(scope, 'Receive the request', { comment: usage, parameters });
}

/**
 * Returns the first state of an internal machine. Without the lock of another execution, it ends with the usage.
 * @param conditions on the input, besides the lock
 */
export function requireCallersLock({ scope, usage }: MachineScope, work: IChainable): Choice {
  const hasLock = ['$.execution', '$.token'].map((path) => Condition.isPresent(path));
  return new Choice(scope, 'Started by an operation?', { comment: usage })
    .when(Condition.and(...hasLock), work, yes)
    .otherwise(new Fail(scope, 'Start by hand refused', { error: invalidInput, cause: usage }));
}
