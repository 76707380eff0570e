/**
 * MultiregionMigration moves members between the home region and the region that its input names, which the states call
 * the second one. It adds that region, leaves it, or changes the number of members in both. A remaining region keeps
 * its members, and counts in every check.
 *
 *   Receive the request -> Check the request -> Plan the region change -> Dry run only?
 *     yes -> Nothing changed
 *     no -> Take the operation lock -> Change the regions
 *       inside -> Begin the region change -> Which action?
 *   Which action?
 *     use both regions -> Enable the second region -> Choose the measuring instances [parts/measureRoundTrips.ts]
 *       -> Measure the round trips -> Set the timing for two regions
 *       -> Wait until every member has the timing for two regions -> Move the members
 *     resume after measuring -> Skip the measurement -> Set the timing for two regions
 *     leave the second region -> Move the members
 *     abandon -> End the abandoned change -> Release the lock of the abandoned change -> Change abandoned
 *   Move the members [parts/moveMembers.ts] -> One region left?
 *     yes -> Set the timing for one region -> Wait until every member has the timing for one region
 *       -> End the region change
 *     no -> End the region change -> Release the lock -> Regions changed
 *
 *   a failure before the lock -> Explain the refusal ... Change refused [parts/underLock.ts]
 *   a failure under the lock -> Look for a lost instance [parts/continueAfterLoss.ts] -> Continue after a loss?
 *     yes -> Check for full strength ... Change the regions
 *     no -> Explain the failure ... Change halted with the lock held [parts/redrive.ts]
 *   a failure because the regions are too far apart -> Remove the measuring instance -> End the refused change
 *     -> Explain the refusal after measuring -> Release the lock after the refusal -> Change refused after measuring
 *
 * The current regions of the members determine the next step. {"action": "resume"} continues a halted change,
 * {"action": "rollBack"} reverses it, and {"action": "abandon"} ends it.
 */

import {
  Choice,
  Condition,
  type IChainable,
  JsonPath,
  Map as MapState,
  Parallel,
  Pass,
  Result,
  Succeed,
} from 'aws-cdk-lib/aws-stepfunctions';
import type { LambdaInvoke } from 'aws-cdk-lib/aws-stepfunctions-tasks';
import type { FaultName } from '#model/reports/faults.ts';
import { dataSeconds, type MemberTimes } from '#model/rules/deadlines.ts';
import { continueAfterLoss, longestLossesSeconds } from './parts/continueAfterLoss.ts';
import { catchFailures, caught, explainFailure, failExplained } from './parts/failures.ts';
import { longestMeasuringSeconds, measureRoundTrips } from './parts/measureRoundTrips.ts';
import type { LockHolderPaths } from './parts/memberWaits.ts';
import { longestMoveSeconds, moveMembers } from './parts/moveMembers.ts';
import {
  asksForDryRun,
  createLockStates,
  frameProcedure,
  haltResumably,
  releaseLock,
  token,
} from './parts/underLock.ts';
import { otherwiseMeans, yes } from './states/choices.ts';
import { lostCallback, unreachableBriefly } from './states/retryPolicies.ts';
import { refusedAfterMeasuring, stateNames } from './states/stateNames.ts';
import { awaitStep, execution, type MachineScope, step } from './states/step.ts';

/** Returns the definition of the state machine. */
export function multiregionMigration(machine: MachineScope, times: MemberTimes): IChainable {
  const holder = { execution, token, leaseSeconds: longestLeaseSeconds(times) } as const;
  const state = createStates(machine, holder, times);

  state.receiveRequest.next(state.checkRequest).next(state.plan).next(state.isDryRun);
  state.isDryRun.when(asksForDryRun, state.nothingChanged, yes).otherwise(state.takeLock);

  const work = frameProcedure(machine, stateNames.changeRegions).branch(state.begin);
  state.takeLock.next(work);

  state.begin.next(state.whichAction);
  state.whichAction
    .when(plansToAbandon, state.endAbandoned, { comment: 'abandon' })
    .when(knowsRoundTrip, state.skipMeasuring, { comment: 'resume after measuring' })
    .when(needsSecondRegion, state.enableRegion, { comment: 'use both regions' })
    .otherwise(state.moveMembers);

  state.enableRegion.next(state.measuring.first);
  state.skipMeasuring.next(state.setTimingForTwo);
  state.measuring.last.next(state.setTimingForTwo).next(state.awaitTimingForTwo).next(state.moveMembers);

  state.moveMembers.next(state.isOneRegionLeft);
  state.isOneRegionLeft.when(endsInOneRegion, state.setTimingForOne, yes).otherwise(state.end);
  state.setTimingForOne.next(state.awaitTimingForOne).next(state.end);

  state.end.next(state.releaseLock).next(state.changed);
  state.endAbandoned.next(state.releaseAbandoned).next(state.abandoned);

  // A failure before the lock changes nothing. One under the lock halts the change, unless an instance was lost.
  catchFailures([state.checkRequest, state.plan, state.takeLock], state.explainRefusal);
  const refuse = refuseAfterMeasuring(machine, holder, state.halt.explain);
  work.addCatch(refuse, { errors: ['RegionsTooFar' satisfies FaultName], ...caught });
  catchFailures([work], continueAfterLoss(machine, { halt: state.halt, frame: state, holder, times, work }));

  return state.receiveRequest;
}

const plansToAbandon = Condition.stringEquals('$.plan.action', 'abandon');
const needsSecondRegion = Condition.booleanEquals('$.plan.enables', true);
const knowsRoundTrip = Condition.isPresent('$.plan.knownRoundTripMs');
const endsInOneRegion = Condition.and(
  Condition.numberEquals('$.plan.to.second', 0),
  Condition.isNotPresent('$.plan.keepsTiming'),
);

function createStates(machine: MachineScope, holder: LockHolderPaths, times: MemberTimes) {
  const { scope } = machine;
  const { leaseSeconds } = holder;
  const request = '$.request';
  const report = '$.report';
  const planned = { ...holder, plan: '$.plan', maxRoundTripMs: '$.plan.maxRoundTripMs' } as const;
  const setTiming = (state: string, measured: '$.measured' | readonly []): LambdaInvoke =>
    step(machine, state, 'changeTiming', { ...planned, measured }, '$.timing');
  return {
    ...createLockStates(machine, {
      purpose: 'MultiregionMigration',
      leaseSeconds,
      allowsJoining: false,
      resumes: true,
    }),
    checkRequest: step(machine, 'Check the request', 'checkRegionChange', { request: '$.input' }, request),
    plan: step(machine, 'Plan the region change', 'planRegionChange', { execution, request }, '$.plan'),
    begin: step(machine, 'Begin the region change', 'beginRegionChange', { ...holder, request, plan: '$.plan' }),
    whichAction: new Choice(scope, 'Which action?', otherwiseMeans('leave the second region')),

    enableRegion: step(machine, stateNames.enableRegion, 'enableRegion', holder),
    skipMeasuring: new Pass(scope, 'Skip the measurement', { result: Result.fromArray([]), resultPath: '$.measured' }),
    measuring: measureRoundTrips(machine, times),
    setTimingForTwo: setTiming(stateNames.setTimingForTwo, '$.measured'),
    awaitTimingForTwo: awaitTimingOfEveryMember(machine, times, 'two regions'),

    // A Parallel state of one branch: the console shows the moves as one part.
    moveMembers: new Parallel(scope, 'Move the members', { resultPath: JsonPath.DISCARD }).branch(
      moveMembers(machine, holder, times),
    ),
    isOneRegionLeft: new Choice(scope, 'One region left?'),
    setTimingForOne: setTiming(stateNames.setTimingForOne, []),
    awaitTimingForOne: awaitTimingOfEveryMember(machine, times, 'one region'),

    end: step(machine, 'End the region change', 'finishRegionChange', { ...holder, steps: '$.plan.steps' }, report),
    releaseLock: releaseLock(machine, 'Release the lock'),
    changed: new Succeed(scope, 'Regions changed', { outputPath: report }),

    endAbandoned: step(machine, 'End the abandoned change', 'abandonRegionChange', holder, report),
    releaseAbandoned: releaseLock(machine, 'Release the lock of the abandoned change'),
    abandoned: new Succeed(scope, 'Change abandoned', { outputPath: report }),

    halt: haltResumably(machine, 'MultiregionMigration', 'regions-halted'),
  };
}

/** Returns a Map state that waits for all members at the same time. Their agents restart them one by one. */
function awaitTimingOfEveryMember(machine: MachineScope, times: MemberTimes, regions: string): MapState {
  const one = awaitStep(
    machine,
    `Wait until the member has the timing for ${regions}`,
    'awaitTiming',
    { execution: '$.execution', token: '$.token', member: '$.member', timing: '$.timing' },
    { timeoutSeconds: timingSeconds(times), retries: [lostCallback, unreachableBriefly] },
  );
  return new MapState(machine.scope, `Wait until every member has the timing for ${regions}`, {
    itemsPath: '$.timing.waits',
    itemSelector: {
      summary: JsonPath.stringAt('$$.Map.Item.Value.summary'),
      execution: JsonPath.stringAt(execution),
      token: JsonPath.numberAt('$.lock.token'),
      member: JsonPath.stringAt('$$.Map.Item.Value.member'),
      timing: JsonPath.objectAt('$.timing'),
    },
    resultPath: JsonPath.DISCARD,
  }).itemProcessor(one);
}

/**
 * Returns the first state after a refusal: it removes the instance that measured, and the lock is released. If members
 * have moved already, one of these states fails, and the change is halted.
 */
function refuseAfterMeasuring(machine: MachineScope, holder: LockHolderPaths, failed: IChainable): IChainable {
  const { scope } = machine;
  const disable = step(machine, 'Remove the measuring instance', 'disableRegion', holder);
  const end = step(machine, 'End the refused change', 'abandonRegionChange', holder);
  const explain = explainFailure(machine, 'Explain the refusal after measuring');
  const release = releaseLock(machine, 'Release the lock after the refusal');
  const refused = failExplained(scope, refusedAfterMeasuring);
  for (const state of [disable, end, explain, release]) state.addCatch(failed, { resultPath: '$.trouble' });
  return disable.next(end).next(explain).next(release).next(refused);
}

/** From seven members in one region to three in each: every move adds one member or removes one. */
const mostMoves = 14;
/** Maximum number of members, which restart one by one. */
const mostMembers = 8;
const marginSeconds = 300;
const otherTasksSeconds = 3_600;

/** Returns the timeout of the whole machine in seconds. It exceeds the sum of all waits. */
export function longestRegionChangeSeconds(times: MemberTimes): number {
  const timing = 2 * (1 + lostCallback.maxAttempts) * timingSeconds(times);
  const preparation = timing + longestMeasuringSeconds(times);
  const losses = longestLossesSeconds(times, preparation + longestMoveSeconds(times));
  return preparation + mostMoves * longestMoveSeconds(times) + losses + otherTasksSeconds;
}

/**
 * Returns the timeout of one wait in seconds. All members restart within it, one by one, and each may have to read its
 * data.
 */
function timingSeconds(times: MemberTimes): number {
  return mostMembers * (times.memberHealthyTimeoutSeconds + dataSeconds(times)) + marginSeconds;
}

/** Covers the longest wait between two renewals. */
function longestLeaseSeconds(times: MemberTimes): number {
  return Math.max(timingSeconds(times), longestMeasuringSeconds(times)) + marginSeconds;
}
