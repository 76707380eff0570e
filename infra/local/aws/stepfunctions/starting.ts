/** Implements StartExecution. A repeated start with the same name and input returns the same execution. */
import { checkNesting } from '../../../../tasks/input/nesting.ts';
import { AwsError } from '../wire/service.ts';
import type { ExecutionRow } from './executionStore.ts';
import { type Executor, executionArn } from './executor.ts';
import { maxDataBytes } from './json.ts';

export interface StartRequest {
  readonly stateMachineArn: string;
  readonly name: string;
  readonly input: string;
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what AWS refuses
const forbidden = /[\s<>{}[\]?*"#%\\^|~`$&,;:/\u0000-\u001f\u007f-\u009f]/u;

/** Checks the name of a state machine or execution. Throws AwsError InvalidName. */
export function checkName(name: string): void {
  if (name.length >= 1 && name.length <= 80 && !forbidden.test(name)) return;
  throw new AwsError('InvalidName', `Invalid Name: '${name}'`);
}

/** Throws AwsError ValidationException, InvalidExecutionInput. */
function checkInput(input: string): void {
  if (Buffer.byteLength(input) > maxDataBytes) {
    throw new AwsError(
      'ValidationException',
      `1 validation error detected: Value at 'input' failed to satisfy constraint: Member must have length less than or equal to ${maxDataBytes}`,
    );
  }
  try {
    checkNesting('it', JSON.parse(input));
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new AwsError('InvalidExecutionInput', `Invalid State Machine Execution Input: '${reason}'`);
  }
}

/** Starts an execution, or returns the running execution with the same name and input. Throws AwsError. */
export function startExecution(engine: Executor, { stateMachineArn, name, input }: StartRequest): ExecutionRow {
  const machine = engine.machines.get(stateMachineArn);
  if (machine === undefined) {
    throw new AwsError('StateMachineDoesNotExist', `State Machine Does Not Exist: '${stateMachineArn}'`);
  }
  checkName(name);
  checkInput(input);
  const existing = engine.store.get(executionArn(machine.arn, name));
  if (existing === undefined) return engine.create({ machine, name, input });
  if (existing.status === 'RUNNING' && existing.input === input) return existing;
  throw new AwsError('ExecutionAlreadyExists', `Execution Already Exists: '${existing.arn}'`);
}
