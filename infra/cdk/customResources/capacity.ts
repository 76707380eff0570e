/**
 * The sizes of a region's group. They are not in its own resource: each update of a group, and each rollback, sets the
 * sizes of the template (CloudFormation guide: UpdatePolicy attribute; github.com/aws/aws-cdk/pull/5507). That would
 * start a cluster that is switched off, undo a migration, or terminate an instance during a rotation.
 */

import { type CfnCustomResource, Fn, Stack } from 'aws-cdk-lib';
import type { AutoScalingGroup, CfnAutoScalingGroup } from 'aws-cdk-lib/aws-autoscaling';
import type { Capacity } from '../../../tasks/aws/group.ts';
import { joined, ofGroups, onAnything, type Resources } from '../operations/grants.ts';
import type { CustomResources } from './customResources.ts';

/** Limits in the template, which contain the capacity of any cluster. Without a desired capacity, the live one stays. */
export const widestLimits = { minCapacity: 0, maxCapacity: 100 } as const;

/** For tasks/deploy/releaseInstances.ts, which reads with the permissions of the preflight. */
const releasing = ['autoscaling:CompleteLifecycleAction', 'autoscaling:TerminateInstanceInAutoScalingGroup'];

export interface CapacityProps {
  /** Of a new group, and after a deployment that changes its members. */
  readonly capacity: Capacity;
  /** As in `Preflight`. */
  readonly membersBefore: string;
  readonly create: CustomResources;
  readonly resources: Resources;
}

export function setCapacity(group: AutoScalingGroup, props: CapacityProps): CfnCustomResource {
  const { capacity, membersBefore, create, resources } = props;
  const { launchTemplate, vpcZoneIdentifier = [] } = group.node.defaultChild as CfnAutoScalingGroup;
  const resource = create('GroupCapacity', {
    properties: {
      Members: String(capacity.desired),
      MinSize: String(capacity.least),
      MaxSize: String(capacity.most),
      MembersBefore: membersBefore,
      // They make CloudFormation update this resource after the group.
      TemplateVersion: (launchTemplate as CfnAutoScalingGroup.LaunchTemplateSpecificationProperty).version,
      Subnets: Fn.join(',', vpcZoneIdentifier),
    },
    grant: joined(
      // A request without a launch template needs neither ec2:RunInstances nor iam:PassRole (Auto Scaling guide: API
      // permissions).
      ofGroups(resources, [Stack.of(group).region], 'autoscaling:UpdateAutoScalingGroup', ...releasing),
      onAnything(
        "Auto Scaling's Describe calls do not support resource-level permissions.",
        'autoscaling:DescribeAutoScalingGroups',
        'autoscaling:DescribeScalingActivities',
      ),
    ),
  });
  resource.node.addDependency(group);
  return resource;
}
