/** Refuses deployments that would change the network or the architecture of running instances. Pure. */
import type { Placed } from '../../aws/instanceTypes.ts';
import { findEnclosingBlock } from '../../input/ipv4Blocks.ts';

/** What a template says about the instances of a region. An absent field is unknown. */
export interface Placement {
  readonly architecture?: string | undefined;
  /** An existing VPC; empty for the stack's own. */
  readonly vpcId?: string | undefined;
  /** Only in an existing VPC. */
  readonly subnetIds?: readonly string[] | undefined;
  /** Only in the stack's own VPC, like the next two. */
  readonly cidr?: string | undefined;
  readonly zones?: string | undefined;
  readonly hasNat?: boolean | undefined;
}

/** @param properties of the preflight's resource */
export function placementOf(properties: Readonly<Record<string, string>>): Placement {
  const { Architecture: architecture, VpcId: vpcId, SubnetIds, Cidr = '', ZoneCount: zones, NatGateways } = properties;
  if (vpcId) return { architecture, vpcId, subnetIds: SubnetIds?.split(',') };
  // As EC2 reports it: without leading zeros.
  const cidr = findEnclosingBlock(Cidr) ?? undefined;
  return { architecture, vpcId, cidr, zones, hasNat: NatGateways === undefined ? undefined : NatGateways !== '0' };
}

const page = 'docs/accounts.md#change-the-network-or-the-architecture';

/** Returns the reason with the way to make the change, or null. */
export function placementRefusal(before: Placement, after: Placement, instances: readonly Placed[]): string | null {
  if (instances.length === 0) return null;
  const replaced = [
    ...changed('vpcId', before.vpcId, after.vpcId, (id) => id || 'a VPC of the stack'),
    ...changed('cidr', before.cidr, after.cidr),
    ...changed('zones', before.zones, after.zones),
  ];
  if (replaced.length > 0)
    return `this deployment would replace the subnets of a running cluster, because it changes ${replaced.join(' and ')}: keep the previous settings, or deploy a clone with the new ones and move the clients (${page})`;
  // Release 1.0 allowed another architecture. A deployment may return to that of the instances.
  const fit = instances.every(({ architecture }) => architecture === after.architecture);
  const offline = [
    ...(fit ? [] : changed('architecture', before.architecture, after.architecture)),
    ...changed('natGateways', before.hasNat, after.hasNat, (has) => (has ? '1 or more' : '0 (public subnets)')),
  ];
  if (offline.length > 0)
    return `this deployment would change ${offline.join(' and ')} for a running cluster: set the previous values, which override a preset; or scale the cluster to zero, deploy, and scale it up (${page})`;
  return droppedSubnets(after, instances);
}

function changed<T>(setting: string, from: T | undefined, to: T | undefined, text: (value: T) => string = String) {
  return from === undefined || to === undefined || from === to ? [] : [`${setting} from ${text(from)} to ${text(to)}`];
}

/** The group would replace these instances without the lock, and a second region would no longer admit them. */
function droppedSubnets({ vpcId, subnetIds }: Placement, instances: readonly Placed[]): string | null {
  const outside = instances.filter((one) => one.vpcId === vpcId && subnetIds?.includes(one.subnetId) === false);
  if (outside.length === 0) return null;
  const subnets = [...new Set(outside.map(({ subnetId }) => subnetId))].join(', ');
  return `the settings no longer contain ${subnets}, the subnets of ${outside.map(({ instanceId }) => instanceId).join(', ')}: keep ${subnets} in subnetIds beside the new subnets, and deploy; remove ${subnets} from the Auto Scaling group in the console, and replace those instances by a rotation; then remove ${subnets} from subnetIds, and deploy again`;
}
