/** Reads the alarms of a cluster from CloudWatch, for the status, the page and the selftest. */
import {
  type CloudWatchClient,
  type MetricAlarm,
  paginateDescribeAlarms,
  type StateValue,
} from '@aws-sdk/client-cloudwatch';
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
  const [, owner, problem = '', heading = ''] =
    /^etcd (\S+): (.+) \(docs\/runbook\.md#([\w-]+)\)/.exec(AlarmDescription) ?? [];
  if (owner !== cluster) return null;
  // The stack, the logical id with the CDK's hash, and a random suffix.
  const id = /-(\w+)[0-9A-F]{8}-\w+$/.exec(name)?.[1] ?? name;
  return { id, name, problem, heading, since: StateUpdatedTimestamp?.toISOString() ?? '' };
}
