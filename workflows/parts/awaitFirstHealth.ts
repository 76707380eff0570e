/**
 * Waits for one member of a new cluster. Its agent finishes the state; after a lost callback, the result comes from the
 * agent's ledger.
 *
 *   Wait until the member is healthy -> Report the healthy member
 *   a failure by a timeout -> Read the command status -> Command status?
 *     succeeded -> Use the recorded result -> Report the healthy member
 *     not ended yet -> Retry the wait -> Wait until the member is healthy
 *     failed, or no attempt is left -> Member not healthy
 */
import { Choice, Condition, Fail, type IChainable, Pass } from 'aws-cdk-lib/aws-stepfunctions';
import { reportMarginSeconds } from '#model/rules/deadlines.ts';
import { otherwiseMeans } from '../states/choices.ts';
import { longestUntilReachable, untilReachable } from '../states/retryPolicies.ts';
import { awaitStep, type MachineScope, step } from '../states/step.ts';

/** Maximum number of waits for one member, including those repeated after a lost callback. */
const attempts = 3;

export function awaitFirstHealth(machine: MachineScope, memberHealthyTimeoutSeconds: number): IChainable {
  const state = createStates(machine, memberHealthyTimeoutSeconds);

  state.awaitHealth.next(state.report);

  state.awaitHealth.addCatch(state.readStatus, {
    errors: ['States.Timeout', 'States.HeartbeatTimeout'],
    resultPath: '$.lost',
  });
  state.readStatus.next(state.whichStatus);
  state.whichStatus
    .when(hasStatus('succeeded'), state.useRecorded.next(state.report), { comment: 'succeeded' })
    .when(mayWaitAgain, state.retry.next(state.awaitHealth), { comment: 'not ended yet' })
    .otherwise(state.unhealthy);

  return state.awaitHealth;
}

const hasStatus = (status: string): Condition => Condition.stringEquals('$.command.status', status);
const mayWaitAgain = Condition.and(
  Condition.or(hasStatus('running'), hasStatus('unknown')),
  Condition.numberLessThanEquals('$.command.nextAttempt', attempts),
);

function createStates(machine: MachineScope, healthySeconds: number) {
  const { scope } = machine;
  const reachable = untilReachable(healthySeconds);
  const command = { execution: '$.execution', attempt: '$.attempt', member: '$.member', members: '$.members' } as const;
  const readStatus = step(machine, 'Read the command status', 'describeMember', command, '$.command');
  readStatus.addRetry(reachable);
  return {
    awaitHealth: awaitStep(
      machine,
      'Wait until the member is healthy',
      'awaitMemberHealth',
      { ...command, etcdVersion: '$.etcdVersion' },
      { resultPath: '$.health', timeoutSeconds: healthySeconds + reportMarginSeconds, retries: [reachable] },
    ),
    report: new Pass(scope, 'Report the healthy member', { outputPath: '$.health' }),
    readStatus,
    whichStatus: new Choice(scope, 'Command status?', otherwiseMeans('failed, or no attempt is left')),
    useRecorded: new Pass(scope, 'Use the recorded result', { inputPath: '$.command.result', resultPath: '$.health' }),
    retry: new Pass(scope, 'Retry the wait', { inputPath: '$.command.nextAttempt', resultPath: '$.attempt' }),
    unhealthy: new Fail(scope, 'Member not healthy', { errorPath: '$.command.fault', causePath: '$.command.cause' }),
  };
}

/** Returns the longest duration of these states in seconds. */
export function longestFirstHealthSeconds(healthySeconds: number): number {
  return attempts * (2 * longestUntilReachable(healthySeconds) + healthySeconds + reportMarginSeconds);
}
