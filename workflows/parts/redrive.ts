/**
 * The halt that the console's Redrive resumes. RollingUpgrade, RotateInstances and MultiregionMigration end with it.
 *
 *   Execution redriven?
 *     no -> Upgrade halted with the lock held [fails the execution, and passes after a redrive] -> Receive the redrive
 *     yes -> Receive the redrive -> Check the lock and the options [also after a loss] -> Plan again
 *       -> Take the lock again [and the operation's work]
 *
 * A redrive repeats the last state. A Fail state would fail again, so the halt is a task. In an execution that was
 * stopped, the repeated task refuses its stale input (tasks/halts/checkRedrive.ts), and that failure leads here too.
 */
import { Choice, Condition, type IChainable, JsonPath, Pass } from 'aws-cdk-lib/aws-stepfunctions';
import type { LambdaInvoke } from 'aws-cdk-lib/aws-stepfunctions-tasks';
import type { FaultName } from '#model/reports/faults.ts';
import { yes } from '../states/choices.ts';
import { longestTaskSeconds } from '../states/retryPolicies.ts';
import { redriveStates, stateNames } from '../states/stateNames.ts';
import { awaitStep, execution, type MachineScope, type Payload, redrives, step } from '../states/step.ts';
import { catchFailures, caught } from './failures.ts';

/** The halt of each machine, and its tasks that check a redrive and plan again. */
const resumableMachines = {
  RollingUpgrade: { halted: stateNames.upgradeHalted, check: 'checkUpgradeRedrive', plan: 'planUpgrade' },
  RotateInstances: {
    halted: 'Rotation failed with the lock held',
    check: 'checkRotationRedrive',
    plan: 'planRotation',
  },
  MultiregionMigration: {
    halted: 'Change halted with the lock held',
    check: 'checkRegionRedrive',
    plan: 'planRegionChange',
  },
} as const;
type ResumableMachine = keyof typeof resumableMachines;

/** Number of redrives that the execution has received. */
const knownRedrives = '$.redrives';

export interface HaltProps {
  readonly of: ResumableMachine;
  /** Cause of the execution's failure. */
  readonly cause: string;
  /** Leads to the halt. A redrive that cannot plan continues here, so that it can be redriven again. */
  readonly explain: IChainable;
  /** Further data that those states need then. */
  readonly data?: object;
}

export interface ResumableHalt extends HaltProps {
  readonly first: Choice;
  readonly receive: Pass;
}

/** Returns the states up to `Receive the redrive`. `planAgain` adds the others. */
export function haltUntilRedrive(machine: MachineScope, props: HaltProps): ResumableHalt {
  const halt = awaitStep(
    machine,
    resumableMachines[props.of].halted,
    'halt',
    { error: '$.explanation.error', cause: props.cause, redrives, knownRedrives },
    // If it reports an error that every task retries, the execution ends after those retries.
    { timeoutSeconds: longestTaskSeconds, retries: [] },
  );
  // It drops the old plan, token and failure.
  const receive = new Pass(machine.scope, redriveStates.receive, {
    parameters: {
      input: JsonPath.objectAt('$.input'),
      request: JsonPath.objectAt('$.request'),
      redrives: JsonPath.numberAt(redrives),
      loss: { continues: false, replans: 0 },
      ...props.data,
    },
  });
  const first = new Choice(machine.scope, redriveStates.question)
    .when(Condition.numberGreaterThanJsonPath(redrives, knownRedrives), receive, yes)
    .otherwise(halt.next(receive));
  return { ...props, first, receive };
}

/** The parts of underLock.ts that a redrive needs. */
export interface LockFrame {
  readonly lockInput: Payload<'takeLock'>;
  readonly takeLock: LambdaInvoke;
  readonly explainRefusal: IChainable;
}

interface NewPlanProps {
  readonly frame: LockFrame;
  /** The first state under the lock. */
  readonly work: IChainable;
  /** The first state after a failure of these states. */
  readonly notPlanned: IChainable;
}

/** Returns the states with which an operation continues after a redrive, and after a loss. `$.loss` tells them apart. */
export function planAgain(
  machine: MachineScope,
  halt: ResumableHalt,
  { frame, work, notPlanned }: NewPlanProps,
): IChainable {
  const tasks = resumableMachines[halt.of];
  const request = '$.request';
  const options = { execution, input: '$.input', request, isAfterLoss: '$.loss.continues' } as const;
  const check = step(machine, 'Check the lock and the options', tasks.check, options, request);
  const plan = step(machine, redriveStates.plan, tasks.plan, { execution, request }, '$.plan');
  // With the redrives at the time of the plan: after a further one, the next task refuses that plan.
  const lockInput = { ...frame.lockInput, redrives: knownRedrives, replans: '$.loss.replans' } as const;
  // The new fencing token ends the commands of the old plan.
  const lock = step(machine, 'Take the lock again', 'takeLockAgain', lockInput, '$.lock');

  halt.receive.next(check).next(plan).next(lock).next(work);

  const ifRedriven = { errors: ['Redriven' satisfies FaultName], ...caught };
  // The task can have written the lock before the execution was stopped.
  frame.takeLock.addCatch(halt.receive, ifRedriven);
  check.addCatch(frame.explainRefusal, ifRedriven);
  catchFailures([check, plan, lock], notPlanned);
  return check;
}
