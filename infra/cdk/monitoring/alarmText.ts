/** The description of an alarm, which is all that a pager shows. CloudWatch allows 1,024 characters (PutMetricAlarm). */
import { Stack } from 'aws-cdk-lib';
import type { Construct } from 'constructs';
import type { Heading } from '#model/reports/headings.ts';
import { stackNames } from '../names.ts';
import type { Settings } from '../settings/settings.ts';
import { dashboardUrl } from './consoleLinks.ts';

/**
 * Returns the problem, a link, and the first commands. The runbook has no public address: without `runbookUrl`, the
 * link opens the dashboard.
 */
export function alarmText(
  scope: Construct,
  { cluster, regions, runbookUrl }: Settings,
  problem: string,
  heading: Heading,
): string {
  const home = regions?.[0].region ?? Stack.of(scope).region;
  return [
    `etcd ${cluster}: ${problem} (docs/runbook.md#${heading})`,
    runbookUrl === undefined ? `Dashboard: ${dashboardUrl(cluster, home)}` : `Runbook: ${runbookUrl}#${heading}`,
    ...listFirstSteps(cluster, home, heading),
  ].join('\n\n');
}

/** The runbook's commands use the variables of these lines. */
export function listFirstSteps(cluster: string, homeRegion: string, heading: Heading): readonly string[] {
  return [
    'In the folder of your CDK app, run:',
    `export CLUSTER=${cluster} AWS_REGION=${homeRegion} ETCD_APPLIANCE_STACK=${stackNames.home(cluster)}`,
    'npx etcd-appliance status',
    `npx etcd-appliance runbook ${heading}`,
  ];
}
