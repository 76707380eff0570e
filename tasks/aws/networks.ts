/**
 * VPCs, subnets, routes and VPC peering connections of the cluster. Peering connections are managed from the home
 * region.
 */
import {
  AcceptVpcPeeringConnectionCommand,
  CreateRouteCommand,
  CreateTagsCommand,
  CreateVpcPeeringConnectionCommand,
  DeleteRouteCommand,
  DeleteTagsCommand,
  DeleteVpcPeeringConnectionCommand,
  EC2Client,
  type Filter,
  paginateDescribeRouteTables,
  paginateDescribeSubnets,
  paginateDescribeVpcPeeringConnections,
  paginateDescribeVpcs,
  ReplaceRouteCommand,
  type Route as SdkRoute,
  type RouteTable as SdkRouteTable,
  type Subnet,
} from '@aws-sdk/client-ec2';
import { clusterTag } from '../../agent/protocol.ts';
import { listed } from './pages.ts';
import { perMemberRegion } from './silentRegion.ts';
import type { Tag, TagChange } from './tags.ts';

/** The VPC, the member subnets and the route tables in one region. */
export interface RegionNetwork {
  readonly region: string;
  readonly vpcId: string;
  /** IPv4 blocks of the whole VPC. */
  readonly blocks: readonly string[];
  /** IPv4 blocks of the member subnets that exist. */
  readonly memberBlocks: readonly string[];
  /** Route tables of the member subnets. */
  readonly tables: readonly RouteTable[];
}

export interface RouteTable {
  readonly id: string;
  readonly routes: readonly Route[];
}

export interface Route {
  /** IPv4 block. */
  readonly destination: string;
  /** `pcx-...`, `nat-...`, `local` and so on. */
  readonly target: string;
  /** False if the target no longer exists, which EC2 reports as `blackhole`. */
  readonly active: boolean;
}

/** A VPC peering connection between the two VPCs, whichever side requested it. */
export interface PeeringConnection {
  readonly id: string;
  /** VPC id. */
  readonly requester: string;
  /** VPC id. */
  readonly accepter: string;
  /** Status in EC2: `pending-acceptance`, `active`, `deleted`, ... */
  readonly status: string;
  /** Whether the connection has the cluster's tag. */
  readonly ours: boolean;
}

const client = perMemberRegion((region) => new EC2Client({ region }));
const filter = (Name: string, ...Values: string[]): Filter => ({ Name, Values });

function subnetsBy(region: string, ...Filters: Filter[]): Promise<readonly Subnet[]> {
  return listed(paginateDescribeSubnets({ client: client(region) }, { Filters }), (page) => page.Subnets);
}

/**
 * Returns the VPC with this id, or the VPC with the cluster's tag. Returns null if there is none.
 * @param blocks IPv4 blocks by which the members' subnets are identified
 * @throws Error if several VPCs have the cluster's tag
 */
export async function findNetwork(
  region: string,
  vpc: { readonly vpcId: string } | { readonly cluster: string },
  blocks: readonly string[],
): Promise<RegionNetwork | null> {
  const by = 'vpcId' in vpc ? filter('vpc-id', vpc.vpcId) : filter(`tag:${clusterTag}`, vpc.cluster);
  const Vpcs = await listed(paginateDescribeVpcs({ client: client(region) }, { Filters: [by] }), (page) => page.Vpcs);
  if (Vpcs.length > 1)
    throw new Error(
      `${region} has ${Vpcs.length} VPCs with the tag of the cluster: ${Vpcs.map(({ VpcId }) => VpcId).join(', ')}`,
    );
  const { VpcId: vpcId, CidrBlock, CidrBlockAssociationSet = [] } = Vpcs[0] ?? {};
  if (vpcId === undefined) return null;
  const associated = CidrBlockAssociationSet.filter(({ CidrBlockState }) => CidrBlockState?.State !== 'disassociated');
  const all = [CidrBlock, ...associated.map((one) => one.CidrBlock)].filter((one) => one !== undefined);
  const Subnets = await subnetsBy(region, filter('vpc-id', vpcId), filter('cidr-block', ...blocks));
  const tables = paginateDescribeRouteTables({ client: client(region) }, { Filters: [filter('vpc-id', vpcId)] });
  const RouteTables = await listed(tables, (page) => page.RouteTables);
  const subnetIds = Subnets.map(({ SubnetId = '' }) => SubnetId);
  return {
    region,
    vpcId,
    blocks: [...new Set(all)],
    memberBlocks: Subnets.map((subnet) => subnet.CidrBlock ?? ''),
    tables: tablesOf(subnetIds, RouteTables),
  };
}

/** Returns the VPC and the IPv4 blocks of subnets. The VPC is null if none of the subnets exists. */
export async function blocksOf(
  region: string,
  subnetIds: readonly string[],
): Promise<{ readonly vpcId: string | null; readonly blocks: readonly string[] }> {
  const Subnets = await subnetsBy(region, filter('subnet-id', ...subnetIds));
  return { vpcId: Subnets[0]?.VpcId ?? null, blocks: Subnets.map(({ CidrBlock = '' }) => CidrBlock) };
}

/**
 * Returns the route tables in use. A subnet without a route table of its own uses the main one (VPC user guide: subnet
 * route tables).
 */
function tablesOf(subnetIds: readonly string[], tables: readonly SdkRouteTable[]): readonly RouteTable[] {
  const own = (subnetId: string) =>
    tables.find(({ Associations = [] }) => Associations.some(({ SubnetId }) => SubnetId === subnetId));
  const main = tables.find(({ Associations = [] }) => Associations.some(({ Main }) => Main));
  const used = new Set(subnetIds.map((subnetId) => own(subnetId) ?? main).filter((table) => table !== undefined));
  return [...used].map(({ RouteTableId = '', Routes = [] }) => ({ id: RouteTableId, routes: Routes.flatMap(routeOf) }));
}

function routeOf(route: SdkRoute): readonly Route[] {
  const { DestinationCidrBlock: destination, State, ...targets } = route;
  if (destination === undefined) return [];
  const target = Object.entries(targets).find(
    ([name, value]) => /Id$/.test(name) && !/Prefix|Owner/.test(name) && value,
  );
  return [{ destination, target: String(target?.[1] ?? 'an unknown target'), active: State !== 'blackhole' }];
}

/** Returns the peering connections between two VPCs, whichever side requested them, including recently deleted ones. */
export async function connectionsBetween(
  region: string,
  cluster: string,
  homeVpc: string,
  otherVpc: string,
): Promise<readonly PeeringConnection[]> {
  const requested = async (requester: string, accepter: string) => {
    const Filters = [filter('requester-vpc-info.vpc-id', requester), filter('accepter-vpc-info.vpc-id', accepter)];
    const pages = paginateDescribeVpcPeeringConnections({ client: client(region) }, { Filters });
    const connections = await listed(pages, (page) => page.VpcPeeringConnections);
    return connections.map(({ VpcPeeringConnectionId: id = '', Status, Tags = [] }) => {
      const ours = Tags.some(({ Key, Value }) => Key === clusterTag && Value === cluster);
      return { id, requester, accepter, status: Status?.Code ?? '', ours };
    });
  };
  return (await Promise.all([requested(homeVpc, otherVpc), requested(otherVpc, homeVpc)])).flat();
}

/** Requests a peering connection and returns its id. */
export async function requestConnection(
  cluster: string,
  home: RegionNetwork,
  other: RegionNetwork,
  tags: readonly Tag[],
): Promise<string | null> {
  const { VpcPeeringConnection } = await client(home.region).send(
    new CreateVpcPeeringConnectionCommand({
      VpcId: home.vpcId,
      PeerVpcId: other.vpcId,
      PeerRegion: other.region,
      TagSpecifications: [
        { ResourceType: 'vpc-peering-connection', Tags: [{ Key: clusterTag, Value: cluster }, ...tags] },
      ],
    }),
  );
  return VpcPeeringConnection?.VpcPeeringConnectionId ?? null;
}

/** Changes the tags of a peering connection, which exist only in the region where they are set. */
export async function tagConnection(region: string, id: string, { set, removed }: TagChange): Promise<void> {
  // DeleteTags with an empty list would delete all tags (EC2 API: DeleteTags).
  if (removed.length > 0)
    await client(region).send(new DeleteTagsCommand({ Resources: [id], Tags: removed.map((Key) => ({ Key })) }));
  if (set.length > 0) await client(region).send(new CreateTagsCommand({ Resources: [id], Tags: [...set] }));
}

/**
 * Accepts a peering connection.
 * @param region of the accepter (EC2: AcceptVpcPeeringConnection)
 */
export async function acceptConnection(region: string, VpcPeeringConnectionId: string): Promise<void> {
  await client(region).send(new AcceptVpcPeeringConnectionCommand({ VpcPeeringConnectionId }));
}

export async function deleteConnection(region: string, VpcPeeringConnectionId: string): Promise<void> {
  await client(region).send(new DeleteVpcPeeringConnectionCommand({ VpcPeeringConnectionId }));
}

/**
 * Adds a route.
 * @param how `replaceRoute` if the table has a route with the same destination
 */
export async function setRoute(
  how: 'createRoute' | 'replaceRoute',
  region: string,
  route: { readonly table: string; readonly destination: string; readonly connection: string },
): Promise<void> {
  const input = {
    RouteTableId: route.table,
    DestinationCidrBlock: route.destination,
    VpcPeeringConnectionId: route.connection,
  };
  if (how === 'createRoute') await client(region).send(new CreateRouteCommand(input));
  else await client(region).send(new ReplaceRouteCommand(input));
}

export async function deleteRoute(region: string, RouteTableId: string, DestinationCidrBlock: string): Promise<void> {
  await client(region).send(new DeleteRouteCommand({ RouteTableId, DestinationCidrBlock }));
}
