/**
 * What alarms do without data. Most keep their state. CloudWatch's `breaching` starts an alarm only after a range of
 * unpublished length is empty (CloudWatch guide: Configuring how CloudWatch alarms treat missing data), and also in a
 * new stack.
 */
import type { Alarm, CfnAlarm, IMetric, Metric } from 'aws-cdk-lib/aws-cloudwatch';
import { firstDeploymentMinutes } from '#model/reports/metrics.ts';
import type { Row } from './alarmRow.ts';
import { agentMetric, calculate } from './metrics.ts';

/**
 * Returns the condition that a metric has been 0, or has stopped, for three minutes. REPEAT fills only the minutes after
 * a value. So a new stack has no data points, and neither has a long silence, in which the alarm stays on.
 */
export function whenZeroOrStopped(value: Metric): Pick<Row, 'metric' | 'is' | 'periods' | 'withinPeriods'> {
  return {
    metric: calculate(`${value.metricName}, or 0 once it stops`, 'IF(FILL(value, REPEAT) >= 0, FILL(value, 0))', {
      value,
    }),
    is: 'below',
    periods: 3,
    // Includes the last minute with a value.
    withinPeriods: 4,
  };
}

/** Fills a metric that a working cluster can stop sending, such as one of TLS. Otherwise its alarm would never end. */
export function fillWhileAgentsReport(cluster: string, value: Metric, filler: number): IMetric {
  const reports = agentMetric(cluster, 'MemberHealthy', 'SampleCount');
  return calculate(value.metricName, `IF(reports > 0, FILL(value, ${filler}))`, { value, reports });
}

/** Lets a new alarm wait for its first data (CloudWatch guide: Alarm warm-up periods). */
export function addWarmUp(alarm: Alarm, { endsWithData }: { readonly endsWithData: boolean }): void {
  // The oldest supported CDK lacks the property.
  (alarm.node.defaultChild as CfnAlarm).addPropertyOverride('WarmUpConfiguration', {
    WarmUpPeriodDurationInMinutes: firstDeploymentMinutes,
    OnlyStartEvaluatingAfterWarmUpPeriodEnds: !endsWithData,
  });
}
