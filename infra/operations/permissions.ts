/** Permissions of the tasks. Every wildcard has a reason, which is also the reason for the cdk-nag suppression. */

import { ArnFormat, type Stack } from 'aws-cdk-lib';
import type { ITable } from 'aws-cdk-lib/aws-dynamodb';
import { PolicyStatement, type PolicyStatementProps } from 'aws-cdk-lib/aws-iam';
import type { IHostedZone } from 'aws-cdk-lib/aws-route53';
import { Bucket, type IBucket } from 'aws-cdk-lib/aws-s3';
import type { AdoptSetting } from '#etcd/adoption.ts';
import { groupNameOf } from '../../agent/protocol.ts';
import type { Permission } from '../../tasks/operations.ts';
import { bucketName, documentName, machineName, tableName } from '../names.ts';
import type { AcceptedWildcard } from './wildcards.ts';

/** Resources to which permissions refer, in any region. */
export interface Resources {
  readonly cluster: string;
  /** Table in the home region. */
  readonly table: RecordTable;
  /** Bucket in the home region. */
  readonly bucket: Pick<IBucket, 'bucketName' | 'bucketArn' | 'arnForObjects'>;
  /** Bucket with the archive of another cluster, from which this one is created. */
  readonly source?: string;
  /** The setting `adopt`. */
  readonly adopt?: AdoptSetting | undefined;
  /** Only present in the stack of the home region. Its id is unknown elsewhere before the deployment. */
  readonly hostedZone?: Pick<IHostedZone, 'hostedZoneArn'>;
  /** Regions of the cluster, the home region first. */
  readonly regions: readonly string[];
  /** Stack with the roles that get the permissions. */
  readonly scope: Stack;
}

export type RecordTable = Pick<ITable, 'tableName' | 'tableArn'>;

/**
 * Returns the home region's resources by name, for other stacks and for resources that are created earlier.
 * @param regions the home region first
 */
export function resourcesAtHome(scope: Stack, cluster: string, regions: readonly string[]): Resources {
  const [home = ''] = regions;
  const name = tableName(cluster);
  const tableArn = scope.formatArn({ service: 'dynamodb', region: home, resource: 'table', resourceName: name });
  return {
    cluster,
    table: { tableName: name, tableArn },
    bucket: Bucket.fromBucketName(scope, 'HomeBucket', bucketName(cluster, home, scope)),
    regions,
    scope,
  };
}

export interface Grant {
  readonly statements: readonly PolicyStatement[];
  readonly wildcards: readonly AcceptedWildcard[];
}

/** Returns one statement. @param wildcards in its resources */
export function allowing(statement: PolicyStatementProps, ...wildcards: readonly AcceptedWildcard[]): Grant {
  return { statements: [new PolicyStatement(statement)], wildcards };
}

/** Returns the policy statements for a permission. */
export function grantOf(permission: Permission, resources: Resources): Grant {
  switch (permission) {
    case 'readRecord':
      return ownItems(resources, 'dynamodb:GetItem');
    case 'writeRecord':
      return ownItems(resources, 'dynamodb:PutItem');
    case 'updateRecord':
      return ownItems(resources, 'dynamodb:UpdateItem');
    case 'protectTable':
      return allowing({ actions: ['dynamodb:UpdateTable'], resources: [resources.table.tableArn] });
    case 'describeGroup':
      return onAnything(
        "Auto Scaling's Describe calls do not support resource-level permissions.",
        'autoscaling:DescribeAutoScalingGroups',
      );
    case 'describeInstances':
      return onAnything("EC2's Describe calls do not support resource-level permissions.", 'ec2:DescribeInstances');
    case 'describeNetworks':
      return networksOf(resources);
    case 'sendCommand':
      return joined(
        toOwnInstances(resources),
        onAnything('Invocations have no ARN.', 'ssm:GetCommandInvocation'),
        // The region of an instance is determined from its Auto Scaling group.
        ...(resources.regions.length === 1 ? [] : [grantOf('describeGroup', resources)]),
      );
    case 'describeRotations':
      return ofMachine(resources, 'RotateInstances', 'states:DescribeExecution');
    case 'describeUpgrades':
      return ofMachine(resources, 'RollingUpgrade', 'states:DescribeExecution');
    case 'describeMigrations':
      return ofMachine(resources, 'MigrateToTls', 'states:DescribeExecution');
    case 'describeAuthorityRotations':
      return ofMachine(resources, 'RotateCertificateAuthority', 'states:DescribeExecution');
    case 'describeRecoveries':
      return ofMachine(resources, 'RecoverCluster', 'states:DescribeExecution');
    case 'describeAdoptions':
      return ofMachine(resources, 'AdoptCluster', 'states:DescribeExecution');
    case 'changeOldGroup':
      return oldGroupOf(resources);
    case 'describeRegionChanges':
      return resources.regions.length === 1
        ? joined()
        : ofMachine(resources, 'MultiregionMigration', 'states:DescribeExecution');
    case 'listReleases':
      return listing(resources, 'releases/*');
    case 'storeReleases':
      return ofObjects(
        resources,
        ['releases'],
        's3:PutObject',
        'The key of a release contains its version and architecture.',
      );
    case 'readArchive':
      return joined(
        listing(resources, 'base/*', 'log/*'),
        ofObjects(
          resources,
          // A restore test runs the release that wrote the archive.
          ['backups', 'base', 'data', 'log', 'releases'],
          's3:GetObject',
          'The archive and the stored data have many objects.',
        ),
      );
    case 'readSource':
      return sourceOf(resources);
    case 'removeBackups':
      // Deletes no versions: a deleted object can be brought back until the bucket's lifecycle removes it.
      return joined(
        listing(resources, 'backups/*', 'data/*'),
        ofObjects(resources, ['backups', 'base', 'data', 'log'], 's3:DeleteObject', 'The archive has many objects.'),
      );
    case 'storeData':
      return ofObjects(resources, ['data'], 's3:PutObject', 'Instances read the data of a recovered cluster here.');
    case 'keepData':
      return ofObjects(resources, ['backups'], 's3:PutObject', 'The data that a recovery replaces is kept here.');
    case 'setCapacity':
      return ofGroups(resources, resources.regions, 'autoscaling:SetDesiredCapacity');
    case 'terminateInstances':
      return ofGroups(resources, resources.regions, 'autoscaling:TerminateInstanceInAutoScalingGroup');
    case 'terminateMembers':
      return ofInstances(resources, 'ec2:TerminateInstances', 'ec2:ResourceTag');
    case 'suspendProcesses':
      return ofGroups(resources, resources.regions, 'autoscaling:SuspendProcesses');
    case 'resumeProcesses':
      return ofGroups(resources, resources.regions, 'autoscaling:ResumeProcesses');
  }
}

/** Permissions for the group in the setting `adopt`. Only CloudFormation can set the tag with the name of a stack. */
function oldGroupOf({ adopt: { stack, group } = { endpoints: [] }, scope }: Resources): Grant {
  if (stack === undefined && group === undefined) return joined();
  const arn = scope.formatArn({
    ...{ service: 'autoscaling', resource: 'autoScalingGroup', arnFormat: ArnFormat.COLON_RESOURCE_NAME },
    resourceName: `*:autoScalingGroupName/${group ?? '*'}`,
  });
  const conditions = { StringEquals: { 'autoscaling:ResourceTag/aws:cloudformation:stack-name': stack } };
  const actions = ['SuspendProcesses', 'ResumeProcesses', 'UpdateAutoScalingGroup'].map((one) => `autoscaling:${one}`);
  return allowing(
    { actions, resources: [arn], ...(stack && { conditions }) },
    {
      resource: /^Resource::arn:<AWS::Partition>:autoscaling:.*:autoScalingGroup:\*:autoScalingGroupName\//,
      reason: "Auto Scaling adds a unique id to the old group's ARN. The statement checks its name or its stack.",
    },
  );
}

/** Permissions to read the archive in the setting `restoreFrom`. */
function sourceOf({ source, scope }: Resources): Grant {
  if (source === undefined) return joined();
  const bucket = scope.formatArn({ service: 's3', region: '', account: '', resource: source });
  const reason = 'The archive has many objects.';
  return joined(
    allowing({ actions: ['s3:ListBucket'], resources: [bucket] }),
    allowing(
      { actions: ['s3:GetObject'], resources: ['base', 'log'].map((folder) => `${bucket}/${folder}/*`) },
      { resource: /:s3:::.+\/(base|log)\/\*$/, reason },
    ),
  );
}

/** Permissions to read the networks of both regions. */
function networksOf({ hostedZone }: Resources): Grant {
  if (hostedZone === undefined) throw new Error('the networks between regions can only be read from the home region');
  return joined(
    onAnything(
      "EC2's Describe calls do not support resource-level permissions.",
      'ec2:DescribeVpcs',
      'ec2:DescribeSubnets',
      'ec2:DescribeRouteTables',
      'ec2:DescribeVpcPeeringConnections',
      'ec2:DescribeSecurityGroups',
      'ec2:DescribeLaunchTemplateVersions',
    ),
    allowing({ actions: ['route53:GetHostedZone'], resources: [hostedZone.hostedZoneArn] }),
  );
}

/** Permissions for executions of one of the cluster's state machines. */
export function ofMachine({ cluster, scope }: Resources, machine: string, ...actions: string[]): Grant {
  const executions = scope.formatArn({
    service: 'states',
    resource: 'execution',
    resourceName: `${machineName(cluster, machine)}:*`,
    arnFormat: ArnFormat.COLON_RESOURCE_NAME,
  });
  return allowing(
    { actions, resources: [executions] },
    {
      resource: new RegExp(`^Resource::arn:<AWS::Partition>:states:.*:execution:${machineName(cluster, machine)}:\\*$`),
      reason: 'The names of executions are not known at deployment.',
    },
  );
}

/**
 * Permissions for the cluster's groups. Both name and tag are checked, because other groups in the account could have
 * one of them.
 */
export function ofGroups({ cluster, scope }: Resources, regions: readonly string[], ...actions: string[]): Grant {
  const resources = regions.map((region) =>
    scope.formatArn({
      service: 'autoscaling',
      region,
      resource: 'autoScalingGroup',
      resourceName: `*:autoScalingGroupName/${groupNameOf(cluster)}`,
      arnFormat: ArnFormat.COLON_RESOURCE_NAME,
    }),
  );
  const conditions = { StringEquals: { 'autoscaling:ResourceTag/etcd-appliance:cluster': cluster } };
  return allowing(
    { actions, resources, conditions },
    {
      resource: /^Resource::arn:<AWS::Partition>:autoscaling:.*:autoScalingGroup:\*:autoScalingGroupName\/[\w-]+$/,
      reason: "Auto Scaling adds a unique id to the group's ARN. The statement checks the cluster's name and tag.",
    },
  );
}

/** Permission for the objects of some folders in the cluster's bucket. */
function ofObjects({ bucket }: Resources, folders: readonly string[], action: string, reason: string): Grant {
  return allowing(
    { actions: [action], resources: folders.map((folder) => bucket.arnForObjects(`${folder}/*`)) },
    ...folders.map((folder) => ({ resource: new RegExp(`^Resource::<Bucket\\w+\\.Arn>/${folder}/\\*$`), reason })),
  );
}

/** Permission to list objects with these prefixes in the cluster's bucket. */
function listing({ bucket }: Resources, ...prefixes: readonly string[]): Grant {
  const conditions = { StringLike: { 's3:prefix': prefixes } };
  return allowing({ actions: ['s3:ListBucket'], resources: [bucket.bucketArn], conditions });
}

/** Permissions for the items of this cluster in the table. */
export function ownItems({ table, cluster }: Resources, ...actions: string[]): Grant {
  return itemsOf(cluster, table, ...actions);
}

/** Permissions for the items of one partition. */
export function itemsOf(partition: string, { tableArn }: RecordTable, ...actions: string[]): Grant {
  const conditions = { 'ForAllValues:StringEquals': { 'dynamodb:LeadingKeys': [partition] } };
  return allowing({ actions, resources: [tableArn], conditions });
}

function toOwnInstances(resources: Resources): Grant {
  const { cluster, regions, scope } = resources;
  const documents = regions.map((region) =>
    scope.formatArn({ service: 'ssm', region, resource: 'document', resourceName: documentName(cluster) }),
  );
  return joined(
    allowing({ actions: ['ssm:SendCommand'], resources: documents }),
    ofInstances(resources, 'ssm:SendCommand', 'ssm:resourceTag'),
  );
}

/** Permission for the instances with the cluster's tag. @param condition key of the service's condition for tags */
function ofInstances({ cluster, regions, scope }: Resources, action: string, condition: string): Grant {
  const resources = regions.map((region) =>
    scope.formatArn({ service: 'ec2', region, resource: 'instance', resourceName: '*' }),
  );
  return allowing(
    {
      actions: [action],
      resources,
      conditions: { StringEquals: { [`${condition}/etcd-appliance:cluster`]: cluster } },
    },
    {
      resource: /^Resource::arn:<AWS::Partition>:ec2:.*:instance\/\*$/,
      reason:
        "Instance ids are not known at deployment. A condition limits access to instances with the cluster's tag.",
    },
  );
}

export function onAnything(reason: string, ...actions: string[]): Grant {
  return allowing({ actions, resources: ['*'] }, { resource: /^Resource::\*$/, reason });
}

/** Combines several grants. */
export function joined(...grants: readonly Grant[]): Grant {
  return {
    statements: grants.flatMap(({ statements }) => statements),
    wildcards: grants.flatMap(({ wildcards }) => wildcards),
  };
}
