/**
 * Names of resources to which stacks in other regions refer. They are derived from the cluster's name, the account and
 * the region. Therefore the stacks can be deployed in any order, and policies need no wildcards for resources that do
 * not exist yet.
 */
import type { Stack } from 'aws-cdk-lib';
import { getFarStackName, getFirstPeeringName, getPeeringStackName } from '../../tasks/cluster/decide/regionStacks.ts';

/** Names of the stacks. */
export const stackNames = {
  home: (cluster: string) => `etcd-${cluster}`,
  far: getFarStackName,
  peering: getPeeringStackName,
  firstPeering: getFirstPeeringName,
  copy: (cluster: string) => `etcd-${cluster}-copy`,
  /** A clone with the same name has its own. */
  watch: (cluster: string, homeRegion: string) => `etcd-${cluster}-watch-${homeRegion}`,
} as const;

/** Description of the home region's stack. Commands of other releases parse it, so its beginning must not change. */
export function describeHomeStack(cluster: string, members: number): string {
  return `etcd cluster ${cluster}: ${members} members`;
}

/** Returns the cluster's name; null for any other stack. In 1.0, the release of etcd follows the members. */
export function parseHomeDescription(description: string): string | null {
  return /^etcd cluster ([\w-]+): \d+ members/.exec(description)?.[1] ?? null;
}

/** Description of the stack of any other region with members. It is parsed too, so it must not change. */
export function describeFarStack(cluster: string, members: number, allMembers: number, homeRegion: string): string {
  return `etcd cluster ${cluster}: ${members} of ${allMembers} members, home region ${homeRegion}`;
}

/** Returns the outputs that such a description repeats; null for any other stack. */
export function parseFarDescription(
  description: string,
): Readonly<Record<'ClusterName' | 'HomeRegion', string>> | null {
  const [, ClusterName, HomeRegion] =
    /^etcd cluster ([\w-]+): \d+ of \d+ members, home region ([\w-]+)/.exec(description) ?? [];
  return ClusterName && HomeRegion ? { ClusterName, HomeRegion } : null;
}

/** Table with the cluster record, in the home region. */
export function tableName(cluster: string): string {
  return `etcd-${cluster}`;
}

/** Bucket in the home region. Bucket names are global and have up to 63 characters. */
export function bucketName(cluster: string, region: string, { account }: Pick<Stack, 'account'>): string {
  return `etcd-${cluster}-${account}-${region}`;
}

/** Bucket with the copy of the archive, in another region. A cluster of the same name can have its own bucket there. */
export function copyName(cluster: string, region: string, { account }: Stack): string {
  return `copy-${cluster}-${account}-${region}`;
}

/** Function that certifies instances, in the home region. */
export function certifierName(cluster: string): string {
  return `etcd-${cluster}-instance-certifier`;
}

/** Function that certifies services, in the home region. */
export function clientCertifierName(cluster: string): string {
  return `etcd-${cluster}-client-certifier`;
}

/**
 * Role of the certificate signer. Its name stays the same if the stack is deleted and created again, because the keys
 * name it.
 */
export function signerRoleName(cluster: string, region: string): string {
  return `etcd-${cluster}-signer-${region}`;
}

/** Role with which S3 copies the archive. An imported bucket still has the name of the former role. */
export function copyRoleName(cluster: string, region: string): string {
  return `etcd-${cluster}-archive-copy-${region}`;
}

/** Run Command document, in each region. */
export function documentName(cluster: string): string {
  return `etcd-${cluster}-agent-command`;
}

/** Run Command document that only reads the state of an agent, in each region. */
export function queryDocumentName(cluster: string): string {
  return `etcd-${cluster}-agent-query`;
}

/** Tag with the cluster's name on the function that signs for operators. Their policy depends on it. */
export const signerTag = 'etcd-appliance:signer';

/** Role of a region's instances. Role names are unique in the account across all regions. */
export function memberRoleName(cluster: string, region: string): string {
  return `etcd-${cluster}-members-${region}`;
}

/** Dashboard in the home region. Dashboard names are unique in the account across all regions. */
export function dashboardName(cluster: string, region: string): string {
  return `etcd-${cluster}-${region}`;
}

export { getLogGroupName as metricsLogName, getTasksLogGroupName as tasksLogName } from '#model/reports/logLines.ts';

/** SSM parameter with the id of the hosted zone, in the home region. */
export function hostedZoneParameter(cluster: string): string {
  return `/etcd-appliance/${cluster}/hosted-zone-id`;
}

export { outputParameter } from '../../tasks/deploy/decide/outputParameter.ts';
export { vpcParameter } from '../../tasks/deploy/decide/vpcParameter.ts';

/** State machine in the home region. */
export function machineName(cluster: string, machine: string): string {
  return `etcd-${cluster}-${machine}`;
}

/** `arn:PARTITION:SERVICE:REGION:ACCOUNT:RESOURCE:NAME` */
export function namedArn(
  scope: Stack,
  service: string,
  region: string,
  resource: string,
  resourceName: string,
): string {
  // With `ArnFormat`, every command would load the CDK through this file.
  return scope.formatArn({ service, region, resource: `${resource}:${resourceName}` });
}
