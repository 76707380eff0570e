/** Outputs of the home region's stack, for operators and for the commands of this project. */
import { type CfnCustomResource, CfnOutput, type Stack } from 'aws-cdk-lib';
import type { AutoScalingGroup } from 'aws-cdk-lib/aws-autoscaling';
import type { Table } from 'aws-cdk-lib/aws-dynamodb';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import type { IHostedZone } from 'aws-cdk-lib/aws-route53';
import type { Bucket } from 'aws-cdk-lib/aws-s3';
import { type CfnDocument, StringParameter } from 'aws-cdk-lib/aws-ssm';
import { endpointUrls } from '#model/dns/endpointNames.ts';
import { consoleOf, dashboardUrl } from '../monitoring/consoleLinks.ts';
import { outputParameter, queryDocumentName } from '../names.ts';
import type { Network } from '../network/network.ts';
import type { Machines } from '../operations/machines.ts';

export interface ClusterParts {
  readonly cluster: string;
  readonly tls: boolean;
  readonly machines: Machines;
  readonly group: AutoScalingGroup;
  readonly table: Table;
  readonly bucket: Bucket;
  readonly document: CfnDocument;
  readonly signer: IFunction;
  readonly network: Network;
  readonly hostedZone: IHostedZone;
}

/** State machines that operators start. */
const operations = [
  ['ClusterBootstrap', 'creates the cluster'],
  ['RotateInstances', 'replaces the instances'],
  ['RollingUpgrade', 'upgrades etcd'],
  ['Maintenance', 'keeps the image and etcd patched'],
  ['MigrateToTls', 'migrates the members to TLS'],
  ['RotateCertificateAuthority', 'replaces the certificate authority'],
  ['RecoverCluster', 'recovers the cluster, or restores an earlier state'],
  ['RestoreKeys', 'restores single keys'],
  ['TestRestore', 'tests that the archive can be restored'],
  ['Drill', 'causes a failure on purpose'],
  ['MultiregionMigration', 'moves members between the regions'],
  ['AdoptCluster', 'takes over the cluster in the setting adopt'],
] as const;

export function createOutputs(stack: Stack, parts: ClusterParts): void {
  const { cluster, machines, group, table, bucket, document, signer, network, hostedZone } = parts;
  const domain = `${cluster}.${hostedZone.zoneName}`;
  const states = `${consoleOf(stack.region, 'states')}/statemachines/view/${machines.ClusterBootstrap.stateMachineArn}`;
  const rows: readonly (readonly [string, string, string])[] = [
    ['ClusterName', cluster, 'Name of the cluster'],
    ['ClusterBootstrapConsole', states, 'The state machine in the console'],
    ...operations.flatMap(([name, what]) => {
      const machine = machines[name];
      return machine === undefined
        ? []
        : [[`${name}Arn`, machine.stateMachineArn, `State machine that ${what}`] as const];
    }),
    ['GroupName', group.autoScalingGroupName, 'Auto Scaling group of the members'],
    ['TableName', table.tableName, 'DynamoDB table with the cluster record'],
    ['BucketName', bucket.bucketName, 'S3 bucket with the archive, backups, etcd releases and the agent'],
    ['DocumentName', document.ref, 'Run Command document for commands to the agents'],
    ['QueryDocumentName', queryDocumentName(cluster), 'Run Command document that only reads the state of an agent'],
    ['CertificateSigner', signer.functionName, 'Function that signs certificates: etcd-appliance client-certificate'],
    ['HostedZoneName', hostedZone.zoneName, 'Private hosted zone of the cluster'],
    ['DashboardConsole', dashboardUrl(cluster, stack.region), 'Dashboard with alarms, members and operations'],
    ['DiscoveryDomain', domain, 'Domain for clients that find the members with SRV records: --discovery-srv'],
    ['ClientEndpoints', endpointUrls(domain, parts.tls).join(), 'Endpoints that last as long as the cluster'],
    ['SecurityGroupId', network.securityGroup.securityGroupId, 'Security group of the members'],
  ];
  for (const [id, value, description] of rows) new CfnOutput(stack, id, { value, description });
}

/** Outputs that clients need. Terraform and other tools read SSM parameters more easily than the outputs of a stack. */
const forClients = [
  'ClientEndpoints',
  'DiscoveryDomain',
  'SecurityGroupId',
  'CertificateSigner',
  'LoadBalancerName',
  'EndpointServiceName',
];

/** Creates a parameter for each of these outputs that the stack has. */
export function publishOutputs(stack: Stack, cluster: string): void {
  for (const name of forClients) {
    const output = stack.node.tryFindChild(name);
    if (!(output instanceof CfnOutput)) continue;
    const { value: stringValue, description = name } = output;
    new StringParameter(stack, `${name}Parameter`, {
      parameterName: outputParameter(cluster, name),
      stringValue,
      description,
    });
  }
}

/** @param first the custom resource that starts ClusterBootstrap */
export function outputFirstBootstrap(stack: Stack, first: CfnCustomResource): void {
  const execution = first.getAtt('ExecutionArn').toString();
  new CfnOutput(stack, 'WatchBootstrap', {
    value: `${consoleOf(stack.region, 'states')}/v2/executions/details/${execution}`,
    description: 'The execution that creates the cluster, in the console',
  });
  new CfnOutput(stack, 'FirstExecutionArn', { value: execution, description: 'ARN of that execution' });
}
