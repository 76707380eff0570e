/** Finds the heading of an alarm in docs/monitoring.md, which is generated from the alarms. Their code needs the CDK. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../package/packaged.ts';

/** @param typed a name in the manual such as `NoLeader`, or that in CloudWatch such as `etcd-orders-NoLeader1A2B3C4D-x` */
export function findHeadingOfAlarm(typed: string): string | undefined {
  const page = readFileSync(join(packageRoot, 'docs/monitoring.md'), 'utf8');
  const rows = [...page.matchAll(/^\| `(\w+)`.*\(runbook\.md#([\w-]+)\)/gm)];
  // CloudFormation's logical id may end with the CDK's hash.
  const isNamed = (alarm = '') => new RegExp(`^${alarm}$|-\\w*${alarm}([0-9a-f]{8})?-\\w+$`, 'i').test(typed);
  return rows.find(([, alarm]) => isNamed(alarm))?.[2];
}
