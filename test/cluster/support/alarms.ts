/** The alarms and metrics in the local CloudWatch. */
import type { MetricAlarm, StateValue } from '@aws-sdk/client-cloudwatch';
import { metricNamespace } from '#model/reports/metrics.ts';
import { parseAlarm } from '../../../infra/cli/shared/alarms.ts';
import { findBreaches } from '../../../infra/local/aws/cloudwatch/evaluation.ts';
import type { TestCluster } from './cluster.ts';

type Deployed = Pick<TestCluster, 'localAws'>;

const idOf = (alarm: MetricAlarm): string => parseAlarm(alarm, 'etcd')?.id ?? '';
const endOfMinuteMs = (): number => Math.ceil(Date.now() / 60_000) * 60_000;

/** Returns the ids of the alarms of all regions that have a state, sorted. */
export function listAlarms({ localAws }: Deployed, state: StateValue = 'ALARM'): readonly string[] {
  const all = localAws.regions().flatMap(({ services }) => services.cloudWatch.describeAlarms());
  return all
    .filter((alarm) => alarm.StateValue === state)
    .map(idOf)
    .sort();
}

/** Returns the values of a metric of the agents in the last minutes, as far as it has any. */
export function readMinutes(
  { localAws }: Deployed,
  MetricName: string,
  statistic: string,
  count = 60,
): readonly number[] {
  const metric = { Namespace: metricNamespace, MetricName, Dimensions: [{ Name: 'Cluster', Value: 'etcd' }] };
  const periods = { endMs: endOfMinuteMs(), seconds: 60, count };
  return localAws.services.cloudWatch.samples.aggregate(metric, statistic, periods).filter((value) => value !== null);
}

/** Counts how many of the last 60 periods are beyond the threshold of an alarm. */
export function countBreaches({ localAws }: Deployed, id: string): number {
  const { describeAlarms, samples } = localAws.services.cloudWatch;
  const alarm = describeAlarms().find((one) => idOf(one) === id);
  if (alarm === undefined) throw new Error(`the stack has no alarm ${id}`);
  return findBreaches(alarm, samples, endOfMinuteMs(), 60).flat().filter(Boolean).length;
}
