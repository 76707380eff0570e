/** Starts, follows and stops executions of a test cluster. */
import {
  DescribeExecutionCommand,
  type HistoryEvent,
  RedriveExecutionCommand,
  StartExecutionCommand,
  StopExecutionCommand,
} from '@aws-sdk/client-sfn';
import { expect } from 'expect';
import { historyOf } from '../../../infra/cli/executions/follow.ts';
import { stepOf } from '../../../infra/cli/upgrade/steps.ts';
import type { RecoveryReport } from '../../../tasks/recovery/tasks.ts';
import { type Ended, type TestCluster, within } from './cluster.ts';

/** Returns a function that starts a state machine and returns the ARN of the execution. */
export function starterOf(machine: string) {
  return async ({ states, outputs }: TestCluster, input: unknown): Promise<string> => {
    const stateMachineArn = outputs[`${machine}Arn`] ?? '';
    const started = await states.send(new StartExecutionCommand({ stateMachineArn, input: JSON.stringify(input) }));
    return started.executionArn ?? '';
  };
}

type Start = ReturnType<typeof starterOf>;

/** Returns a function that starts an execution and waits for its end. */
export const runnerOf = (start: Start) => async (cluster: TestCluster, input: unknown) =>
  cluster.ended(await start(cluster, input));

export const startBootstrap = starterOf('ClusterBootstrap');
export const bootstrap = runnerOf(startBootstrap);
export const startUpgrade = starterOf('RollingUpgrade');
export const upgrade = runnerOf(startUpgrade);
export const startMigration = starterOf('MigrateToTls');
export const migrate = runnerOf(startMigration);
export const startAuthorityRotation = starterOf('RotateCertificateAuthority');
export const rotateAuthority = runnerOf(startAuthorityRotation);
export const rotate = starterOf('RotateInstances');
export const runRotation = runnerOf(rotate);
export const startRecovery = starterOf('RecoverCluster');
export const recover = runnerOf(startRecovery);
export const restoreKeys = runnerOf(starterOf('RestoreKeys'));
export const testRestore = runnerOf(starterOf('TestRestore'));

/** Runs RecoverCluster, which must succeed. */
export async function recovered(cluster: TestCluster, input: object = {}): Promise<RecoveryReport> {
  const { status, output, cause } = await recover(cluster, input);
  expect([status, cause]).toEqual(['SUCCEEDED', undefined]);
  return JSON.parse(output ?? '') as RecoveryReport;
}

/** Waits until the execution, or one that it started, has entered the state. Fails if it ends before. */
export async function entered(cluster: TestCluster, executionArn: string, state: string): Promise<void> {
  const seen = await within(120_000, `${state} is entered`, async () => {
    const { status, cause } = await cluster.states.send(new DescribeExecutionCommand({ executionArn }));
    const events = await eventsOf(cluster, executionArn);
    if (events.some((event) => stepOf(event)?.state === state)) return state;
    return status !== 'RUNNING' && `${status}: ${cause}`;
  });
  expect(seen).toBe(state);
}

export async function stop({ states }: TestCluster, executionArn: string): Promise<void> {
  await states.send(new StopExecutionCommand({ executionArn }));
}

export async function redrive({ states }: TestCluster, executionArn: string): Promise<void> {
  await states.send(new RedriveExecutionCommand({ executionArn }));
}

/** Stops the execution once it has entered the state. */
export async function stopAt(cluster: TestCluster, executionArn: string, state: string): Promise<Ended> {
  await entered(cluster, executionArn, state);
  await stop(cluster, executionArn);
  return cluster.ended(executionArn);
}

/** Returns the history of the execution, followed by those of the executions that it started. */
export async function eventsOf(cluster: TestCluster, executionArn: string): Promise<readonly HistoryEvent[]> {
  const events = await historyOf(cluster.states, executionArn);
  const nested = events.flatMap(({ taskSubmittedEventDetails }) => {
    const output = JSON.parse(taskSubmittedEventDetails?.output ?? '{}') as { ExecutionArn?: string } | null;
    return output?.ExecutionArn ?? [];
  });
  const inner = await Promise.all(nested.map((arn) => eventsOf(cluster, arn)));
  return [...events, ...inner.flat()];
}
