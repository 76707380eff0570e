/**
 * The hosted zone and the permissions for the cluster's DNS records, for agents and for the custom resource that
 * deletes them.
 */
import { type CfnCustomResource, RemovalPolicy, Stack } from 'aws-cdk-lib';
import type { IVpc } from 'aws-cdk-lib/aws-ec2';
import { PolicyStatement, type Role } from 'aws-cdk-lib/aws-iam';
import { HostedZone, type IHostedZone, PrivateHostedZone } from 'aws-cdk-lib/aws-route53';
import { StringParameter } from 'aws-cdk-lib/aws-ssm';
import { canonicalName } from '#model/dns/dnsNames.ts';
import { clusterDomain, typeOfKind } from '#model/dns/dnsRecords.ts';
import type { ZoneOwner } from '#model/record/clusterSettings.ts';
import type { CustomResources } from '../customResources/customResources.ts';
import { hostedZoneParameter } from '../names.ts';
import { type AcceptedWildcard, acceptWildcards } from '../operations/wildcards.ts';
import type { Settings } from '../settings/settings.ts';

export interface ClusterRecords {
  readonly cluster: string;
  readonly hostedZone: Pick<IHostedZone, 'hostedZoneArn' | 'zoneName'>;
}

/** Returns the private hosted zone: a new one that is associated with the VPC, or an existing one. */
export function createHostedZone(scope: Stack, vpc: IVpc, { hostedZone }: Settings): IHostedZone {
  const { name: zoneName, id: hostedZoneId, retain } = hostedZone;
  if (hostedZoneId !== undefined)
    return HostedZone.fromHostedZoneAttributes(scope, 'HostedZone', { hostedZoneId, zoneName });
  if (!retain) return new PrivateHostedZone(scope, 'HostedZone', { vpc, zoneName });
  // With the comment, the zone itself is updated, whether or not CloudFormation counts a new policy as a change.
  const zone = new PrivateHostedZone(scope, 'HostedZone', {
    vpc,
    zoneName,
    comment: 'Outlasts the stack that created it',
  });
  zone.applyRemovalPolicy(RemovalPolicy.RETAIN_ON_UPDATE_OR_DELETE);
  return zone;
}

export function getZoneOwner({ hostedZone: { id, retain } }: Settings): ZoneOwner {
  if (id !== undefined) return 'operator';
  return retain ? 'retained' : 'stack';
}

/**
 * Publishes the zone's id to the stack that connects the regions. It is a parameter, because an export cannot change
 * while it is used.
 */
export function publishHostedZone(scope: Stack, cluster: string, { hostedZoneId }: IHostedZone): void {
  new StringParameter(scope, 'HostedZoneId', {
    parameterName: hostedZoneParameter(cluster),
    stringValue: hostedZoneId,
    description: `Private hosted zone of the etcd cluster ${cluster}`,
  });
}

/** Lets agents change the cluster's records, and see when the name servers have a change. */
export function grantRecords(role: Role, records: ClusterRecords): void {
  for (const statement of recordStatements(records, ['CREATE', 'UPSERT', 'DELETE']))
    role.addToPrincipalPolicy(statement);
  role.addToPrincipalPolicy(readingChanges(Stack.of(role)));
  acceptWildcards(role, [anyChange]);
}

function readingChanges(scope: Stack): PolicyStatement {
  const changes = { service: 'route53', region: '', account: '', resource: 'change', resourceName: '*' };
  return new PolicyStatement({ actions: ['route53:GetChange'], resources: [scope.formatArn(changes)] });
}

const anyChange: AcceptedWildcard = {
  resource: /^Resource::arn:<AWS::Partition>:route53:::change\/\*$/,
  reason: 'Each change has a new id, which only gives access to its status.',
};

/**
 * Grants the same permissions to instances in the second region. The policy must be in the stack of the role, because a
 * policy of another stack would prevent the deletion of the role (IAM: DeleteRole). The id of a new zone is not known
 * there.
 */
export function grantRecordsElsewhere(role: Role, cluster: string, { hostedZone }: Settings): void {
  const { name: zoneName, id = '*' } = hostedZone;
  const arn = { service: 'route53', region: '', account: '', resource: 'hostedzone', resourceName: id };
  const zone = { hostedZoneArn: Stack.of(role).formatArn(arn), zoneName };
  grantRecords(role, { cluster, hostedZone: zone });
  acceptWildcards(role, [
    {
      resource: /^Resource::arn:<AWS::Partition>:route53:::hostedzone\/\*$/,
      reason:
        "The home region creates the zone, and a template cannot refer to another region. The policy allows reading all zones, but only changes to the cluster's names. With the setting hostedZone.id, it is limited to one zone.",
    },
  ]);
}

/**
 * Returns permissions to read the hosted zone, and to change `CLUSTER.ZONE` and the names below it with the cluster's
 * record types. Route 53 compares names in lower case without the final dot (AWS: Using IAM policy conditions for fine-grained
 * access control).
 */
export function recordStatements(
  { cluster, hostedZone }: ClusterRecords,
  actions: readonly ('CREATE' | 'UPSERT' | 'DELETE')[],
): readonly PolicyStatement[] {
  const domain = clusterDomain(cluster, hostedZone.zoneName).slice(0, -1);
  return statementsForNames(hostedZone.hostedZoneArn, [domain, `*.${domain}`], Object.values(typeOfKind), actions);
}

/** Returns permissions to read a hosted zone, and to change the names that match one of the patterns. */
export function statementsForNames(
  zoneArn: string,
  patterns: readonly string[],
  types: readonly string[],
  actions: readonly string[],
): readonly PolicyStatement[] {
  const reading = new PolicyStatement({ actions: ['route53:ListResourceRecordSets'], resources: [zoneArn] });
  return [reading, changing(zoneArn, patterns, types, actions)];
}

function changing(
  zoneArn: string,
  patterns: readonly string[],
  types: readonly string[],
  actions: readonly string[],
): PolicyStatement {
  const names = 'route53:ChangeResourceRecordSetsNormalizedRecordNames';
  return new PolicyStatement({
    actions: ['route53:ChangeResourceRecordSets'],
    resources: [zoneArn],
    conditions: {
      // Without this condition, a request without names would match.
      Null: { [names]: 'false' },
      'ForAllValues:StringLike': { [names]: [...patterns] },
      'ForAllValues:StringEquals': {
        'route53:ChangeResourceRecordSetsRecordTypes': [...new Set(types)].sort(),
        'route53:ChangeResourceRecordSetsActions': [...actions],
      },
    },
  });
}

function associating({ hostedZoneArn }: IHostedZone): PolicyStatement {
  const actions = ['GetHostedZone', 'AssociateVPCWithHostedZone', 'DisassociateVPCFromHostedZone'];
  return new PolicyStatement({ actions: actions.map((action) => `route53:${action}`), resources: [hostedZoneArn] });
}

/**
 * Removes the cluster's records when the stack is deleted. CloudFormation deletes resources in the reverse order of
 * their dependencies. The hosted zone is deleted after this resource, which refers to it. The instances' group must
 * depend on this resource, so that no agent writes the records again.
 * @param records with `vpc`, the resource associates the zone with this VPC, until it is deleted if the stack created
 * it. With `negativeTtlSeconds`, it lowers the time for which resolvers remember absent names of the zone
 */
export function removeRecordsOnDeletion(
  scope: Stack,
  create: CustomResources,
  records: ClusterRecords & {
    readonly hostedZone: IHostedZone;
    readonly vpc?: { readonly id: string; readonly isOwn: boolean };
    readonly negativeTtlSeconds?: number;
    readonly takesOverNames?: boolean;
  },
): CfnCustomResource {
  const { cluster, hostedZone, vpc, negativeTtlSeconds, takesOverNames } = records;
  const apex = canonicalName(hostedZone.zoneName).slice(0, -1);
  return create('ClusterRecords', {
    properties: {
      HostedZoneId: hostedZone.hostedZoneId,
      HostedZoneName: hostedZone.zoneName,
      Cluster: cluster,
      ...(takesOverNames && { TakeOverNames: 'true' }),
      ...(vpc && { VpcId: vpc.id, OwnVpc: String(vpc.isOwn) }),
      ...(negativeTtlSeconds !== undefined && { NegativeTtlSeconds: String(negativeTtlSeconds) }),
    },
    lateGrant: {
      statements: [
        ...recordStatements(records, ['DELETE']),
        ...(vpc === undefined ? [] : [associating(hostedZone)]),
        ...(negativeTtlSeconds === undefined ? [] : [changing(hostedZone.hostedZoneArn, [apex], ['SOA'], ['UPSERT'])]),
        readingChanges(scope),
      ],
      wildcards: [anyChange],
    },
  });
}

/**
 * Returns the seconds for which resolvers may remember that a name does not exist. The agents create the names after the
 * deployment, and Route 53's default would hide them from an early client for 5 minutes.
 */
export function negativeTtlOf({ recordTtlSeconds }: Settings): number {
  return Math.min(recordTtlSeconds, 10);
}
