/** Evaluates the synthesized alarms on given data points, minute by minute. */
import type { Metric, MetricAlarm } from '@aws-sdk/client-cloudwatch';
import { Stack } from 'aws-cdk-lib';
import { Template } from 'aws-cdk-lib/assertions';
import { AutoScalingGroup } from 'aws-cdk-lib/aws-autoscaling';
import { clientMetric, metricNamespace } from '#model/reports/metrics.ts';
import { createHomeAlarms } from '../../../../infra/cdk/monitoring/alarms.ts';
import { parseSettings } from '../../../../infra/cdk/settings/settings.ts';
import { buildFirstState, evaluateAlarm } from '../../../../infra/local/aws/cloudwatch/evaluation.ts';
import { createSamples } from '../../../../infra/local/aws/cloudwatch/samples.ts';
import { createAllMachines } from '../../../../infra/manual/definitions.ts';

/** The samples of one minute, by the name of their metric, or the value of its first dimension. */
export type Minute = Readonly<Record<string, number | readonly number[]>>;

/** Returns the alarms by their ids, with names as CloudFormation gives them. */
export function synthesizeAlarms(given: object): ReadonlyMap<string, MetricAlarm> {
  const settings = parseSettings(given);
  const machines = createAllMachines(settings);
  const stack = Stack.of(machines.ClusterBootstrap);
  const group = AutoScalingGroup.fromAutoScalingGroupName(stack, 'Group', 'group');
  createHomeAlarms(stack, settings, machines, group);
  return new Map(
    Object.entries(Template.fromStack(stack).findResources('AWS::CloudWatch::Alarm')).map(([id, { Properties }]) => [
      id.slice(0, -8),
      { ...Properties, AlarmName: `etcd-etcd-${id}-x7Yq2` },
    ]),
  );
}

const ofClient: Metric = {
  Namespace: metricNamespace,
  MetricName: clientMetric,
  Dimensions: [
    { Name: 'Cluster', Value: 'etcd' },
    { Name: 'Client', Value: 'shop' },
  ],
};

/** Creates an alarm. The returned function passes minutes with the same samples, and returns if it is on after each. */
export function startAlarm(alarm: MetricAlarm = {}): (minutes: number, values: Minute) => readonly boolean[] {
  const metrics = [ofClient, ...(alarm.Metrics?.flatMap(({ MetricStat }) => MetricStat?.Metric ?? []) ?? [alarm])];
  const samples = createSamples();
  let nowMs = 0;
  let state = buildFirstState(nowMs);
  return (minutes, values) =>
    Array.from({ length: minutes }, () => {
      for (const metric of metrics) {
        const given = values[metric.MetricName ?? ''] ?? values[metric.Dimensions?.[0]?.Value ?? ''] ?? [];
        samples.add([given].flat().map((value) => ({ metric, atMs: nowMs, value })));
      }
      nowMs += 60_000;
      state = evaluateAlarm(alarm, state, samples, nowMs);
      return state.value === 'ALARM';
    });
}
