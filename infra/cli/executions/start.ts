/** Starts an execution of a state machine, or finds one by name or ARN. */
import { randomBytes } from 'node:crypto';
import { DescribeExecutionCommand, type SFNClient, StartExecutionCommand } from '@aws-sdk/client-sfn';
import type { Request } from '../operations/request.ts';
import { refusal } from '../shared/options.ts';
import { executionName } from './names.ts';

export interface Shown {
  readonly arn: string;
  /** Epoch milliseconds. */
  readonly startedAtMs: number;
}

/** @throws Fault `InvalidInput` if the execution does not exist */
export async function executionOf(
  states: SFNClient,
  stateMachineArn: string,
  { watch, input }: Pick<Request, 'watch' | 'input'>,
): Promise<Shown> {
  if (watch !== null) return findExecution(states, arnOf(watch, stateMachineArn));
  const { executionArn = '', startDate } = await states.send(
    new StartExecutionCommand({
      stateMachineArn,
      name: executionName(input, new Date(), randomBytes(2).toString('hex')),
      input: JSON.stringify(input),
    }),
  );
  return { arn: executionArn, startedAtMs: startDate?.getTime() ?? Date.now() };
}

/** Returns the ARN of an execution. Pure. Throws `InvalidInput` for an execution of another state machine. */
export function arnOf(execution: string, stateMachineArn: string): string {
  const executions = `${stateMachineArn.replace(':stateMachine:', ':execution:')}:`;
  if (!execution.startsWith('arn:')) return `${executions}${execution}`;
  if (execution.startsWith(executions)) return execution;
  throw refusal(`--watch is ${execution}, which is not an execution of ${stateMachineArn}`);
}

/** @throws Fault `InvalidInput` if the execution does not exist */
export async function findExecution(states: SFNClient, executionArn: string): Promise<Shown> {
  try {
    const { startDate } = await states.send(new DescribeExecutionCommand({ executionArn }));
    return { arn: executionArn, startedAtMs: startDate?.getTime() ?? Date.now() };
  } catch (error) {
    if ((error as Error).name !== 'ExecutionDoesNotExist') throw error;
    throw refusal(`--watch is ${executionArn.split(':').at(-1)}: this execution does not exist`);
  }
}
