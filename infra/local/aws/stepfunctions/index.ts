/**
 * Step Functions: standard workflows in JSONPath. The database of the local AWS stores their executions, which continue
 * after a restart.
 *
 * Supports the parts of the Amazon States Language that the workflows use (`unsupported.ts`). Definitions with other
 * fields, operators, functions or integrations are rejected, and the error names the state and field. Not supported:
 * express workflows, activities, versions and aliases.
 *
 * Executions continue after their state machine has been deleted. If the process ends during a function call, the next
 * start repeats the call (at least once, like retried requests on AWS).
 */

import type { SendTaskFailureInput, SendTaskHeartbeatInput, SendTaskSuccessInput } from '@aws-sdk/client-sfn';
import { checkNesting, mostLevelsInState } from '../../../../tasks/input/nesting.ts';
import { type Authorize, AwsError, type LocalContext, type Operation, type Service } from '../wire/service.ts';
import { Engine } from './engine.ts';
import { StatesError } from './errors.ts';
import { executionOperations } from './executionOperations.ts';
import type { TokenRow } from './executionStore.ts';
import type { InvokeLambda } from './executor.ts';
import { exceedsDataLimit, type Json } from './json.ts';
import { machineOperations } from './machineOperations.ts';
import { armHeartbeat, failTask, succeedTask, tokenPattern } from './tasks.ts';

/** Executions only progress between `start` and `stop`, and the operations require a started engine. */
export interface StepFunctions extends Service {
  start(): void;
  /** Stops the engine. Running executions continue with the next `start`, also in another process. */
  stop(): Promise<void>;
}

export function createStepFunctions(
  context: LocalContext,
  deps: { readonly invokeLambda: InvokeLambda; readonly authorize: Authorize },
): StepFunctions {
  const engine = new Engine(context, deps);
  return {
    name: 'states',
    operations: {
      ...machineOperations(context, engine),
      ...executionOperations(engine),
      ...tokenOperations(engine),
    },
    start: () => engine.start(),
    stop: () => engine.stop(),
  };
}

/** The operations with a task token: SendTaskSuccess, SendTaskFailure, SendTaskHeartbeat. */
function tokenOperations(engine: Engine): Record<string, Operation> {
  /** Throws AwsError InvalidToken, TaskDoesNotExist, TaskTimedOut. */
  function taskOf(token: string | undefined): TokenRow {
    if (token === undefined || !tokenPattern.test(token)) {
      throw new AwsError('InvalidToken', "Invalid Token: 'Invalid token'");
    }
    const row = engine.store.token(token);
    if (row === undefined) throw new AwsError('TaskDoesNotExist', "Task Does Not Exist: 'No task has this token'");
    // AWS returns the same error for a Task that timed out and for one that has ended.
    if (!row.open) throw new AwsError('TaskTimedOut', "Task Timed Out: 'Provided task does not exist anymore'");
    return row;
  }

  function success({ taskToken, output }: SendTaskSuccessInput): object {
    const result = parseOutput(output ?? '');
    const { executionArn, frame: id, attempt } = taskOf(taskToken);
    engine.atFrame(executionArn, id, attempt, (run, frame) => succeedTask(run, frame, result));
    return {};
  }

  function failure({ taskToken, error = '', cause = '' }: SendTaskFailureInput): object {
    const { executionArn, frame: id, attempt } = taskOf(taskToken);
    engine.atFrame(executionArn, id, attempt, (run, frame) => failTask(run, frame, new StatesError(error, cause)));
    return {};
  }

  function heartbeat({ taskToken }: SendTaskHeartbeatInput): object {
    const { executionArn, frame: id, attempt } = taskOf(taskToken);
    engine.atFrame(executionArn, id, attempt, armHeartbeat);
    return {};
  }

  return { SendTaskSuccess: success, SendTaskFailure: failure, SendTaskHeartbeat: heartbeat };
}

function parseOutput(output: string): Json {
  if (exceedsDataLimit(output)) throw new AwsError('InvalidOutput', "Invalid Output: 'it is over 256 KiB'");
  try {
    const result = JSON.parse(output) as Json;
    checkNesting('it', result, mostLevelsInState);
    return result;
  } catch (error) {
    throw new AwsError('InvalidOutput', `Invalid Output: '${error instanceof Error ? error.message : String(error)}'`);
  }
}
