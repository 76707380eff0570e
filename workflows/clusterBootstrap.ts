/**
 * ClusterBootstrap forms a cluster from empty instances and marks it as created in the cluster record.
 *
 *   Receive the request -> Check the request -> Read the cluster record -> Bootstrap record exists?
 *     yes -> Wait until every member is healthy
 *     the cluster is in use -> Note that the cluster exists -> Find the instances in service
 *     no -> Store the release -> Find the instances in service -> Enough instances in service?
 *       no -> Wait for more instances -> Find the instances in service
 *       yes -> Write the bootstrap record -> Wait until every member is healthy
 *   Wait until every member is healthy [parts/awaitFirstHealth.ts] -> Confirm the membership
 *     -> Mark the cluster created -> Store the release if it is missing -> Cluster created
 *
 *   a failure by a lost instance -> Continue without the lost members -> Wait until every member is healthy
 *   a failure -> Explain the failure -> Request invalid?
 *     yes -> Bootstrap refused
 *     the cluster is in use -> Explain that nothing was changed -> Bootstrap refused
 *     no -> Bootstrap failed
 *
 * In several regions, these come before the bootstrap record is written:
 *
 *   Choose the measuring instances [parts/measureRoundTrips.ts] -> Measure the round trips -> Record the timing
 *
 * With the setting restoreFrom, these surround it:
 *
 *   Restore the archived data -> Store the restored release -> Write the bootstrap record
 *     -> Check the first member -> Data loaded?
 *       not yet -> Wait for the first member -> Check the first member
 *       etcd cannot load the backup -> Restore the archived data
 *       yes, or the time is up -> Wait until every member is healthy
 *
 * The machine is idempotent: it writes the record once and leaves healthy members unchanged. On a cluster that exists
 * already, it waits until all members are healthy and changes nothing. A failure is then a refusal, which no alarm counts.
 */

import { Duration } from 'aws-cdk-lib';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import {
  Chain,
  Choice,
  Condition,
  type IChainable,
  JsonPath,
  Map as MapState,
  Pass,
  Result,
  Succeed,
  Wait,
  WaitTime,
} from 'aws-cdk-lib/aws-stepfunctions';
import type { LambdaInvoke } from 'aws-cdk-lib/aws-stepfunctions-tasks';
import type { FaultName } from '#model/reports/faults.ts';
import { formatWays, ownProgram, toRun } from '#model/reports/wayOut.ts';
import { loadAttempts } from '#model/rules/recovery.ts';
import { awaitFirstHealth, longestFirstHealthSeconds } from './parts/awaitFirstHealth.ts';
import { catchFailures, caught, explainFailure, failExplained } from './parts/failures.ts';
import { longestMeasuringSeconds, measureRoundTrips } from './parts/measureRoundTrips.ts';
import { invalidInput, receiveRequest } from './parts/request.ts';
import { otherwiseMeans, yes } from './states/choices.ts';
import { choosePollTime } from './states/polls.ts';
import {
  longestStoringSeconds,
  longestTransferSeconds,
  longestTransferStepSeconds,
  releaseNotReachable,
} from './states/retryPolicies.ts';
import { refusedStates } from './states/stateNames.ts';
import { execution, type MachineScope, step } from './states/step.ts';

export interface ClusterBootstrapProps {
  readonly memberHealthyTimeoutSeconds: number;
  /** Whether the cluster spans several regions. The machine then measures the round trips before the members start. */
  readonly severalRegions: boolean;
  /** etcd release of a new cluster, as X.Y.Z. */
  readonly etcdVersion: string;
  /** Restores archived data first. Absent: the cluster is created empty. */
  readonly restorer?: IFunction;
}

/** Returns the definition of the state machine. */
export function clusterBootstrap(machine: MachineScope, props: ClusterBootstrapProps): IChainable {
  const state = createStates(machine, props);
  const { restorer, severalRegions } = props;
  const write = restorer
    ? restoreAndWriteRecord(machine, restorer, state, props)
    : state.writeRecord.next(state.awaitEveryMember);
  const measureAndWrite = severalRegions ? measureAndRecordTiming(machine, props, state).next(write) : write;

  state.receiveRequest.next(state.checkRequest).next(state.readRecord).next(state.hasRecord);
  state.hasRecord
    .when(isRecordWritten, state.awaitEveryMember, yes)
    .when(Condition.isPresent('$.record.isInUse'), state.noteExisting.next(state.findInstances), inUse)
    .otherwise(state.storeRelease);

  state.storeRelease.next(state.findInstances).next(state.hasEnoughInstances);
  state.hasEnoughInstances
    .when(areInstancesReady, measureAndWrite, yes)
    .otherwise(state.waitForInstances.next(state.findInstances));

  state.awaitEveryMember.next(state.confirmMembership).next(state.markCreated).next(state.storeReleaseLater);
  state.storeReleaseLater.next(state.created);

  state.awaitEveryMember.addCatch(state.dropLost, onLoss);
  state.confirmMembership.addCatch(state.dropLost, onLoss);
  state.dropLost.next(state.awaitEveryMember);

  // The agents also download releases themselves, and their network may be better.
  state.storeRelease.addCatch(state.findInstances, { errors: [...releaseNotReachable.errors], ...ignored });
  // The cluster is created, even if this state fails. The next upgrade stores its release too.
  state.storeReleaseLater.addCatch(state.created, ignored);
  catchFailures(
    [
      state.checkRequest,
      state.readRecord,
      state.storeRelease,
      state.findInstances,
      state.writeRecord,
      state.awaitEveryMember,
      state.dropLost,
      state.confirmMembership,
      state.markCreated,
    ],
    state.explainFailure,
  );
  state.explainFailure.next(state.isRequestInvalid);
  state.isRequestInvalid
    .when(Condition.or(hasFailedAtRequest, isForAdoption), state.refused, yes)
    .when(Condition.isPresent('$.existed'), state.explainExisting.next(state.refused), inUse)
    .otherwise(state.failed);

  return state.receiveRequest;
}

const isRecordWritten = Condition.stringEquals('$.record.state', 'written');
const areInstancesReady = Condition.stringEquals('$.found.verdict', 'ready');
const hasFailedAtRequest = Condition.and(
  Condition.isNotPresent('$.checked'),
  Condition.stringEquals('$.explanation.error', invalidInput),
);
/** Only `readClusterRecord` runs between these two results. */
const isForAdoption = Condition.and(
  Condition.isPresent('$.checked'),
  Condition.isNotPresent('$.record'),
  Condition.stringEquals('$.explanation.error', 'PreflightFailed' satisfies FaultName),
);
const inUse = { comment: 'the cluster is in use' } as const;
const ignored = { resultPath: JsonPath.DISCARD } as const;
const onLoss = { errors: ['InstanceLost' satisfies FaultName], ...ignored };

/** The record must contain the timing before the first member reads it. */
function measureAndRecordTiming(machine: MachineScope, props: ClusterBootstrapProps, state: States): Chain {
  const measuring = measureRoundTrips(machine, props);
  const record = step(
    machine,
    'Record the timing',
    'recordTiming',
    { execution, measured: '$.measured', found: '$.found.instances[*].instanceId' },
    '$.timing',
  );
  measuring.last.next(record);
  // No record names the instances yet.
  measuring.last.addCatch(state.waitForInstances, onLoss);
  record.addCatch(state.waitForInstances, onLoss);
  catchFailures([...measuring.states, record], state.explainFailure);
  return Chain.custom(measuring.first, [record], record);
}

/**
 * Restores the data before the record is written: with a record but no stored data, the instances would wait to join.
 * Then waits for the member that loads the data, because only it can test a large backup.
 */
function restoreAndWriteRecord(
  machine: MachineScope,
  restorer: IFunction,
  state: States,
  props: ClusterBootstrapProps,
): IChainable {
  const { scope } = machine;
  const restoring = { ...machine, lambda: restorer };
  const restore = step(
    restoring,
    'Restore the archived data',
    'restoreClone',
    { execution },
    '$.restored',
    longestTransferSeconds,
  );
  // The new members install it from the bucket, or else from the etcd project.
  const store = storeRelease(machine, 'Store the restored release', '$.restored.etcdVersion');
  const check = step(restoring, 'Check the first member', 'checkClone', {}, '$.first');
  // The wait for the instances can take 16,200 events of the history.
  const time = choosePollTime((loadAttempts + 1) * props.memberHealthyTimeoutSeconds, {
    shortestSeconds: 10,
    events: 7_000,
  });
  const wait = new Wait(scope, 'Wait for the first member', { time });
  const isDataLoaded = new Choice(scope, 'Data loaded?', otherwiseMeans('yes, or the time is up'));

  restore.next(store).next(state.writeRecord).next(check).next(isDataLoaded);
  isDataLoaded
    .when(Condition.booleanEquals('$.first.isUnusable', true), restore, { comment: 'etcd cannot load the backup' })
    .when(Condition.booleanEquals('$.first.isLoading', true), wait.next(check), { comment: 'not yet' })
    .otherwise(state.awaitEveryMember);

  store.addCatch(state.explainFailure, { errors: ['ReleaseUnavailable' satisfies FaultName], ...caught });
  store.addCatch(state.writeRecord, ignored);
  catchFailures([restore, check], state.explainFailure);
  return restore;
}

type States = ReturnType<typeof createStates>;

function createStates(machine: MachineScope, props: ClusterBootstrapProps) {
  const { scope } = machine;
  const { etcdVersion, restorer, memberHealthyTimeoutSeconds } = props;
  const checked = { request: '$.request', startTime: '$.startTime' } as const;
  const data = restorer
    ? ({ isRestored: '$.restored.isRestored', etcdVersion: '$.restored.etcdVersion' } as const)
    : { isRestored: false, etcdVersion };
  return {
    receiveRequest: receiveRequest(machine, {
      request: JsonPath.objectAt('$$.Execution.Input'),
      startTime: JsonPath.stringAt('$$.Execution.StartTime'),
    }),
    checkRequest: step(machine, 'Check the request', 'checkRequest', checked, '$.checked'),
    readRecord: step(machine, 'Read the cluster record', 'readClusterRecord', {}, '$.record'),
    hasRecord: new Choice(scope, 'Bootstrap record exists?', otherwiseMeans('no')),
    // Later states replace `$.record`. The result has the ways out of a failure, because parameters cannot contain null.
    noteExisting: new Pass(scope, 'Note that the cluster exists', {
      result: Result.fromArray(waysOfExisting),
      resultPath: '$.existed',
    }),

    storeRelease: storeRelease(machine, 'Store the release', etcdVersion),
    findInstances: step(
      machine,
      'Find the instances in service',
      'findInstances',
      { deadline: '$.checked.instancesDeadline' },
      '$.found',
    ),
    hasEnoughInstances: new Choice(scope, 'Enough instances in service?'),
    waitForInstances: new Wait(scope, 'Wait for more instances', { time: WaitTime.duration(Duration.seconds(2)) }),
    writeRecord: step(
      machine,
      'Write the bootstrap record',
      'writeBootstrapRecord',
      { execution, found: '$.found.instances', ...data },
      '$.record',
    ),

    awaitEveryMember: new MapState(scope, 'Wait until every member is healthy', {
      itemsPath: '$.record.members',
      itemSelector: {
        execution: JsonPath.stringAt(execution),
        attempt: 1,
        member: JsonPath.objectAt('$$.Map.Item.Value'),
        members: JsonPath.objectAt('$.record.names'),
        etcdVersion: JsonPath.objectAt('$.record.etcdVersion'),
      },
      resultPath: '$.healthy',
    }).itemProcessor(awaitFirstHealth(machine, memberHealthyTimeoutSeconds)),
    dropLost: step(machine, 'Continue without the lost members', 'dropLostMembers', { record: '$.record' }, '$.record'),
    confirmMembership: step(
      machine,
      'Confirm the membership',
      'confirmMembership',
      { members: '$.healthy', record: '$.record' },
      '$.membership',
    ),
    markCreated: step(
      machine,
      'Mark the cluster created',
      'markCreated',
      { execution, membership: '$.membership' },
      '$.created',
    ),
    // Only members that are added later need it in the bucket.
    storeReleaseLater: storeRelease(machine, 'Store the release if it is missing', etcdVersion),
    created: new Succeed(scope, 'Cluster created', { outputPath: '$.membership' }),

    explainFailure: explainFailure(machine, 'Explain the failure'),
    isRequestInvalid: new Choice(scope, 'Request invalid?', otherwiseMeans('no')),
    explainExisting: new Pass(scope, 'Explain that nothing was changed', {
      parameters: {
        error: JsonPath.stringAt('$.explanation.error'),
        code: JsonPath.stringAt('$.explanation.code'),
        text: JsonPath.format(existsAlready, JsonPath.stringAt('$.explanation.text')),
        ways: JsonPath.objectAt('$.existed'),
        cause: JsonPath.format(
          `${existsAlready}. ${formatWays(waysOfExisting)}`,
          JsonPath.stringAt('$.explanation.cause'),
        ),
      },
      resultPath: '$.explanation',
    }),
    refused: failExplained(scope, refusedStates.ClusterBootstrap),
    failed: failExplained(scope, 'Bootstrap failed'),
  };
}

const waysOfExisting = [toRun('see which members are not healthy', ownProgram, 'status')];
const existsAlready = 'the cluster exists already, and nothing was changed. Its members were not all found healthy: {}';

function storeRelease(machine: MachineScope, state: string, version: string): LambdaInvoke {
  const store = step(machine, state, 'storeRelease', { version });
  store.addRetry(releaseNotReachable);
  return store;
}

/** Allowance for the tasks that only read and write. */
const otherTasksSeconds = 600;

/**
 * Returns the timeout of the whole machine in seconds. It exceeds the sum of all waits, so that the waiting state
 * reports the reason.
 */
export function longestSeconds(props: ClusterBootstrapProps, instancesSeconds: number): number {
  const { memberHealthyTimeoutSeconds: memberSeconds, severalRegions, restorer } = props;
  return (
    instancesSeconds +
    (severalRegions ? longestMeasuringSeconds(props) : 0) +
    (restorer === undefined ? 0 : longestTransferStepSeconds + (loadAttempts + 1) * memberSeconds) +
    longestFirstHealthSeconds(memberSeconds) +
    longestStoringSeconds +
    otherTasksSeconds
  );
}
