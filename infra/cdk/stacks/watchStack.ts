/**
 * The stack with the alarm that outlasts the home region:
 *
 *     the metric HasLeader -> an alarm at home -> a health check of Route 53 -> the alarm in us-east-1 -> the topic
 *
 * An alarm cannot read a metric of another region (CloudWatch guide: Cross-account cross-Region CloudWatch console). A
 * health check can, and counts missing data as unhealthy (Route 53 API reference: HealthCheckConfig). AWS watches a
 * region in the same way (EventBridge guide: CloudFormation template for setting up the Route 53 health check).
 */
import { Duration, Stack, type StackProps } from 'aws-cdk-lib';
import { Alarm, CfnAlarm, ComparisonOperator, Metric, TreatMissingData } from 'aws-cdk-lib/aws-cloudwatch';
import { CfnHealthCheck } from 'aws-cdk-lib/aws-route53';
import type { Construct } from 'constructs';
import { notifyTopic } from '../monitoring/alarms.ts';
import { describeAlarm } from '../monitoring/alarmText.ts';
import { agentMetric } from '../monitoring/metrics.ts';
import { addWarmUp } from '../monitoring/missingData.ts';
import type { Settings } from '../settings/settings.ts';

interface WatchStackProps extends StackProps {
  readonly settings: Settings;
  readonly homeRegion: string;
  readonly topicArn: string;
}

const getHeartbeatName = (cluster: string): string => `etcd-${cluster}-heartbeat`;

export class WatchStack extends Stack {
  constructor(scope: Construct, id: string, { settings, homeRegion, topicArn, ...props }: WatchStackProps) {
    const { cluster } = settings;
    super(scope, id, { ...props, stackName: id, description: `etcd cluster ${cluster}: alarm outside ${homeRegion}` });
    const check = new CfnHealthCheck(this, 'HomeRegion', {
      healthCheckConfig: {
        type: 'CLOUDWATCH_METRIC',
        alarmIdentifier: { name: getHeartbeatName(cluster), region: homeRegion },
        insufficientDataHealthStatus: 'Unhealthy',
      },
    });
    const alarm = new Alarm(this, 'HomeRegionSilent', {
      metric: new Metric({
        namespace: 'AWS/Route53',
        metricName: 'HealthCheckStatus',
        dimensionsMap: { HealthCheckId: check.ref },
        statistic: 'Minimum',
        period: Duration.minutes(1),
      }),
      threshold: 1,
      evaluationPeriods: 2,
      comparisonOperator: ComparisonOperator.LESS_THAN_THRESHOLD,
      treatMissingData: TreatMissingData.BREACHING,
      // Without the link to the dashboard, whose metrics are in the home region.
      alarmDescription: describeAlarm(
        settings,
        homeRegion,
        'HomeRegionSilent',
        `the home region ${homeRegion} reports no leader, or nothing`,
      ),
    });
    // The health check reports a failure until a new cluster has its first leader.
    addWarmUp(alarm, { endsWithData: false });
    notifyTopic(this, topicArn);
  }
}

/**
 * Creates the alarm whose data the health check evaluates. Route 53 supports neither the metric math of `NoLeader` nor
 * "M out of N" (its guide: Values that you specify when you create or update health checks). It is no `Alarm`, so that
 * `alarmTopicArn` is not notified twice.
 */
export function createHeartbeat(home: Stack, cluster: string): void {
  const { namespace, metricName, statistic, dimensions = {} } = agentMetric(cluster, 'HasLeader', 'Maximum');
  new CfnAlarm(home, 'Heartbeat', {
    alarmName: getHeartbeatName(cluster),
    alarmDescription: `Route 53 reads this for the alarm HomeRegionSilent of the etcd cluster ${cluster}`,
    namespace,
    metricName,
    statistic,
    dimensions: Object.entries(dimensions).map(([name, value]) => ({ name, value })),
    period: 60,
    evaluationPeriods: 3,
    threshold: 1,
    comparisonOperator: ComparisonOperator.LESS_THAN_THRESHOLD,
  });
}
