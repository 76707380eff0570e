/** The agents' metrics: their log group, and their names for alarms and the dashboard. */
import { Duration, RemovalPolicy } from 'aws-cdk-lib';
import { type IMetric, MathExpression, Metric } from 'aws-cdk-lib/aws-cloudwatch';
import { LogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import type { Construct } from 'constructs';
import {
  type ClusterMetric,
  clientMetric,
  type MemberMetric,
  metricNamespace,
  metricPeriodSeconds,
} from '#model/reports/metrics.ts';
import type { RequestMetric } from '#model/reports/requestMetrics.ts';
import { metricsLogName } from '../names.ts';

/** Creates the log group for the metrics of all regions, in the home region. */
export function createMetricsLog(scope: Construct, cluster: string): LogGroup {
  return new LogGroup(scope, 'AgentMetrics', {
    logGroupName: metricsLogName(cluster),
    retention: RetentionDays.THREE_MONTHS,
    removalPolicy: RemovalPolicy.DESTROY,
  });
}

/** Returns a metric of the cluster, or one that aggregates all members. */
export function agentMetric(
  cluster: string,
  metricName: MemberMetric | ClusterMetric | RequestMetric,
  statistic: 'Minimum' | 'Maximum' | 'Average' | 'Sum' | 'SampleCount',
  periodSeconds: number = metricPeriodSeconds,
): Metric {
  return new Metric({
    namespace: metricNamespace,
    metricName,
    dimensionsMap: { Cluster: cluster },
    statistic,
    period: Duration.seconds(periodSeconds),
  });
}

/** Returns the result of metric math for each period, by default a minute. */
export function calculate(
  label: string,
  expression: string,
  usingMetrics: Record<string, IMetric>,
  periodSeconds: number = metricPeriodSeconds,
): IMetric {
  return new MathExpression({ label, expression, usingMetrics, period: Duration.seconds(periodSeconds) });
}

/**
 * Returns one time series for each client whose certificate ends. An alarm on it notifies separately for each series,
 * with the client's name (CloudWatch guide: Create an alarm based on a Multi Time Series Metrics Insights query; Acting
 * on alarm changes).
 */
export function endingClientsMetric(cluster: string): MathExpression {
  const from = `SCHEMA("${metricNamespace}", "Cluster", "Client") WHERE "Cluster" = '${cluster}'`;
  return new MathExpression({
    expression: `SELECT MAX(${clientMetric}) FROM ${from} GROUP BY "Client" ORDER BY MAX() DESC`,
    // Longer than a change of the leader, whose agent publishes the metric.
    period: Duration.minutes(10),
  });
}
