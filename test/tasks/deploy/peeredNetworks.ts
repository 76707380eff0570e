/** VPCs with one member subnet and one route table each, their peering connections and a hosted zone. */
import { answer, changes, home } from '../scriptedAws.ts';

type Input = Readonly<Record<string, string>>;
type Filtered = { readonly Filters: readonly { readonly Name: string; readonly Values: readonly string[] }[] };
const filterOf = ({ Filters }: Filtered, name: string) => Filters.find(({ Name }) => Name === name)?.Values;
const Tags = [{ Key: 'etcd-appliance:cluster', Value: 'etcd' }];

/** Lets EC2 and Route 53 answer from the returned state. Every VPC exists, and `vpc-a` has the cluster's tag. */
export function peeredNetworks() {
  const state = {
    connections: [] as { id: string; between: string; Code: string }[],
    /** The connection, by route table and destination: `rtb-a 10.2.0.0/24`. */
    routes: new Map<string, string>(),
    zone: new Set(['vpc-a']),
  };
  const setStatus = (Code: string) => (input: Input) => {
    for (const one of state.connections) if (one.id === input.VpcPeeringConnectionId) one.Code = Code;
  };
  const keyOf = (input: Input) => `${input.RouteTableId} ${input.DestinationCidrBlock}`;
  const setRoute = (input: Input) => void state.routes.set(keyOf(input), input.VpcPeeringConnectionId ?? '');
  answer({
    DescribeVpcs(input: Filtered, region: string) {
      const isTagged = region === home && filterOf(input, 'tag:etcd-appliance:cluster')?.[0] === 'etcd';
      const ids = filterOf(input, 'vpc-id')?.filter((id) => id !== '') ?? (isTagged ? ['vpc-a'] : []);
      return { Vpcs: ids.map((VpcId) => ({ VpcId, CidrBlock: region === home ? '10.1.0.0/16' : '10.2.0.0/16' })) };
    },
    DescribeSubnets: (input: Filtered) => ({
      Subnets: filterOf(input, 'cidr-block')?.map((CidrBlock) => ({ CidrBlock })),
    }),
    DescribeRouteTables(input: Filtered) {
      const RouteTableId = String(filterOf(input, 'vpc-id')).replace('vpc', 'rtb');
      const Routes = [...state.routes]
        .filter(([key]) => key.startsWith(RouteTableId))
        .map(([key, target]) => ({
          DestinationCidrBlock: key.split(' ')[1],
          VpcPeeringConnectionId: target,
          State: state.connections.some(({ id }) => id === target) ? 'active' : 'blackhole',
        }));
      return { RouteTables: [{ RouteTableId, Routes, Associations: [{ Main: true }] }] };
    },
    DescribeVpcPeeringConnections(input: Filtered) {
      const between = ['requester', 'accepter'].map((side) => filterOf(input, `${side}-vpc-info.vpc-id`)).join();
      const found = state.connections.filter((one) => one.between === between);
      return {
        VpcPeeringConnections: found.map(({ id, Code }) => ({ VpcPeeringConnectionId: id, Status: { Code }, Tags })),
      };
    },
    CreateVpcPeeringConnection({ VpcId, PeerVpcId }: Input) {
      state.connections.push({ id: 'pcx-new', between: `${VpcId},${PeerVpcId}`, Code: 'pending-acceptance' });
      return { VpcPeeringConnection: { VpcPeeringConnectionId: 'pcx-new' } };
    },
    AcceptVpcPeeringConnection: setStatus('active'),
    DeleteVpcPeeringConnection: setStatus('deleted'),
    CreateRoute: setRoute,
    ReplaceRoute: setRoute,
    DeleteRoute: (input: Input) => void state.routes.delete(keyOf(input)),
    GetHostedZone: () => ({ VPCs: [...state.zone].map((VPCId) => ({ VPCId })) }),
    AssociateVPCWithHostedZone: ({ VPC }: { VPC: { VPCId: string } }) => void state.zone.add(VPC.VPCId),
    DisassociateVPCFromHostedZone: ({ VPC }: { VPC: { VPCId: string } }) => void state.zone.delete(VPC.VPCId),
  });
  return state;
}

const valuesOf = (value: unknown): unknown[] =>
  typeof value === 'object' ? Object.values(value ?? {}).flatMap(valuesOf) : [value];

/** Returns one line for each change: the operation, the region of the client and the values of the input. */
export const changeLines = () => changes().map((request) => valuesOf(request).join(' '));
