/** The operations that describe VPCs, subnets and security groups. */
import type { LocalContext, Service } from '../../wire/service.ts';
import { type DescribeInput, describing } from '../describing.ts';
import { tagAttributes } from '../filters.ts';
import type { SecurityGroup, SecurityRule, Subnet, Tags, Vpc, Vpcs } from './records.ts';

export function vpcOperations({ account }: LocalContext, records: Vpcs): Service['operations'] {
  const { vpcs, subnets, securityGroups } = records;
  return {
    DescribeVpcs(input: DescribeInput & { VpcIds?: readonly string[] }) {
      const items = describing(input, {
        all: vpcs.all(),
        ids: input.VpcIds,
        id: 'vpc-id',
        notFound: 'InvalidVpcID.NotFound',
        attributes: ({ vpcId, cidr, tags }) => ({ 'vpc-id': [vpcId], cidr: [cidr], ...tagAttributes(tags) }),
      });
      return { Vpcs: items.map((vpc) => ({ ...vpcToApi(vpc), OwnerId: vpc.owner ?? account })) };
    },
    DescribeVpcAttribute({ VpcId = '', Attribute = '' }: { VpcId?: string; Attribute?: string }) {
      const name = `${Attribute.charAt(0).toUpperCase()}${Attribute.slice(1)}`;
      return { VpcId, [name]: { Value: !vpcs.get(VpcId)?.disabled?.includes(Attribute) } };
    },
    DescribeSubnets(input: DescribeInput & { SubnetIds?: readonly string[] }) {
      const items = describing(input, {
        all: subnets.all(),
        ids: input.SubnetIds,
        id: 'subnet-id',
        notFound: 'InvalidSubnetID.NotFound',
        attributes: ({ subnetId, vpcId, zone, cidr, tags }) => ({
          'subnet-id': [subnetId],
          'vpc-id': [vpcId],
          'availability-zone': [zone],
          'cidr-block': [cidr],
          ...tagAttributes(tags),
        }),
      });
      return { Subnets: items.map(subnetToApi) };
    },
    DescribeSecurityGroups(input: DescribeInput & { GroupIds?: readonly string[] }) {
      const items = describing(input, {
        all: securityGroups.all(),
        ids: input.GroupIds,
        id: 'group-id',
        notFound: 'InvalidGroup.NotFound',
        attributes: ({ groupId, vpcId, tags }) => ({
          'group-id': [groupId],
          'vpc-id': [vpcId],
          ...tagAttributes(tags),
        }),
      });
      return { SecurityGroups: items.map((group) => groupToApi(group, account)) };
    },
  };
}

const tagsToApi = (tags: Tags) => Object.entries(tags).map(([Key, Value]) => ({ Key, Value }));

function vpcToApi({ vpcId, cidr, tags }: Vpc) {
  return {
    VpcId: vpcId,
    CidrBlock: cidr,
    CidrBlockAssociationSet: [{ CidrBlock: cidr, CidrBlockState: { State: 'associated' } }],
    IsDefault: false,
    State: 'available',
    Tags: tagsToApi(tags),
  };
}

function subnetToApi({ subnetId, vpcId, zone, cidr, tags }: Subnet) {
  return { SubnetId: subnetId, VpcId: vpcId, AvailabilityZone: zone, CidrBlock: cidr, Tags: tagsToApi(tags) };
}

function groupToApi({ groupId, name, description, vpcId, rules, tags }: SecurityGroup, account: string) {
  const [inbound = [], outbound = []] = (['ingress', 'egress'] as const).map((direction) =>
    rules.filter((rule) => rule.direction === direction),
  );
  return {
    GroupId: groupId,
    GroupName: name,
    Description: description,
    VpcId: vpcId,
    IpPermissions: permissions(inbound, account),
    IpPermissionsEgress: permissions(outbound, account),
    Tags: tagsToApi(tags),
  };
}

/** Combines rules with the same protocol and ports into one permission, as EC2 does. */
function permissions(rules: readonly SecurityRule[], UserId: string) {
  const groups = Map.groupBy(rules, ({ protocol, fromPort, toPort }) => `${protocol} ${fromPort} ${toPort}`);
  return [...groups.values()].map((same) => {
    const { protocol, fromPort, toPort } = same[0] as SecurityRule;
    return {
      IpProtocol: protocol,
      ...(fromPort !== undefined && { FromPort: fromPort }),
      ...(toPort !== undefined && { ToPort: toPort }),
      IpRanges: same.flatMap(({ cidr, description }) =>
        cidr === undefined ? [] : [{ CidrIp: cidr, ...(description !== undefined && { Description: description }) }],
      ),
      UserIdGroupPairs: same.flatMap(({ groupId, description }) =>
        groupId === undefined
          ? []
          : [{ GroupId: groupId, UserId, ...(description !== undefined && { Description: description }) }],
      ),
    };
  });
}
