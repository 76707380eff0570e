/**
 * RollingUpgrade moves the cluster to another etcd release, one minor release at a time and one member at a time.
 *
 *   Receive the request -> Check the request -> Plan the upgrade -> Dry run only?
 *     yes -> Nothing changed
 *     no -> Take the operation lock -> Upgrade the cluster
 *       inside -> Begin the upgrade
 *   Begin the upgrade -> Restore the scaling group if needed -> Upgrade or abandon?
 *     upgrade -> Choose the next hop
 *     abandon -> End the abandoned upgrade -> Release the lock of the abandoned upgrade -> Upgrade abandoned
 *   Choose the next hop -> Another hop?
 *     yes, in place -> Upgrade by one hop [upgradeHop.ts] -> Hops remaining?
 *     yes, with new instances -> Upgrade by one hop with new instances [upgradeHop.ts] -> Hops remaining?
 *     no -> End the upgrade
 *   Hops remaining?
 *     yes -> Choose the next hop
 *     yes, but it pauses after each -> Upgrade paused with the lock held
 *     no -> End the upgrade -> Release the lock -> Cluster upgraded
 *
 *   a failure before the lock -> Explain the refusal ... Upgrade refused [parts/underLock.ts]
 *   a failure under the lock -> Look for a lost instance [parts/continueAfterLoss.ts] -> Continue after a loss?
 *     yes -> Check for full strength ... Upgrade the cluster
 *     no -> Explain the failure ... Upgrade halted with the lock held [parts/redrive.ts]
 *
 * The releases that the members run determine the next step. {"action": "resume"} continues a halted upgrade,
 * {"action": "rollBack"} reverses the current hop, and {"action": "abandon"} ends the upgrade.
 */

import {
  Choice,
  Condition,
  type IChainable,
  type IStateMachine,
  JsonPath,
  Succeed,
} from 'aws-cdk-lib/aws-stepfunctions';
import type { StepFunctionsStartExecution } from 'aws-cdk-lib/aws-stepfunctions-tasks';
import type { ClusterTimes } from '#model/rules/deadlines.ts';
import { minors } from '#model/versions/versions.ts';
import { continueAfterLoss, longestLossesSeconds } from './parts/continueAfterLoss.ts';
import { catchFailures } from './parts/failures.ts';
import {
  asksForDryRun,
  createLockStates,
  frameProcedure,
  haltResumably,
  leaseSeconds,
  releaseLock,
  token,
} from './parts/underLock.ts';
import { otherwiseMeans, yes } from './states/choices.ts';
import { hopByReplacementState, stateNames } from './states/stateNames.ts';
import { execution, type MachineScope, nestedStep, redrives, step } from './states/step.ts';
import { longestHopSeconds, replacesInstances } from './upgradeHop.ts';

export interface RollingUpgradeProps extends ClusterTimes {
  /** The state machine UpgradeHop. */
  readonly hop: IStateMachine;
  /** The state machine UpgradeHopByReplacement. */
  readonly replacingHop: IStateMachine;
}

/** Returns the definition of the state machine. */
export function rollingUpgrade(machine: MachineScope, props: RollingUpgradeProps): IChainable {
  const state = createStates(machine, props);

  state.receiveRequest.next(state.checkRequest).next(state.plan).next(state.isDryRun);
  state.isDryRun.when(asksForDryRun, state.nothingChanged, yes).otherwise(state.takeLock);

  const work = frameProcedure(machine, stateNames.upgradeCluster).branch(state.begin);
  state.takeLock.next(work);

  state.begin.next(state.restoreGroup).next(state.upgradeOrAbandon);
  state.upgradeOrAbandon.when(asksToAbandon, state.endAbandoned, { comment: 'abandon' }).otherwise(state.chooseHop);

  state.chooseHop.next(state.hasAnotherHop);
  state.hasAnotherHop
    .when(hasNoHop, state.end, { comment: 'no' })
    .when(replacesInstances('$.next'), state.hopWithNewInstances, { comment: 'yes, with new instances' })
    .otherwise(state.hopInPlace);
  state.hopInPlace.next(state.areHopsRemaining);
  state.hopWithNewInstances.next(state.areHopsRemaining);
  state.areHopsRemaining
    .when(wasLastHop, state.end, { comment: 'no' })
    .when(asksForPause, state.paused, { comment: 'yes, but it pauses after each' })
    .otherwise(state.chooseHop);

  state.end.next(state.releaseLock).next(state.upgraded);
  state.endAbandoned.next(state.releaseAbandoned).next(state.abandoned);

  // A failure before the lock changes nothing. One under the lock halts the upgrade, unless an instance was lost.
  catchFailures([state.checkRequest, state.plan, state.takeLock], state.explainRefusal);
  catchFailures([work], continueAfterLoss(machine, { halt: state.halt, frame: state, holder, times: props, work }));

  return state.receiveRequest;
}

const holder = { execution, token, leaseSeconds } as const;
const asksToAbandon = Condition.stringEquals('$.request.action', 'abandon');
const asksForPause = Condition.booleanEquals('$.request.pauseBetweenHops', true);
const hasNoHop = Condition.stringEquals('$.next.step', 'done');
const wasLastHop = Condition.numberLessThanEquals('$.next.remaining', 1);

function createStates(machine: MachineScope, props: RollingUpgradeProps) {
  const { scope } = machine;
  const request = '$.request';
  const report = '$.report';
  return {
    ...createLockStates(machine, { purpose: 'RollingUpgrade', leaseSeconds, allowsJoining: false, resumes: true }),
    checkRequest: step(machine, 'Check the request', 'checkUpgrade', { execution, request: '$.input' }, request),
    plan: step(machine, stateNames.planUpgrade, 'planUpgrade', { execution, request }, '$.plan'),
    begin: step(machine, 'Begin the upgrade', 'beginUpgrade', { ...holder, request, plan: '$.plan' }),
    // The plan cannot decide this: a task of a stopped execution can change the group until the lock is taken.
    restoreGroup: step(machine, 'Restore the scaling group if needed', 'restoreGroup', holder),
    upgradeOrAbandon: new Choice(scope, 'Upgrade or abandon?', otherwiseMeans('upgrade')),

    chooseHop: step(machine, 'Choose the next hop', 'chooseHop', { ...holder, request }, '$.next'),
    hasAnotherHop: new Choice(scope, 'Another hop?', otherwiseMeans('yes, in place')),
    hopInPlace: startHop(machine, stateNames.upgradeByOneHop, props.hop, props),
    hopWithNewInstances: startHop(machine, hopByReplacementState, props.replacingHop, props),
    areHopsRemaining: new Choice(scope, 'Hops remaining?', otherwiseMeans('yes')),
    paused: new Succeed(scope, stateNames.upgradePaused, { outputPath: '$.next' }),

    end: step(machine, 'End the upgrade', 'finishUpgrade', { ...holder, abandoned: false }, report),
    releaseLock: releaseLock(machine, 'Release the lock'),
    upgraded: new Succeed(scope, stateNames.clusterUpgraded, { outputPath: report }),

    endAbandoned: step(machine, 'End the abandoned upgrade', 'finishUpgrade', { ...holder, abandoned: true }, report),
    releaseAbandoned: releaseLock(machine, 'Release the lock of the abandoned upgrade'),
    abandoned: new Succeed(scope, stateNames.upgradeAbandoned, { outputPath: report }),

    halt: haltResumably(machine, 'RollingUpgrade', 'upgrade-halted'),
  };
}

function startHop(
  machine: MachineScope,
  state: string,
  stateMachine: IStateMachine,
  times: ClusterTimes,
): StepFunctionsStartExecution {
  return nestedStep(machine, state, {
    stateMachine,
    name: '{$.next.name}',
    input: {
      execution: JsonPath.stringAt(execution),
      redrives: JsonPath.numberAt(redrives),
      token: JsonPath.objectAt(token),
      hop: JsonPath.objectAt('$.next.hop'),
      members: JsonPath.objectAt('$.next.members'),
      backups: JsonPath.objectAt('$.next.backups'),
      unprepared: JsonPath.objectAt('$.next.unprepared'),
      v2Member: JsonPath.stringAt('$.next.v2Member'),
      strategy: JsonPath.stringAt('$.next.strategy'),
      // The first choice has no previous member.
      next: { member: '' },
      pauseBetweenMembersSeconds: JsonPath.objectAt('$.request.pauseBetweenMembersSeconds'),
    },
    timeoutSeconds: longestHopSeconds(times) + otherTasksSeconds,
  });
}

/** The longest upgrade has a patch release before each minor release. */
const mostHops = 2 * minors.length;
const otherTasksSeconds = 3_600;

/** Returns the timeout of the whole machine in seconds. It exceeds the sum of all hops. */
export function longestUpgradeSeconds(times: ClusterTimes): number {
  const seconds =
    mostHops * longestHopSeconds(times) + longestLossesSeconds(times, longestHopSeconds(times)) + otherTasksSeconds;
  // Step Functions ends an execution after one year.
  return Math.min(seconds, 360 * 86_400);
}
