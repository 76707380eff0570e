/** Reads the alarms of a cluster from CloudWatch, for the status, the page and the selftest. */

import {
  type CloudWatchClient,
  type MetricAlarm,
  paginateDescribeAlarms,
  type StateValue,
} from '@aws-sdk/client-cloudwatch';
import { codesOfAlarms } from '#model/reports/codes.ts';
import { listed } from '../../../tasks/aws/pages.ts';
import { stackNames } from '../../cdk/names.ts';
import type { ClusterAlarm } from './clusterAlarm.ts';

/** A network can lack the route to CloudWatch, which no other command needs. */
const timeoutMs = 10_000;

/** Returns the cluster's alarms in the client's region that have this state. */
export async function readAlarms(
  client: CloudWatchClient,
  cluster: string,
  state: StateValue,
): Promise<readonly ClusterAlarm[]> {
  const input = { AlarmNamePrefix: `${stackNames.home(cluster)}-`, StateValue: state };
  const pages = paginateDescribeAlarms({ client }, input, { abortSignal: AbortSignal.timeout(timeoutMs) });
  return (await listed(pages, (page) => page.MetricAlarms)).flatMap((alarm) => parseAlarm(alarm, cluster) ?? []);
}

/** Returns null for any other alarm with the same prefix, such as one of the cluster `shop-eu` beside `shop`. */
export function parseAlarm(alarm: MetricAlarm, cluster: string): ClusterAlarm | null {
  const { AlarmName: name = '', AlarmDescription = '', StateUpdatedTimestamp } = alarm;
  // The stack, the logical id with the CDK's hash, and a random suffix.
  const id = /-(\w+)[0-9A-F]{8}-\w+$/.exec(name)?.[1];
  // The name of a stack does not tell the cluster from its region.
  const label = `etcd ${cluster}: `;
  if (id === undefined || !AlarmDescription.startsWith(label)) return null;
  const heading = codesOfAlarms.get(id) ?? '';
  // An alarm of another release keeps its link.
  const [summary = ''] = AlarmDescription.slice(label.length).split('\n');
  const problem = summary.replace(` (docs/runbook.md#${heading})`, '');
  return { id, name, problem, heading, since: StateUpdatedTimestamp?.toISOString() ?? '' };
}
