/** Alarms for state machines and the Auto Scaling group. */

import { Aspects, Duration, Stack } from 'aws-cdk-lib';
import type { IAutoScalingGroup } from 'aws-cdk-lib/aws-autoscaling';
import { Alarm, ComparisonOperator, type IMetric, Metric, TreatMissingData } from 'aws-cdk-lib/aws-cloudwatch';
import { SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions';
import { FilterPattern, MetricFilter } from 'aws-cdk-lib/aws-logs';
import { Topic } from 'aws-cdk-lib/aws-sns';
import type { StateMachine } from 'aws-cdk-lib/aws-stepfunctions';
import type { Construct } from 'constructs';
import { overdueMetric } from '#model/record/maintenanceRecord.ts';
import type { AlarmId } from '#model/reports/codes.ts';
import { metricNamespace } from '#model/reports/metrics.ts';
import { type RefusingMachine, refusedAfterMeasuring, refusedStates } from '../../../workflows/states/stateNames.ts';
import { type Machines, machinesLog } from '../operations/machines.ts';
import type { Settings } from '../settings/settings.ts';
import { alarmText } from './alarmText.ts';
import { createClusterAlarms } from './clusterAlarms.ts';
import { agentMetric, calculate } from './metrics.ts';
import { addWarmUp } from './missingData.ts';

const period = Duration.minutes(1);
const failStateMetric = 'FailStateEntered';
/** The dimensions of a metric filter come from the log event, which has no field for the cluster. */
const namespaceOf = ({ cluster }: Settings) => `${metricNamespace}/${cluster}`;

/** Creates all alarms of the home region. Returns those for the agents' metrics, which the dashboard shows. */
export function createHomeAlarms(
  scope: Construct,
  settings: Settings,
  machines: Machines,
  group: IAutoScalingGroup,
): readonly Alarm[] {
  if (settings.cloudWatch !== 'minimal') {
    createBootstrapAlarms(scope, settings, machines.ClusterBootstrap);
    createGroupAlarm(scope, settings, group, settings.home.members);
    createOperationAlarms(scope, settings, machines);
    createMaintenanceAlarm(scope, settings);
  }
  return createClusterAlarms(scope, settings);
}

/** A bootstrap that was stopped or has timed out raises `BootstrapUnfinished` if members run, and else `NoLeader`. */
function createBootstrapAlarms(scope: Construct, settings: Settings, machine: StateMachine): void {
  const ended = { ClusterBootstrapFailed: countFailures(settings, 'ClusterBootstrap', machine) };
  createHaltAlarms(scope, settings, ended, 'ClusterBootstrap has failed');
}

/**
 * Creates the alarm for the group of one region.
 * @param members expected number of instances
 */
export function createGroupAlarm(
  scope: Construct,
  settings: Settings,
  group: IAutoScalingGroup,
  members: number,
): void {
  const ofGroup = (metricName: string): Metric =>
    new Metric({
      namespace: 'AWS/AutoScaling',
      metricName,
      dimensionsMap: { AutoScalingGroupName: group.autoScalingGroupName },
      statistic: 'Minimum',
      period,
    });
  const serving = ofGroup('GroupInServiceInstances');
  // MultiregionMigration lowers a group's capacity without a deployment. MetricsMissing still counts all members.
  const withMoved = calculate(
    'Instances in service, or moved to the other region',
    `IF(serving < desired, serving, ${members})`,
    { serving, desired: ofGroup('GroupDesiredCapacity') },
  );
  const alarm = new Alarm(scope, 'InstancesMissing', {
    metric: settings.regions === undefined ? serving : withMoved,
    threshold: members,
    evaluationPeriods: 10,
    comparisonOperator: ComparisonOperator.LESS_THAN_THRESHOLD,
    treatMissingData: TreatMissingData.BREACHING,
    alarmDescription: alarmText(
      scope,
      settings,
      'InstancesMissing',
      `fewer than ${members} instances in service for 10 minutes`,
    ),
  });
  addWarmUp(alarm, { endsWithData: true });
}

/** Creates one alarm for all that is overdue. A step of Maintenance that fails raises the alarm of its own machine. */
function createMaintenanceAlarm(scope: Construct, settings: Settings): void {
  new Alarm(scope, overdueMetric, {
    metric: new Metric({
      namespace: metricNamespace,
      metricName: overdueMetric,
      dimensionsMap: { Cluster: settings.cluster },
      statistic: 'Minimum',
      period: Duration.minutes(5),
    }),
    threshold: 1,
    evaluationPeriods: 1,
    comparisonOperator: ComparisonOperator.GREATER_THAN_OR_EQUAL_TO_THRESHOLD,
    // The alarm keeps its state from one daily check to the next.
    treatMissingData: TreatMissingData.IGNORE,
    alarmDescription: alarmText(
      scope,
      settings,
      overdueMetric,
      'maintenance is overdue: an old image or release of etcd, a scheduled event of EC2, or a quorum in one zone',
    ),
  });
}

/** Alarm texts for failed operations. */
const operations = {
  RotateInstances: 'not all instances were replaced',
  RollingUpgrade: 'an etcd upgrade failed',
  MigrateToTls: 'the migration to another transport failed',
  RotateCertificateAuthority: 'the CA was not replaced',
  RecoverCluster: 'the cluster was not recovered',
  MultiregionMigration: 'the region change failed',
  AdoptCluster: 'the adoption of the old cluster failed',
} as const;

/**
 * Creates the alarms for operations. A failed rotation restores the group if possible. All other operations keep the
 * lock, so that an operator has to decide how to continue.
 */
function createOperationAlarms(
  scope: Construct,
  settings: Settings,
  machines: Readonly<Partial<Record<keyof typeof operations, StateMachine>>>,
): void {
  // The log has an event for each entry of an execution's history (Step Functions guide: Using CloudWatch Logs to log
  // execution history).
  const count = (id: string, type: string, state: string) =>
    new MetricFilter(scope, id, {
      logGroup: machinesLog(Stack.of(scope)),
      filterPattern: FilterPattern.all(
        FilterPattern.stringValue('$.type', '=', type),
        FilterPattern.stringValue('$.details.name', '=', state),
      ),
      metricNamespace: namespaceOf(settings),
      metricName: failStateMetric,
      dimensions: { State: '$.details.name' },
    });
  count('FailStates', 'FailStateEntered', '*');
  // A halt that a redrive resumes is a task (workflows/parts/redrive.ts). No other task has such a name.
  count('Halts', 'TaskStateEntered', '* with the lock held');
  for (const [name, problem] of Object.entries(operations)) {
    const machine = machines[name as keyof typeof operations];
    if (machine === undefined) continue;
    const ended = {
      [`${name}Failed`]: countFailures(settings, name as RefusingMachine, machine),
      [`${name}TimedOut`]: countAll(machine.metricTimedOut()),
      [`${name}Aborted`]: countAll(machine.metricAborted()),
    };
    createHaltAlarms(scope, settings, ended, problem);
  }
}

/** Metric math for a number of executions in each minute. */
interface Count {
  readonly expression: string;
  readonly metrics: Readonly<Record<string, IMetric>>;
}

function countAll(ended: IMetric): Count {
  return { expression: 'FILL(ended, 0)', metrics: { ended } };
}

/**
 * Returns the failed executions, without those that refused their request. It subtracts the refusals, so that a lost
 * log event causes a false alarm, and never a missing one.
 */
function countFailures(settings: Settings, name: RefusingMachine, machine: StateMachine): Count {
  const countEntries = (State: string): Metric =>
    new Metric({
      namespace: namespaceOf(settings),
      metricName: failStateMetric,
      dimensionsMap: { State },
      statistic: 'Sum',
    });
  const metrics = {
    failed: machine.metricFailed(),
    refused: countEntries(refusedStates[name]),
    ...(name === 'MultiregionMigration' && { tooFar: countEntries(refusedAfterMeasuring) }),
  };
  const terms = Object.keys(metrics).map((id) => `FILL(${id}, 0)`);
  return { expression: terms.join(' - '), metrics };
}

/**
 * Creates alarms that start after a single such execution. They end once a leader's agent reports a free lock, or a task
 * takes it over. The minutes in between have no data point, so the alarm keeps its state. A held lock alone, as in a
 * pause, starts none.
 */
function createHaltAlarms(
  scope: Construct,
  settings: Settings,
  counts: Readonly<Partial<Record<AlarmId, Count>>>,
  problem: string,
): void {
  const held = agentMetric(settings.cluster, 'LockHeldFor', 'Minimum');
  for (const [id, { expression, metrics }] of Object.entries(counts)) {
    const isDecided = `((${expression}) > 0) OR (FILL(held, 1) == 0)`;
    new Alarm(scope, id, {
      metric: calculate('Executions that ended badly', `IF(${isDecided}, ${expression})`, { ...metrics, held }),
      threshold: 1,
      // The data point of a free lock must not hide an earlier failure that CloudWatch receives late.
      evaluationPeriods: 5,
      datapointsToAlarm: 1,
      comparisonOperator: ComparisonOperator.GREATER_THAN_OR_EQUAL_TO_THRESHOLD,
      treatMissingData: TreatMissingData.IGNORE,
      alarmDescription: alarmText(scope, settings, id as AlarmId, problem),
    });
  }
}

/** Notifies a topic about all alarms of the stack, including those that are created after this call. Call it once. */
export function notifyTopic(stack: Stack, topicArn: string): void {
  const action = new SnsAction(Topic.fromTopicArn(stack, 'AlarmTopic', topicArn));
  Aspects.of(stack).add({
    visit(node) {
      if (!(node instanceof Alarm)) return;
      node.addAlarmAction(action);
      node.addOkAction(action);
    },
  });
}
