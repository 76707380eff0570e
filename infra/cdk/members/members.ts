/** The resources of the cluster in each region: Run Command documents, role and Auto Scaling group. */

import { Stack } from 'aws-cdk-lib';
import type { AutoScalingGroup } from 'aws-cdk-lib/aws-autoscaling';
import { PolicyStatement, type Role } from 'aws-cdk-lib/aws-iam';
import type { CfnDocument } from 'aws-cdk-lib/aws-ssm';
import { oldNameTypes } from '#model/dns/oldNames.ts';
import type { Capacity } from '../../../tasks/aws/group.ts';
import { mostMembers } from '../../../tasks/cluster/decide/memberCounts.ts';
import { type CapacityProps, setCapacity } from '../customResources/capacity.ts';
import type { AgentRelease } from '../customResources/deployment.ts';
import { certifierName, namedArn } from '../names.ts';
import { statementsForNames } from '../network/dns.ts';
import type { Network } from '../network/network.ts';
import type { Place } from '../settings/regions.ts';
import type { Settings } from '../settings/settings.ts';
import { grantToAgents } from './agentPermissions.ts';
import { createCommandDocument, createQueryDocument } from './commandDocument.ts';
import { createImage } from './image.ts';
import { createGroup, createInstanceRole } from './instances.ts';

export interface MembersProps extends CapacityProps {
  readonly settings: Settings;
  /** EC2 instance type. */
  readonly instanceType: string;
  /** Placement in this region. */
  readonly place: Place;
  readonly network: Network;
  readonly release: AgentRelease;
}

export interface Members {
  readonly document: CfnDocument;
  readonly role: Role;
  readonly group: AutoScalingGroup;
}

export function createMembers(scope: Stack, { settings, resources, ...props }: MembersProps): Members {
  const { cluster } = settings;
  const [home] = resources.regions;
  const document = createCommandDocument(scope, cluster);
  const queries = createQueryDocument(scope, cluster);
  const role = createInstanceRole(scope, cluster);
  grantToAgents(role, scope.region, resources, settings.archiveLockDays);
  grantForAdoption(role, settings);
  const group = createGroup(scope, {
    ...props,
    settings,
    image: createImage(scope, settings, props.place, { ...props, resources }),
    role,
    tableName: resources.table.tableName,
    signer: namedArn(scope, 'lambda', home, 'function', certifierName(cluster)),
  });
  // Members need the rules of their security group to leave.
  group.node.addDependency(role, props.network.vpc, props.network.securityGroup);
  // The status still reaches the agents after a deletion has failed for their disks.
  setCapacity(group, { ...props, resources }).node.addDependency(document, queries);
  return { document, role, group };
}

/**
 * Returns the capacity of a region's group. In one region, it allows one additional instance, because a replacement
 * joins before the old instance leaves. In two regions, state machines move members between the groups.
 * @param least minimum number of members in the region
 */
export function capacityOf({ regions, members }: Settings, desired: number, least: number): Capacity {
  if (regions === undefined) return { least: members, desired, most: members + 1 };
  return { least, desired, most: mostMembers + 1 };
}

/** Permissions of the agents for an adopted cluster. */
function grantForAdoption(role: Role, { adopt, legacyNames }: Settings): void {
  if (adopt?.secretArn !== undefined)
    role.addToPrincipalPolicy(
      new PolicyStatement({ actions: ['secretsmanager:GetSecretValue'], resources: [adopt.secretArn] }),
    );
  if (legacyNames === undefined) return;
  const { domain, hostedZoneId: resourceName } = legacyNames;
  const zone = Stack.of(role).formatArn({
    service: 'route53',
    region: '',
    account: '',
    resource: 'hostedzone',
    resourceName,
  });
  const names = Object.keys(oldNameTypes).map((label) => `${label}.${domain}`);
  for (const statement of statementsForNames(zone, names, Object.values(oldNameTypes), ['CREATE', 'UPSERT', 'DELETE']))
    role.addToPrincipalPolicy(statement);
}
