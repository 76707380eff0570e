/** Checks whether a region's stack can be deployed, and chooses its instance type and zones. Pure. */

import type { QuotaCode } from '../../aws/account.ts';
import type { NetworkUse, OfferedType, Running } from '../../aws/instanceTypes.ts';
import { type SharedVpc, whySharedVpcIsUnfit } from './sharedVpc.ts';

export interface DeploymentFacts {
  readonly cluster: string;
  readonly region: string;
  readonly members: number;
  /** Value of the setting. If it is absent, one of `instanceTypes` is chosen. */
  readonly instanceType?: string;
  /** In the order of preference. */
  readonly instanceTypes: readonly string[];
  readonly architecture: string;
  /** Zones of an existing VPC's subnets, all of which are used, or the number of zones for a new VPC. */
  readonly zones: readonly string[] | number;
  /** Choice of the previous deployment of this stack. Without a type, only its zones are kept. */
  readonly before: (Pick<Choice, 'zones'> & Partial<Choice>) | null;
  readonly offered: readonly OfferedType[];
  /** Availability zones of the region, in alphabetical order. */
  readonly available: readonly string[];
  /** Quotas of the account in the region. Null if unknown. */
  readonly quotas: Readonly<Record<keyof typeof quotaCodes, number | null>>;
  /** On-demand instances outside this cluster. */
  readonly running: readonly Running[];
  /** Null unless the deployment creates a VPC. */
  readonly newVpc: { readonly natGateways: number; readonly inUse: NetworkUse } | null;
  /** Whether the account is on AWS's Free plan. */
  readonly freePlan: boolean;
  /** Existing resources with the names of a new stack's resources: `the table etcd-NAME`. */
  readonly taken: readonly string[];
  /** Another hosted zone of an existing VPC with the name of the cluster's zone, or null. */
  readonly hostedZone: { readonly name: string; readonly id: string } | null;
  /** Attributes that private hosted zones need and an existing VPC has disabled. */
  readonly vpcLacks: readonly string[];
  /** Null unless another account owns the VPC. */
  readonly sharedVpc: SharedVpc | null;
}

interface Demand {
  readonly inUse: number;
  readonly needed: number;
}

/** Quotas that a first deployment may exceed. */
export const quotaCodes = {
  /** "Running On-Demand Standard (A, C, D, H, I, M, R, T, Z) instances" */
  vCpus: { service: 'ec2', code: 'L-1216C47A' },
  /** "EC2-VPC Elastic IPs" */
  addresses: { service: 'ec2', code: 'L-0263D0A3' },
  /** "VPCs per Region" */
  vpcs: { service: 'vpc', code: 'L-F678F1CE' },
  /** "NAT gateways per Availability Zone" */
  natGateways: { service: 'vpc', code: 'L-FE5A380F' },
  /** "Gateway VPC endpoints per Region" */
  gatewayEndpoints: { service: 'vpc', code: 'L-1B52E74A' },
} as const satisfies Readonly<Record<string, QuotaCode>>;

export interface Choice {
  readonly instanceType: string;
  readonly zones: readonly string[];
}

/** Returns the choice, or all reasons why the deployment cannot succeed. Each reason contains the solution. */
export function judgeDeployment(facts: DeploymentFacts): Choice | { readonly refused: readonly string[] } {
  const { cluster, taken, hostedZone, vpcLacks, region } = facts;
  const refused: string[] = [];
  if (taken.length > 0)
    refused.push(
      `${taken.join(' and ')} already exist${taken.length === 1 ? 's' : ''}: set etcd-appliance.cluster to another name. If this was a cluster whose stack was deleted, you can also bring it back (docs/deleting.md#bring-a-deleted-cluster-back) or delete what stayed (docs/deleting.md#what-stays)`,
    );
  if (hostedZone !== null)
    refused.push(
      `the VPC already has a private hosted zone ${hostedZone.name}: set etcd-appliance.hostedZone to {"name": "${cluster}.${hostedZone.name}"}. To use the existing zone, set it to {"name": "${hostedZone.name}", "id": "${hostedZone.id}"}, but only if the stack of another cluster did not create it: that stack could not be deleted`,
    );
  const ofSharedVpc = facts.sharedVpc && whySharedVpcIsUnfit(facts.sharedVpc);
  if (ofSharedVpc !== null) refused.push(ofSharedVpc);
  if (vpcLacks.length > 0)
    refused.push(
      `clients in the VPC could not resolve the DNS records of the cluster: enable its attribute${vpcLacks.length === 1 ? '' : 's'} ${vpcLacks.join(' and ')} (VPC console: Edit VPC settings)`,
    );
  const choice = choose(facts);
  refused.push(...lackingForVpc(facts, 'refused' in choice ? [] : choice.zones));
  if ('refused' in choice) refused.push(choice.refused);
  else {
    refused.push(...lacking(facts, choice));
    if (refused.length === 0) return { instanceType: choice.type.name, zones: choice.zones };
  }
  return { refused: refused.map((reason) => `${region}: ${reason}`) };
}

/**
 * Returns the choice for an update that is rolled back. The previous settings fit the account, even if EC2 no longer
 * offers the type.
 * @param last choice that CloudFormation has, which may be that of the failed update
 * @param undone value of the setting `instanceType` in the failed update. It is not kept as an earlier choice
 */
export function restoredChoice(facts: DeploymentFacts, last: Choice, undone?: string): Choice {
  const chosen = choose(last.instanceType === undone ? { ...facts, before: { zones: last.zones } } : facts);
  return 'refused' in chosen ? last : { instanceType: chosen.type.name, zones: chosen.zones };
}

type Chosen = { readonly type: OfferedType; readonly zones: readonly string[] };

function choose(facts: DeploymentFacts): Chosen | { readonly refused: string } {
  const { instanceType, instanceTypes, architecture, before, offered, freePlan } = facts;
  const wanted = instanceType === undefined ? [before?.instanceType ?? [], instanceTypes].flat() : [instanceType];
  const types = wanted.flatMap((name) => offered.find((type) => type.name === name) ?? []);
  const fit = types.filter((type) => type.architecture === architecture && (type.freeTier || !freePlan));
  for (const type of fit) {
    const zones = zonesWith(type, facts);
    if (zones !== null) return { type, zones };
  }
  const names = wanted.join(', ');
  if (types.length === 0)
    return { refused: `EC2 does not offer ${names} in this region: set etcd-appliance.instanceType to another type` };
  if (fit.length === 0 && freePlan)
    return {
      refused: `the account is on AWS's Free plan, which does not launch ${names}: set etcd-appliance.instanceType to ${eligible(facts)}, or upgrade the plan in the Billing console`,
    };
  if (fit.length === 0)
    return {
      refused: `${names} is not ${architecture}: set etcd-appliance.architecture or etcd-appliance.instanceType`,
    };
  const offers = fit.map(({ name, zones }) => `${name} is offered in ${zones.join(', ') || 'no zone'}`).join('; ');
  const [needed, cure] =
    typeof facts.zones === 'number'
      ? [`${facts.zones} zones`, 'etcd-appliance.zones to 2']
      : [facts.zones.join(', '), 'etcd-appliance.subnetIds to subnets in other zones'];
  return {
    refused: `members need ${needed}, but ${offers}: set etcd-appliance.instanceType to another type, or ${cure}`,
  };
}

function eligible({ offered, architecture }: DeploymentFacts): string {
  const names = offered.filter((type) => type.freeTier && type.architecture === architecture).map(({ name }) => name);
  return names.join(' or ') || 'a type that is eligible for the Free Tier';
}

/** Returns the zones, or null if the type is not available in all of them. Existing subnets keep their zones. */
function zonesWith(
  { zones }: OfferedType,
  { zones: wanted, before, available }: DeploymentFacts,
): readonly string[] | null {
  if (typeof wanted !== 'number') return wanted.every((zone) => zones.includes(zone)) ? wanted : null;
  const usable = available.filter((zone) => zones.includes(zone));
  const kept = before?.zones ?? [];
  const chosen = [...kept, ...usable.filter((zone) => !kept.includes(zone))].slice(0, wanted);
  return chosen.length === wanted && chosen.every((zone) => zones.includes(zone)) ? chosen : null;
}

/** Returns whether a type counts toward the quota "Running On-Demand Standard instances" (EC2 guide: quotas). */
function isStandard(instanceType: string): boolean {
  return /^(a|c|d|h|i|im|is|m|r|t|z)\d/.test(instanceType);
}

/**
 * Checks the vCPU quota, including one additional instance: a rotation adds the new instance before it terminates the
 * old one.
 */
function lacking(facts: DeploymentFacts, { type }: Chosen): readonly string[] {
  const { members, running } = facts;
  if (!isStandard(type.name) || members === 0) return [];
  const inUse = running.reduce((sum, one) => sum + (isStandard(one.type) ? one.vCpus : 0), 0);
  const why = `${members} ${type.name}, and one more while an instance is replaced`;
  return beyond(facts, 'vCpus', { inUse, needed: (members + 1) * type.vCpus }, 'vCPUs of standard instances', why);
}

/** @param zones of the new VPC. The first ones get the NAT gateways */
function lackingForVpc(facts: DeploymentFacts, zones: readonly string[]): readonly string[] {
  if (facts.newVpc === null) return [];
  const { natGateways, inUse } = facts.newVpc;
  const forGateways = 'one for each NAT gateway (with etcd-appliance.natGateways 1 there is one)';
  const orExisting = '(etcd-appliance.vpcId uses an existing VPC)';
  const gatewaysIn = (zone: string) => ({ inUse: inUse.natZones.filter((one) => one === zone).length, needed: 1 });
  // One request for the fullest zone raises the quota for all of them.
  const fullest = zones
    .slice(0, natGateways)
    .toSorted((a, b) => gatewaysIn(b).inUse - gatewaysIn(a).inUse)
    .slice(0, 1);
  return [
    ...beyond(facts, 'addresses', { inUse: inUse.addresses, needed: natGateways }, 'Elastic IP addresses', forGateways),
    ...beyond(
      facts,
      'vpcs',
      { inUse: inUse.vpcs, needed: 1 },
      'VPCs',
      'a new one (etcd-appliance.vpcId uses an existing one)',
    ),
    ...beyond(
      facts,
      'gatewayEndpoints',
      { inUse: inUse.gatewayEndpoints, needed: 2 },
      'gateway endpoints',
      `for S3 and DynamoDB in its new VPC ${orExisting}`,
    ),
    ...fullest.flatMap((zone) =>
      beyond(facts, 'natGateways', gatewaysIn(zone), `NAT gateways in ${zone}`, `for its new VPC ${orExisting}`),
    ),
  ];
}

/** Returns the URL of the AWS console in the partition of a region. */
export function consoleUrl(region: string): string {
  if (region.startsWith('cn-')) return 'https://console.amazonaws.cn';
  if (region.startsWith('us-gov-')) return 'https://console.amazonaws-us-gov.com';
  if (region.startsWith('eusc-')) return 'https://console.amazonaws-eusc.eu';
  return 'https://console.aws.amazon.com';
}

/** Returns at most one reason. */
function beyond(
  { quotas, region }: DeploymentFacts,
  name: keyof typeof quotaCodes,
  { inUse, needed }: Demand,
  what: string,
  why: string,
): readonly string[] {
  const quota = quotas[name];
  if (quota === null || needed === 0 || inUse + needed <= quota) return [];
  const { service, code } = quotaCodes[name];
  const url = `${consoleUrl(region)}/servicequotas/home/services/${service}/quotas/${code}?region=${region}`;
  return [
    `the account's quota of ${what} is ${quota}. ${inUse} are in use, and the cluster needs ${needed}: ${why}. Request a quota of ${inUse + needed} or more at ${url}, then deploy again`,
  ];
}
