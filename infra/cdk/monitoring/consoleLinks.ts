/** Links to the AWS console. */

import { Token } from 'aws-cdk-lib';
import { consoleUrl } from '../../../tasks/deploy/decide/deploymentPreflight.ts';
import { dashboardName } from '../names.ts';

export function consoleOf(region: string, service: 'states' | 'cloudwatch'): string {
  // The CDK CLI sets the variable to the region of the deployment.
  const known = Token.isUnresolved(region) ? (process.env.CDK_DEFAULT_REGION ?? '') : region;
  return `${consoleUrl(known)}/${service}/home?region=${region}#`;
}

export function dashboardUrl(cluster: string, region: string): string {
  return `${consoleOf(region, 'cloudwatch')}dashboards/dashboard/${dashboardName(cluster, region)}`;
}
