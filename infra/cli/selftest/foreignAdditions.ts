/** Removes what the tools of a company add to the selftest's own roles and VPC. CloudFormation cannot delete those then. */
import type { StackResourceSummary } from '@aws-sdk/client-cloudformation';
import {
  DeleteSecurityGroupCommand,
  DeleteVpcEndpointsCommand,
  EC2Client,
  paginateDescribeSecurityGroups,
  paginateDescribeVpcEndpoints,
} from '@aws-sdk/client-ec2';
import {
  DeleteRolePolicyCommand,
  DetachRolePolicyCommand,
  IAMClient,
  paginateListAttachedRolePolicies,
  paginateListRolePolicies,
} from '@aws-sdk/client-iam';
import { listed } from '../../../tasks/aws/pages.ts';
import { patient } from './account.ts';
import { type Progress, until } from './progress.ts';

/**
 * Never throws: the next deletion of the stack shows what is still blocked.
 * @param resources of a stack whose deletion has failed. An existing VPC is not among them
 */
export async function removeForeignAdditions(
  resources: readonly StackResourceSummary[],
  region: string,
  progress: Progress,
): Promise<void> {
  for (const { ResourceType: type, PhysicalResourceId: name, ResourceStatus: status } of resources) {
    if (!name || status === 'DELETE_COMPLETE') continue;
    try {
      // A role whose deletion has not begun may still be in use.
      if (type === 'AWS::IAM::Role' && status === 'DELETE_FAILED') await removePolicies(name, progress);
      // The deletion fails at the subnets, before it reaches the VPC.
      if (type === 'AWS::EC2::VPC') await removeGuardDuty(name, region, progress);
    } catch (error) {
      progress.say(`${name} may still be blocked: ${(error as Error).message}`);
    }
  }
}

/** Quick Setup and landing zones attach policies to the roles of instances (aws/aws-cdk, issue 15024). */
async function removePolicies(RoleName: string, { say }: Progress): Promise<void> {
  const client = new IAMClient(patient);
  const attached = await listed(
    paginateListAttachedRolePolicies({ client }, { RoleName }),
    (page) => page.AttachedPolicies,
  );
  for (const { PolicyArn, PolicyName } of attached) {
    say(`Detaching the policy ${PolicyName} from the role ${RoleName}`);
    await client.send(new DetachRolePolicyCommand({ RoleName, PolicyArn }));
  }
  for (const PolicyName of await listed(
    paginateListRolePolicies({ client }, { RoleName }),
    (page) => page.PolicyNames,
  )) {
    say(`Deleting the inline policy ${PolicyName} of the role ${RoleName}`);
    await client.send(new DeleteRolePolicyCommand({ RoleName, PolicyName }));
  }
}

/** Runtime Monitoring adds an endpoint and its security group (hashicorp/terraform-provider-aws, issue 46747). */
async function removeGuardDuty(vpcId: string, region: string, progress: Progress): Promise<void> {
  const client = new EC2Client({ ...patient, region });
  const Filters = [
    { Name: 'vpc-id', Values: [vpcId] },
    { Name: 'tag:GuardDutyManaged', Values: ['true'] },
  ];
  const endpoints = await listed(paginateDescribeVpcEndpoints({ client }, { Filters }), (page) => page.VpcEndpoints);
  for (const { VpcEndpointId = '' } of endpoints) {
    progress.say(`Deleting GuardDuty's endpoint ${VpcEndpointId}`);
    const { Unsuccessful: [failed] = [] } = await client.send(
      new DeleteVpcEndpointsCommand({ VpcEndpointIds: [VpcEndpointId] }),
    );
    if (failed !== undefined) throw new Error(`${VpcEndpointId} was not deleted: ${failed.Error?.Message}`);
  }
  const groups = await listed(paginateDescribeSecurityGroups({ client }, { Filters }), (page) => page.SecurityGroups);
  for (const { GroupId } of groups)
    await until(progress, 10, async () => {
      try {
        await client.send(new DeleteSecurityGroupCommand({ GroupId }));
        return null;
      } catch (error) {
        if ((error as Error).name !== 'DependencyViolation') throw error;
        return `GuardDuty's endpoint still uses the security group ${GroupId}`;
      }
    });
}
