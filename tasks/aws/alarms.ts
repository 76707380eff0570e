/** Reads CloudWatch's alarms in the home region. */

import {
  CloudWatchClient,
  type CompositeAlarm,
  type MetricAlarm,
  paginateDescribeAlarms,
} from '@aws-sdk/client-cloudwatch';
import { inOwnRegion } from './clients.ts';
import { listed } from './pages.ts';

const client = inOwnRegion(() => new CloudWatchClient({}));
const timeoutMs = 20_000;

export function describeNamedAlarms(names: readonly string[]): Promise<readonly (MetricAlarm | CompositeAlarm)[]> {
  // Without `AlarmTypes`, it returns only metric alarms (API reference: DescribeAlarms).
  const pages = paginateDescribeAlarms(
    { client: client() },
    { AlarmNames: [...names], AlarmTypes: ['MetricAlarm', 'CompositeAlarm'] },
    { abortSignal: AbortSignal.timeout(timeoutMs) },
  );
  return listed(pages, (page) => [...(page.MetricAlarms ?? []), ...(page.CompositeAlarms ?? [])]);
}
