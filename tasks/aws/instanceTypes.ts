/** Instance types, zones and capacity in use, in one region. */
import {
  DescribeAddressesCommand,
  DescribeAvailabilityZonesCommand,
  DescribeVpcAttributeCommand,
  EC2Client,
  paginateDescribeInstances,
  paginateDescribeInstanceTypeOfferings,
  paginateDescribeInstanceTypes,
  paginateDescribeNatGateways,
  paginateDescribeSubnets,
  paginateDescribeVpcEndpoints,
  paginateDescribeVpcs,
} from '@aws-sdk/client-ec2';
import { clusterTag } from '../../agent/protocol.ts';
import { listed } from './pages.ts';
import { perMemberRegion } from './silentRegion.ts';

/** A running instance of the cluster. */
export interface Placed {
  readonly instanceId: string;
  readonly architecture: string;
  readonly vpcId: string;
  readonly subnetId: string;
}

/** What the account has in the region. */
export interface NetworkUse {
  /** Elastic IP addresses. */
  readonly addresses: number;
  readonly vpcs: number;
  readonly gatewayEndpoints: number;
  /** The zone of each NAT gateway. */
  readonly natZones: readonly string[];
}

/** An instance type that EC2 offers in the region. */
export interface OfferedType {
  readonly name: string;
  readonly architecture: string;
  readonly vCpus: number;
  readonly freeTier: boolean;
  /** Availability zones that offer it. */
  readonly zones: readonly string[];
}

export interface Running {
  readonly type: string;
  readonly vCpus: number;
}

const client = perMemberRegion((region) => new EC2Client({ region }));

/**
 * Returns the types that the region offers. The filter ignores unknown types; a request by name would fail for all of
 * them. EC2 filters each page of all types, so most pages are empty (github.com/boto/boto3/issues/2888).
 */
export async function describeTypes(region: string, names: readonly string[]): Promise<readonly OfferedType[]> {
  const Filters = [{ Name: 'instance-type', Values: [...new Set(names)] }];
  const config = { client: client(region) };
  const [types, offerings] = await Promise.all([
    listed(paginateDescribeInstanceTypes(config, { Filters }), (page) => page.InstanceTypes),
    listed(
      paginateDescribeInstanceTypeOfferings(config, { LocationType: 'availability-zone', Filters }),
      (page) => page.InstanceTypeOfferings,
    ),
  ]);
  return types.map((type) => ({
    name: type.InstanceType ?? '',
    architecture: type.ProcessorInfo?.SupportedArchitectures?.find((one) => one !== 'i386') ?? '',
    vCpus: type.VCpuInfo?.DefaultVCpus ?? 0,
    freeTier: type.FreeTierEligible === true,
    zones: offerings.flatMap((one) => (one.InstanceType === type.InstanceType ? (one.Location ?? '') : [])).sort(),
  }));
}

/** Returns the region's availability zones, without local zones and zones that require an opt-in. */
export async function availabilityZones(region: string): Promise<readonly string[]> {
  const Filters = [
    { Name: 'zone-type', Values: ['availability-zone'] },
    { Name: 'state', Values: ['available'] },
  ];
  const { AvailabilityZones = [] } = await client(region).send(new DescribeAvailabilityZonesCommand({ Filters }));
  return AvailabilityZones.map(({ ZoneName = '' }) => ZoneName).sort();
}

/** Returns what counts toward the network quotas of an account in the region (VPC guide: Amazon VPC quotas). */
export async function networksInUse(region: string, account: string): Promise<NetworkUse> {
  const config = { client: client(region) };
  const [{ Addresses = [] }, vpcs, endpoints, gateways, subnets] = await Promise.all([
    client(region).send(new DescribeAddressesCommand({})),
    listed(paginateDescribeVpcs(config, {}), (page) => page.Vpcs),
    listed(paginateDescribeVpcEndpoints(config, {}), (page) => page.VpcEndpoints),
    listed(paginateDescribeNatGateways(config, {}), (page) => page.NatGateways),
    listed(paginateDescribeSubnets(config, {}), (page) => page.Subnets),
  ]);
  // The lists include what other accounts share, but quotas apply to each account (VPC guide: Share your VPC).
  const isOwn = ({ OwnerId = account }: { readonly OwnerId?: string | undefined }) => OwnerId === account;
  const zoneOf = new Map(subnets.filter(isOwn).map(({ SubnetId, AvailabilityZone }) => [SubnetId, AvailabilityZone]));
  return {
    // Not counted: the addresses of load balancers (Application Load Balancers guide: IP address management), and
    // those of the account's own pools (EC2 guide: Elastic IP address quota).
    addresses: Addresses.filter(
      ({ ServiceManaged, PublicIpv4Pool = 'amazon' }) => !ServiceManaged && PublicIpv4Pool === 'amazon',
    ).length,
    vpcs: vpcs.filter(isOwn).length,
    gatewayEndpoints: endpoints.filter((one) => isOwn(one) && one.VpcEndpointType === 'Gateway').length,
    natZones: gateways
      .filter(({ State = '' }) => ['pending', 'available', 'deleting'].includes(State))
      .flatMap(({ SubnetId }) => zoneOf.get(SubnetId) ?? []),
  };
}

/** Returns the id of the account that owns a VPC, or null if this account does not see the VPC. */
export async function readVpcOwner(region: string, vpcId: string): Promise<string | null> {
  const Filters = [{ Name: 'vpc-id', Values: [vpcId] }];
  const [vpc] = await listed(paginateDescribeVpcs({ client: client(region) }, { Filters }), (page) => page.Vpcs);
  return vpc?.OwnerId ?? null;
}

/**
 * Returns the disabled attributes that a VPC needs for private hosted zones (Route 53 guide: Considerations when
 * working with a private hosted zone).
 */
export async function lackingForDns(region: string, VpcId: string): Promise<readonly string[]> {
  const [support, hostnames] = await Promise.all([
    client(region).send(new DescribeVpcAttributeCommand({ VpcId, Attribute: 'enableDnsSupport' })),
    client(region).send(new DescribeVpcAttributeCommand({ VpcId, Attribute: 'enableDnsHostnames' })),
  ]);
  return [
    ...(support.EnableDnsSupport?.Value === false ? ['enableDnsSupport'] : []),
    ...(hostnames.EnableDnsHostnames?.Value === false ? ['enableDnsHostnames'] : []),
  ];
}

const isRunning = { Name: 'instance-state-name', Values: ['pending', 'running'] };

/** Returns the types and vCPUs of the on-demand instances outside this cluster. */
export function otherInstances(region: string, cluster: string): Promise<readonly Running[]> {
  const pages = paginateDescribeInstances({ client: client(region) }, { Filters: [isRunning], MaxResults: 1_000 });
  return listed(pages, ({ Reservations = [] }) =>
    Reservations.flatMap(({ Instances = [] }) => Instances)
      .filter(({ Tags = [] }) => !Tags.some(({ Key, Value }) => Key === clusterTag && Value === cluster))
      .filter(({ InstanceLifecycle }) => InstanceLifecycle === undefined)
      .map(({ InstanceType = '', CpuOptions }) => ({
        type: InstanceType,
        vCpus: (CpuOptions?.CoreCount ?? 1) * (CpuOptions?.ThreadsPerCore ?? 1),
      })),
  );
}

/** Returns the running instances of this cluster. */
export async function placedInstances(region: string, cluster: string): Promise<readonly Placed[]> {
  const config = { client: client(region) };
  const Filters = [isRunning, { Name: `tag:${clusterTag}`, Values: [cluster] }];
  const reservations = await listed(paginateDescribeInstances(config, { Filters }), (page) => page.Reservations);
  return reservations
    .flatMap(({ Instances = [] }) => Instances)
    .map(({ InstanceId = '', Architecture = '', VpcId = '', SubnetId = '' }) => ({
      instanceId: InstanceId,
      architecture: Architecture,
      vpcId: VpcId,
      subnetId: SubnetId,
    }));
}
