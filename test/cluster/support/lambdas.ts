/** Delays, holds or kills the Lambda functions of single tasks. */

import type { HeldInvocations } from '../../../infra/local/aws/lambda/index.ts';
import type { LocalAws } from '../../../infra/local/aws/localAws.ts';
import type { Loss, TaskEvent } from '../../../tasks/sharedTasks.ts';
import { lossStates } from '../../../workflows/states/stateNames.ts';
import { within } from './cluster.ts';

/** Kills the process that runs this task. Throws if the task does not run within 10 s. */
export async function killLambdaOf(localAws: LocalAws, task: string): Promise<void> {
  const running = async () => localAws.services.lambda.busyPids(eventOf(task))[0];
  process.kill(await within(10_000, `${task} runs`, running), 'SIGKILL');
}

/**
 * Holds the next invocation of a task before it starts. Needed for tasks without AWS calls, which cannot be delayed.
 */
export function holdLambdaOf(localAws: LocalAws, task: string): HeldInvocations {
  return localAws.services.lambda.hold(eventOf(task));
}

/** Delays the task's next call to a service, so that the execution can be stopped in the middle of the task. */
export function delayTask(localAws: LocalAws, task: string, delayMs: number, service: 'dynamodb' | 'ssm' = 'dynamodb') {
  localAws.services.disturbances.add({ service, event: eventOf(task), kind: 'delay', delayMs, times: 1 });
}

/** Matches the events of a task, as a condition of disturbances. */
export function eventOf(task: string): RegExp {
  return new RegExp(`"task":"${task}"`);
}

/** The result of a task that fails with an error that no state retries. */
export const brokenTask = {
  payload: { errorType: 'Broken', errorMessage: 'a test' },
  functionError: 'Unhandled',
} as const;

/** Runs `act` once, before the task of a state. If it returns `brokenTask`, the task fails. Resolves after `act`. */
export function beforeState(
  { services: { lambda } }: LocalAws,
  state: string | RegExp,
  act: (event: TaskEvent) => unknown,
): Promise<void> {
  const { invoke } = lambda;
  const matches = ({ state: name }: TaskEvent) => (typeof state === 'string' ? name === state : state.test(name));
  let isDue = true;
  return new Promise((resolve) => {
    lambda.invoke = async (name, event) => {
      if (!isDue || !matches(event as TaskEvent)) return invoke(name, event);
      isDue = false;
      const result = await act(event as TaskEvent);
      resolve();
      return result === brokenTask ? brokenTask : invoke(name, event);
    };
  });
}

/** Lets the time end at once for which the next operation waits for a silent member, to save a test ten minutes. */
export function skipWaitForSilentMember(localAws: LocalAws): void {
  void beforeState(localAws, lossStates.check, ({ input }) =>
    Object.assign((input as { loss: Loss }).loss.silence ?? {}, { until: new Date(0).toISOString() }),
  );
}
