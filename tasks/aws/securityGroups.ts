/** Security groups of a region's members, and of those that its launch template would start. */
import {
  EC2Client,
  type IpPermission,
  paginateDescribeLaunchTemplateVersions,
  paginateDescribeSecurityGroups,
} from '@aws-sdk/client-ec2';
import type { Placement } from './group.ts';
import { listInstances } from './instances.ts';
import { listed } from './pages.ts';
import { perMemberRegion } from './silentRegion.ts';

/** A rule for IPv4 addresses. Rules for security groups or prefix lists do not apply to another region's members. */
export interface SecurityRule {
  /** `tcp` or `6`, `udp` and so on. `-1` means all protocols and ports (EC2: IpPermission). */
  readonly protocol: string;
  readonly fromPort: number;
  readonly toPort: number;
  readonly block: string;
}

export interface SecurityGroup {
  readonly id: string;
  readonly inbound: readonly SecurityRule[];
  readonly outbound: readonly SecurityRule[];
}

/** The security groups of a member. A connection is allowed if one of them allows it. */
export interface MemberSecurityGroups {
  readonly region: string;
  readonly groups: readonly SecurityGroup[];
}

const client = perMemberRegion((region) => new EC2Client({ region }));

/** Returns each distinct set of security groups once. A deleted security group admits no traffic. */
export async function readSecurity(
  region: string,
  instanceIds: readonly string[],
  template: Placement['template'],
): Promise<readonly MemberSecurityGroups[]> {
  const sets = [await groupsOfTemplate(region, template), ...(await groupsOfInstances(region, instanceIds))];
  const distinct = new Map(sets.map((ids) => [[...ids].sort().join(), ids]));
  return Promise.all(
    [...distinct.values()].map(async (ids) => {
      if (ids.length === 0) return { region, groups: [] };
      const Filters = [{ Name: 'group-id', Values: [...ids] }];
      const pages = paginateDescribeSecurityGroups({ client: client(region) }, { Filters });
      const SecurityGroups = await listed(pages, (page) => page.SecurityGroups);
      const groups = ids.map((id) => {
        const found = SecurityGroups.find(({ GroupId }) => GroupId === id);
        const [inbound, outbound] = [found?.IpPermissions ?? [], found?.IpPermissionsEgress ?? []];
        return { id, inbound: inbound.flatMap(rulesOf), outbound: outbound.flatMap(rulesOf) };
      });
      return { region, groups };
    }),
  );
}

export async function readTemplate(region: string, { id, version }: Placement['template']) {
  const input = { LaunchTemplateId: id, Versions: [version] };
  const pages = paginateDescribeLaunchTemplateVersions({ client: client(region) }, input);
  const [found] = await listed(pages, (page) => page.LaunchTemplateVersions);
  return found?.LaunchTemplateData ?? {};
}

async function groupsOfTemplate(region: string, template: Placement['template']): Promise<readonly string[]> {
  const { SecurityGroupIds, NetworkInterfaces = [] } = await readTemplate(region, template);
  return SecurityGroupIds ?? NetworkInterfaces[0]?.Groups ?? [];
}

/** Returns the security groups of each instance. Terminating instances have none. */
async function groupsOfInstances(region: string, InstanceIds: readonly string[]): Promise<readonly string[][]> {
  if (InstanceIds.length === 0) return [];
  return (await listInstances(region, { InstanceIds: [...InstanceIds] }))
    .map(({ SecurityGroups = [] }) => SecurityGroups.map(({ GroupId = '' }) => GroupId))
    .filter((ids) => ids.length > 0);
}

/** Returns the rules. EC2 omits the ports if the protocol is "all". */
function rulesOf({ IpProtocol: protocol = '', FromPort, ToPort, IpRanges = [] }: IpPermission): SecurityRule[] {
  const [fromPort, toPort] = [FromPort ?? 0, ToPort ?? 65_535];
  return IpRanges.map(({ CidrIp: block = '' }) => ({ protocol, fromPort, toPort, block }));
}
