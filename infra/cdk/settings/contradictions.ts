/** Checks settings that are valid individually but not in combination. Pure. */

import { leastVolume, mebibyte } from '#model/data/volumeSpace.ts';
import { refusal } from './settingFields.ts';
import { isOfOtherRegion } from './tokens.ts';
import { type DataVolume, volumeProblem } from './volumeLimits.ts';

/** Inbound rules of a security group (VPC user guide: Amazon VPC quotas, Security groups). */
export const ruleQuota = { usual: 60, most: 1_000 } as const;

type Sources = Readonly<Record<`${'client' | 'metrics'}${'Cidrs' | 'SecurityGroups'}`, readonly string[]>>;

/** Returns the least number of rules in the members' security group. One is for the members themselves. */
export function rulesOf({ clientCidrs, clientSecurityGroups, metricsCidrs, metricsSecurityGroups }: Sources): number {
  const lists = [clientCidrs, clientSecurityGroups, metricsCidrs, metricsSecurityGroups];
  return lists.reduce((sum, list) => sum + new Set(list).size, 1);
}

export interface Combined extends DataVolume, Sources {
  readonly quotaMiB: number;
  readonly defragmentAbovePercent: number;
  readonly defragmentFromMiB: number;
  readonly recordTtlSeconds: number;
  readonly memberHealthyTimeoutSeconds: number;
  readonly httpProxy?: string | undefined;
  readonly noProxy: readonly string[];
  readonly maintenanceWindow?: string | undefined;
  readonly patchEtcd: boolean;
  readonly tags: Readonly<Record<string, string>>;
  readonly hostedZone: { readonly id?: string | undefined };
}

/** @throws Fault `InvalidInput` with both settings */
export function refuseContradictions(settings: Combined): void {
  const { quotaMiB, dataVolumeGiB, defragmentAbovePercent, defragmentFromMiB } = settings;
  const leastGiB = Math.ceil(leastVolume(quotaMiB * mebibyte) / 1024 / mebibyte);
  if (dataVolumeGiB < leastGiB)
    throw refusal(
      `quotaMiB is ${quotaMiB}, but dataVolumeGiB is ${dataVolumeGiB}: a member needs space for its database, a snapshot from the leader, a previous copy of its data and the log; allowed: dataVolumeGiB of ${leastGiB} or more, or a lower quotaMiB`,
    );
  const problem = volumeProblem(settings);
  if (problem !== null) throw refusal(problem);
  if (settings.httpProxy === undefined && settings.noProxy.length > 0)
    throw refusal(`noProxy is ${settings.noProxy.join()}, but httpProxy is missing; allowed: both, or neither`);
  if (settings.patchEtcd && settings.maintenanceWindow === undefined)
    throw refusal(
      'patchEtcd is true, but maintenanceWindow is missing; allowed: false, or a window such as "sun 03:00-05:00"',
    );
  if (defragmentAbovePercent < 100 && defragmentFromMiB >= quotaMiB)
    throw refusal(
      `defragmentFromMiB is ${defragmentFromMiB}, but quotaMiB is ${quotaMiB}: no database would ever be defragmented; allowed: a lower defragmentFromMiB, or 100 for defragmentAbovePercent`,
    );
  const tags = Object.keys(settings.tags).length;
  // Route 53 API reference: ChangeTagsForResource. Other resources allow 50, and some have tags of the cluster.
  const mostTags = settings.hostedZone.id === undefined ? 10 : 40;
  if (tags > mostTags)
    throw refusal(
      `tags has ${tags} tags; allowed: up to 10 for a new hosted zone, or up to 40 with hostedZone.id, the id of an existing zone`,
    );
  if (rulesOf(settings) > ruleQuota.most)
    throw refusal(
      `clientCidrs and the other lists of clients need ${rulesOf(settings)} rules, but no security group can have more than ${ruleQuota.most}; allowed: fewer and larger blocks`,
    );
  const { recordTtlSeconds, memberHealthyTimeoutSeconds } = settings;
  if (recordTtlSeconds >= memberHealthyTimeoutSeconds)
    throw refusal(
      `recordTtlSeconds is ${recordTtlSeconds}, but memberHealthyTimeoutSeconds is ${memberHealthyTimeoutSeconds}: operations would time out while a member still waits for its clients to disconnect; allowed: a lower recordTtlSeconds, or a higher memberHealthyTimeoutSeconds`,
    );
}

interface Balanced extends Pick<Combined, 'recordTtlSeconds' | 'memberHealthyTimeoutSeconds'> {
  readonly loadBalancer: boolean;
  readonly endpointServicePrincipals: readonly string[];
  readonly regions?: unknown;
  readonly tls: boolean;
}

/** The agent waits for up to 5 minutes until its target is unused. */
const drainSeconds = 300;

/** @throws Fault `InvalidInput` with both settings */
export function refuseLoadBalancer(settings: Balanced): void {
  const { loadBalancer, endpointServicePrincipals, regions, tls, memberHealthyTimeoutSeconds: seconds } = settings;
  if (endpointServicePrincipals.length > 0 && !(loadBalancer && tls))
    throw refusal('endpointServicePrincipals is set; allowed: only if loadBalancer and tls are true');
  if (!loadBalancer) return;
  if (regions !== undefined) throw refusal('loadBalancer is true, and regions is set; allowed: one of them');
  const least = drainSeconds + settings.recordTtlSeconds;
  if (seconds < least)
    throw refusal(
      `loadBalancer is true, but memberHealthyTimeoutSeconds is ${seconds}: operations would time out while a member waits for its target to be unused; allowed: ${least} or more`,
    );
}

/**
 * @param field prefix of the settings, below `etcd-appliance`
 * @throws Fault `InvalidInput`
 */
export function refuseSubnetsAlone(
  { vpcId, subnetIds }: { readonly vpcId?: string | undefined; readonly subnetIds?: readonly string[] | undefined },
  field = '',
): void {
  if (vpcId === undefined && subnetIds !== undefined)
    throw refusal(`${field}subnetIds is ${subnetIds.join()}, but ${field}vpcId is missing; allowed: both, or neither`);
}

/**
 * @param home undefined before credentials are set
 * @throws Fault `InvalidInput`
 */
export function refuseCopyAtHome(copyRegion: string | undefined, home: string | undefined): void {
  if (copyRegion !== undefined && copyRegion === home)
    throw refusal(`copyRegion is ${copyRegion}, the home region of the cluster; allowed: another region`);
}

/**
 * EBS, CloudWatch and the agents only accept keys, topics and secrets of their own region.
 * @param region of the deployment. Undefined before credentials are set
 */
export function refuseOtherRegion(
  region: string | undefined,
  arns: Readonly<Record<string, string | undefined>>,
): void {
  for (const [field, arn] of Object.entries(arns))
    if (isOfOtherRegion(arn, region))
      throw refusal(`${field} is ${arn}, but the cluster is deployed in ${region}; allowed: an ARN of ${region}`);
}
