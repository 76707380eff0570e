/** AWS Step Functions (Service Authorization Reference: list_awsstepfunctions). */
import { onAnything, onResource, type Row } from './row.ts';

interface Input {
  readonly stateMachineArn?: string;
  readonly executionArn?: string;
}

export const statesActions: Readonly<Record<string, Row>> = {
  // AWS has been seen to name the state machine when it denied a task token. Policies without a resource cover both
  // cases.
  ...onAnything('states', 'SendTaskFailure', 'SendTaskHeartbeat', 'SendTaskSuccess'),
  ...onResource('states', ({ stateMachineArn = '' }: Input) => stateMachineArn, 'ListExecutions', 'StartExecution'),
  ...onResource(
    'states',
    ({ executionArn = '' }: Input) => executionArn,
    'DescribeExecution',
    'GetExecutionHistory',
    'RedriveExecution',
    'StopExecution',
  ),
};
