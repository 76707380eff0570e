/** The description of an alarm, which is all that a pager shows. CloudWatch allows 1,024 characters (PutMetricAlarm). */
import { Stack } from 'aws-cdk-lib';
import type { Construct } from 'constructs';
import { type AlarmId, codesOfAlarms } from '#model/reports/codes.ts';
import { stackNames } from '../names.ts';
import type { Settings } from '../settings/settings.ts';
import { dashboardUrl } from './consoleLinks.ts';

/**
 * Returns the problem, a link, and the first commands. The runbook has no public address: without `runbookUrl`, the
 * link opens the dashboard.
 */
export function alarmText(scope: Construct, settings: Settings, id: AlarmId, problem: string): string {
  const home = settings.regions?.[0].region ?? Stack.of(scope).region;
  return describeAlarm(settings, home, id, problem, [`Dashboard: ${dashboardUrl(settings.cluster, home)}`]);
}

/** @param links stand in the place of the runbook's, if that has no address */
export function describeAlarm(
  { cluster, runbookUrl }: Settings,
  homeRegion: string,
  id: AlarmId,
  problem: string,
  links: readonly string[] = [],
): string {
  const heading = codesOfAlarms.get(id);
  return [
    `etcd ${cluster}: ${problem} (docs/runbook.md#${heading})`,
    ...(runbookUrl === undefined ? links : [`Runbook: ${runbookUrl}#${heading}`]),
    'In the folder of your CDK app, run:',
    // The runbook's commands use these variables.
    `export CLUSTER=${cluster} AWS_REGION=${homeRegion} ETCD_APPLIANCE_STACK=${stackNames.home(cluster)}`,
    'npx etcd-appliance status',
    `npx etcd-appliance runbook ${heading}`,
  ].join('\n\n');
}
