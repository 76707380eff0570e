/**
 * Replaces instances one by one, under the lock. Each has these steps:
 *
 *   Old member leaving already?
 *     no -> Add an instance -> Wait until a new member has joined -> Wait until the new member is healthy
 *       -> Terminate the old instance -> Wait until the member has left
 *     yes -> Resume with the leaving member -> Wait until the member has left -> Record the replacement
 *
 * A rotation has those steps once for each instance:
 *
 *   Begin the rotation -> Choose the next instance -> Instance 1 of 3 to replace?
 *     no -> Skip instance 1 of 3 -> Instance 2 of 3 to replace?
 *     yes -> Replace instance 1 of 3 -> Wait until the cluster is healthy (after 1 of 3)
 *       -> Pause before the next instance -> Choose the next instance (after 1 of 3) ... Another instance to replace?
 *         no -> All instances replaced
 *
 * An upgrade repeats them in a loop:
 *
 *   Choose the next instance -> Any instance to replace?
 *     yes -> Begin with instance 1 of 3 -> Instance 1 of 3 replaced?
 *       yes -> Begin with instance 2 of 3
 *       no -> Old member leaving already? ... Another instance to replace?
 *
 * The agents wait, not the state machine, so the history does not grow with the time that a member takes.
 */

import {
  type Chain,
  Choice,
  Condition,
  type IChainable,
  JsonPath,
  Parallel,
  Pass,
  Succeed,
  Wait,
  WaitTime,
} from 'aws-cdk-lib/aws-stepfunctions';
import type { LambdaInvoke } from 'aws-cdk-lib/aws-stepfunctions-tasks';
import type { ClusterTimes, MemberTimes } from '#model/rules/deadlines.ts';
import { yes } from '../states/choices.ts';
import { stateNames } from '../states/stateNames.ts';
import { type MachineScope, step } from '../states/step.ts';
import { afterBakeTime, type GateProps } from './bakeTime.ts';
import {
  awaitHealthyCluster,
  doOrSkip,
  isStillToDo,
  listPositions,
  longestHealthSeconds,
  nameAt,
  oneAfterAnother,
  type Position,
} from './eachMember.ts';
import { awaitMemberGone, awaitNewMember, type LockHolderPaths, longestWaitsSeconds } from './memberWaits.ts';

/** Returns the longest duration of one replacement in seconds: three waits for a member, and one for the cluster. */
export const longestReplacementSeconds = (props: MemberTimes): number =>
  longestWaitsSeconds(props, 3) + longestHealthSeconds;

/** Each region with several members can need one more replacement, to balance its zones. Three of them take six members. */
export const countMostReplacements = ({ members }: ClusterTimes): number => members + (members < 6 ? 2 : 3);

const pauseSeconds = '$.request.pauseBetweenMembersSeconds';
const hasMore = Condition.not(Condition.stringEquals('$.next.step', 'done'));
const anotherQuestion = 'Another instance to replace?';

/** Returns the replacements of RotateInstances, one instance below the other. */
export function replaceInstances(machine: MachineScope, holder: LockHolderPaths, props: ClusterTimes): IChainable {
  const { scope } = machine;
  const instances = listPositions(props.members).map((at) =>
    doOrSkip(scope, {
      question: `Instance ${at.text} to replace?`,
      // It counts from the start, because a rotation can be for some of the instances.
      isDue:
        at.number === props.members
          ? hasMore
          : Condition.and(hasMore, Condition.numberLessThanEquals('$.next.number', at.number)),
      // A Parallel state of one branch: the console draws a frame with this title.
      steps: new Parallel(scope, `Replace instance ${at.text}`, { resultPath: JsonPath.DISCARD })
        .branch(replaceInstance(machine, holder, props, at))
        .next(awaitHealthyCluster(machine, `after ${at.text}`, { ...holder, pauseSeconds }))
        .next(pause(machine, at))
        .next(chooseInstance(machine, holder, ` (after ${at.text})`)),
      skip: `Skip instance ${at.text}`,
    }),
  );
  const done = new Succeed(scope, stateNames.allInstancesReplaced);
  return beginRotation(machine, holder)
    .next(chooseInstance(machine, holder))
    .next(oneAfterAnother(scope, instances, { question: anotherQuestion, hasMore, done }));
}

/**
 * Returns the replacements of an upgrade. The commands build their report from the names of these states, so all
 * instances share them. The states before them count the instances.
 */
export function replaceInstancesInLoop(
  machine: MachineScope,
  holder: LockHolderPaths,
  props: ClusterTimes & GateProps,
): IChainable {
  const { scope } = machine;
  const positions = listPositions(props.members);
  const [first] = positions as [Position];
  const hasAnotherInstance = new Choice(scope, anotherQuestion);
  const when = 'after each instance';
  const replace = replaceInstance(machine, holder, props, first)
    .next(awaitHealthyCluster(machine, when, { ...holder, pauseSeconds }))
    .next(pause(machine, first))
    .next(afterBakeTime(machine, { when, holder, props }, chooseInstance(machine, holder, ` (${when})`)))
    .next(hasAnotherInstance);
  const count = positions.reduceRight<IChainable>((later, at) => {
    const begin = new Pass(scope, `Begin with instance ${at.text}`);
    if (at.number === props.members) return begin.next(replace);
    const isReplaced = Condition.not(isStillToDo(at, props.members));
    return begin.next(
      new Choice(scope, `Instance ${at.text} replaced?`).when(isReplaced, later, yes).otherwise(replace),
    );
  }, replace);
  const done = new Succeed(scope, stateNames.allInstancesReplaced);
  hasAnotherInstance.when(hasMore, count, yes).otherwise(done);
  return beginRotation(machine, holder)
    .next(chooseInstance(machine, holder))
    .next(new Choice(scope, 'Any instance to replace?').when(hasMore, count, yes).otherwise(done));
}

/** The new member joins before the old one leaves. */
function replaceInstance(machine: MachineScope, holder: LockHolderPaths, props: MemberTimes, at: Position): Chain {
  const { scope } = machine;
  const waiting = { machine, holder, props, at };
  const old = '$.next.old';
  const add = step(machine, nameAt(stateNames.addInstance, at), 'addInstance', holder);
  const join = awaitNewMember(waiting, { old, observer: '$.next.observer', known: '$.next.known' }, '$.newMember');
  const terminate = step(
    machine,
    nameAt(stateNames.terminateOldInstance, at),
    'terminateInstance',
    { ...holder, old, newMember: '$.newMember.instanceId' },
    '$.leaving',
  );
  const resume = new Pass(scope, nameAt('Resume with the leaving member', at), {
    inputPath: '$.next',
    resultPath: '$.leaving',
  });
  const record = step(machine, nameAt(stateNames.recordReplacement, at), 'recordReplacement', holder, '$.progress');

  return new Choice(scope, `${nameAt('Old member leaving already', at)}?`)
    .when(Condition.stringEquals('$.next.step', 'leave'), resume, yes)
    .otherwise(add.next(join).next(terminate))
    .afterwards()
    .next(awaitMemberGone(waiting, '$.leaving'))
    .next(record);
}

function beginRotation(machine: MachineScope, holder: LockHolderPaths): LambdaInvoke {
  const input = { ...holder, request: '$.request', resumedFrom: '$.plan.resumedFrom' } as const;
  return step(machine, 'Begin the rotation', 'beginRotation', input);
}

function chooseInstance(machine: MachineScope, holder: LockHolderPaths, suffix = ''): LambdaInvoke {
  return step(machine, `Choose the next instance${suffix}`, 'chooseInstance', holder, '$.next');
}

function pause({ scope }: MachineScope, at: Position): Wait {
  return new Wait(scope, nameAt(stateNames.pauseBeforeInstance, at), { time: WaitTime.secondsPath(pauseSeconds) });
}
