/** Alarms for state machines and the Auto Scaling group. Each has a heading in docs/runbook.md. */
import { Aspects, Duration, type Stack } from 'aws-cdk-lib';
import type { AutoScalingGroup } from 'aws-cdk-lib/aws-autoscaling';
import { Alarm, ComparisonOperator, type IMetric, Metric, TreatMissingData } from 'aws-cdk-lib/aws-cloudwatch';
import { SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions';
import { Topic } from 'aws-cdk-lib/aws-sns';
import type { StateMachine } from 'aws-cdk-lib/aws-stepfunctions';
import type { Construct } from 'constructs';
import type { Settings } from '../settings/settings.ts';

export function createBootstrapAlarms(scope: Construct, { cluster }: Settings, machine: StateMachine): void {
  const period = Duration.minutes(1);
  const ended = {
    ClusterBootstrapFailed: machine.metricFailed({ period }),
    ClusterBootstrapTimedOut: machine.metricTimedOut({ period }),
  };
  alarmAtOnce(scope, ended, `etcd ${cluster}: the cluster was not created (docs/runbook.md#bootstrap-failed)`);
}

/**
 * Creates the alarm for the group of one region.
 * @param members expected number of instances
 */
export function createGroupAlarm(scope: Construct, cluster: string, group: AutoScalingGroup, members: number): void {
  const period = Duration.minutes(1);
  new Alarm(scope, 'InstancesMissing', {
    metric: new Metric({
      namespace: 'AWS/AutoScaling',
      metricName: 'GroupInServiceInstances',
      dimensionsMap: { AutoScalingGroupName: group.autoScalingGroupName },
      statistic: 'Minimum',
      period,
    }),
    threshold: members,
    evaluationPeriods: 10,
    comparisonOperator: ComparisonOperator.LESS_THAN_THRESHOLD,
    treatMissingData: TreatMissingData.BREACHING,
    alarmDescription: `etcd ${cluster}: fewer than ${members} instances in service for 10 minutes (docs/runbook.md#instances-missing)`,
  });
}

/** Alarm texts for failed operations, with their heading in the runbook. */
const operations = {
  RotateInstances: 'not all instances were replaced (docs/runbook.md#rotation-failed)',
  RollingUpgrade: 'an etcd upgrade failed (docs/runbook.md#upgrade-halted)',
  MigrateToTls: 'the migration to another transport failed (docs/runbook.md#tls-migration-halted)',
  RotateCertificateAuthority: 'the certificate authority was not replaced (docs/runbook.md#authority-rotation-halted)',
  RecoverCluster: 'the cluster was not recovered (docs/runbook.md#recovery-halted)',
  MultiregionMigration: 'the region change failed (docs/runbook.md#regions-halted)',
  AdoptCluster: 'the adoption of the old cluster failed (docs/runbook.md#adoption-halted)',
} as const;

/**
 * Creates the alarms for operations. A failed rotation restores the group if possible. All other operations keep the
 * lock, so that an operator has to decide how to continue.
 */
export function createOperationAlarms(
  scope: Construct,
  cluster: string,
  machines: Readonly<Partial<Record<keyof typeof operations, StateMachine>>>,
): void {
  const period = Duration.minutes(1);
  for (const [name, what] of Object.entries(operations)) {
    const machine = machines[name as keyof typeof operations];
    if (machine === undefined) continue;
    const ended = {
      [`${name}Failed`]: machine.metricFailed({ period }),
      [`${name}TimedOut`]: machine.metricTimedOut({ period }),
      [`${name}Aborted`]: machine.metricAborted({ period }),
    };
    alarmAtOnce(scope, ended, `etcd ${cluster}: ${what}`);
  }
}

/** Creates alarms that start after a single such execution. */
function alarmAtOnce(scope: Construct, metrics: Readonly<Record<string, IMetric>>, alarmDescription: string): void {
  for (const [id, metric] of Object.entries(metrics)) {
    new Alarm(scope, id, {
      metric,
      threshold: 1,
      evaluationPeriods: 1,
      comparisonOperator: ComparisonOperator.GREATER_THAN_OR_EQUAL_TO_THRESHOLD,
      treatMissingData: TreatMissingData.NOT_BREACHING,
      alarmDescription,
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
