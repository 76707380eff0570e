/** The construct in an app. test/cluster/deployment/package.long.test.ts deploys one. */

import { expect, test } from '@jest/globals';
import { App, CfnOutput, Stack, Stage } from 'aws-cdk-lib';
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions';
import { type IVpc, Peer, SecurityGroup, Vpc } from 'aws-cdk-lib/aws-ec2';
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { bundlesContext } from '../../../../infra/cdk/operations/builtBundles.ts';
import { buildBundles } from '../../../../infra/cdk/operations/bundles.ts';
import { operatorPolicy } from '../../../../infra/cdk/operatorPolicies.ts';
import { EtcdCluster, type EtcdClusterProps } from '../../../../infra/etcdCluster.ts';
import { evaluate } from '../../../../infra/local/aws/cloudformation/intrinsics.ts';
import { statementsIn } from '../../../../infra/local/aws/iam/policy.ts';
import { newFolder } from '../../../folders.ts';

const bundles = newFolder();
buildBundles(bundles);

function shop() {
  const app = new App({ outdir: newFolder(), context: { [bundlesContext]: bundles } });
  const stack = new Stack(new Stage(app, 'Production'), 'Shop', { env: { region: 'eu-west-3' } });
  const role = new Role(stack, 'Role', { assumedBy: new ServicePrincipal('ecs-tasks.amazonaws.com') });
  return { stack, role, vpc: new Vpc(stack, 'Vpc') as IVpc };
}

test('the cluster has its own stack, to which the stack of its clients does not refer', () => {
  const { stack, role, vpc } = shop();
  const client = new SecurityGroup(stack, 'Client', { vpc, allowAllOutbound: false });
  const etcd = new EtcdCluster(stack, 'Orders', {
    cluster: 'orders',
    vpc,
    metricsClients: [client],
    loadBalancer: true,
  });
  etcd.connections.allowDefaultPortFrom(client);
  for (const name of ['shop', 'shop', 'sh-op']) etcd.grantClientCertificate(role, name);
  expect([etcd.stack.stackName, etcd.stack.region, etcd.discoveryDomain]).toEqual([
    'etcd-orders',
    'eu-west-3',
    'orders.etcd-orders.internal',
  ]);
  const later = new Stack(Stage.of(stack), 'Service', { env: { region: 'eu-west-3' } });
  new SecurityGroup(later, 'Client', { vpc }).connections.allowToDefaultPort(etcd);
  new CfnOutput(later, 'Endpoint', { value: etcd.loadBalancerDnsName ?? '' });
  const own = Template.fromStack(etcd.stack);
  own.resourceCountIs('AWS::EC2::VPC', 0);
  own.resourcePropertiesCountIs('AWS::Lambda::Alias', { Name: 'shop' }, 1);
  own.hasResourceProperties('Custom::ClusterSettings', { Monitoring: '{"metrics":true}' });
  own.resourcePropertiesCountIs('AWS::EC2::SecurityGroupEgress', { ToPort: 2379 }, 2);
  own.resourcePropertiesCountIs('AWS::EC2::SecurityGroupIngress', { ToPort: 9379 }, 1);
  Template.fromStack(later).resourcePropertiesCountIs('AWS::EC2::SecurityGroupIngress', { ToPort: 2379 }, 2);
  Annotations.fromStack(stack).hasWarning('*', Match.stringLikeRegexp('in 2 availability zones'));
  expect(stack.dependencies).toEqual([]);
  expect(later.dependencies).toContain(etcd.stack);
  expect(JSON.stringify(Template.fromStack(stack))).toContain(':function:etcd-orders-client-certifier:shop"');

  expect(() => new EtcdCluster(stack, 'Again', { cluster: 'orders', vpc })).toThrow('as in another EtcdCluster');
  for (const name of ['a.b', '42', 'etcd-appliance-agent'])
    expect(() => etcd.grantClientCertificate(role, name)).toThrow(`the name of a client certificate is ${name}`);
});

test.each([
  ['grantOperatorRead', 'read'],
  ['grantOperate', 'operate'],
] as const)('%s gives the policy %s, and no stack gets a managed policy or a cycle', (method, access) => {
  const { stack, role, vpc } = shop();
  const etcd = new EtcdCluster(stack, 'Orders', { cluster: 'orders', vpc });
  expect(etcd[method](role).success).toBe(true);
  const [{ Properties } = {}] = Object.values(Template.fromStack(stack).findResources('AWS::IAM::Policy'));
  const pseudo = { 'AWS::Partition': 'aws', 'AWS::AccountId': '123456789012' };
  const unexpected = (id: string) => `a reference to ${id}`;
  const references = { reference: unexpected, attribute: unexpected, imported: unexpected };
  const granted = evaluate(Properties.PolicyDocument, { pseudo, parameters: {}, zones: [], ...references });
  const place = { partition: 'aws', account: '123456789012', regions: ['eu-west-3'], hostedZoneId: undefined } as const;
  expect(statementsIn(granted)).toEqual(statementsIn(operatorPolicy(access, { cluster: 'orders', ...place })));
  expect(stack.dependencies).toEqual([]);
  Template.fromStack(etcd.stack).resourceCountIs('AWS::IAM::ManagedPolicy', 0);
  expect(() => etcd[method](vpc as never)).toThrow('the grantee has no IAM principal');
});

test.each<[EtcdClusterProps, string]>([
  [{ vpcId: 'vpc-12345678' }, 'vpcId is set together with vpc'],
  [{ cluster: 'orders', restoreFrom: { cluster: 'orders' } }, 'has no env'],
  [{ copyRegion: 'eu-west-3' }, 'the home region of the cluster'],
  [{ members: 4 as 3 }, 'members is 4; allowed: 1, 3, 5 or 7'],
  [{ loadBalancer: true, memberHealthyTimeoutSeconds: 309 }, 'allowed: 310 or more'],
  [{ endpointServicePrincipals: ['arn:aws:iam::123456789012:root'] }, 'only if loadBalancer and tls are true'],
  [{ loadBalancer: true, endpointServicePrincipals: ['*'] }, 'endpointServicePrincipals.0 is "*"'],
  [{ tracing: { address: 'http://collector' } }, 'tracing.address is "http://collector"; allowed: HOST:PORT'],
])('%j is refused', (props, text) => {
  const { stack, vpc } = shop();
  expect(() => new EtcdCluster(stack, 'Orders', { vpc, ...props })).toThrow(text);
});

test('members with public addresses admit no public block', () => {
  const props = { preset: 'small', cidr: '198.18.0.0/16', clientCidrs: ['10.0.0.0/8', '198.18.9.0/24'] } as const;
  const { connections } = new EtcdCluster(shop().stack, 'Etcd', props);
  expect(() => connections.allowDefaultPortFrom(Peer.anyIpv4())).toThrow('0.0.0.0/0 could reach them');
  const open = { ...props, metricsCidrs: ['172.0.0.0/8'] };
  expect(() => new EtcdCluster(shop().stack, 'Etcd', open)).toThrow('172.0.0.0/8 could reach them');
});

const outsideAlarmTopicArn = 'arn:aws:sns:us-east-1:123456789012:pager';

test('an alarm in us-east-1 watches the home region, and a copy in the second region gets advice', () => {
  const regions = [
    { region: 'eu-west-1', members: 3 },
    { region: 'eu-central-1', members: 2 },
  ] as const;
  const props = { regions, copyRegion: 'eu-central-1', outsideAlarmTopicArn, cloudWatch: 'minimal' } as const;
  const { stack } = new EtcdCluster(shop().stack, 'Etcd', props);
  const watch = Stage.of(stack)?.node.findChild('etcd-etcd-watch-eu-west-1') as Stack;
  const [atHome, outside] = [Template.fromStack(stack), Template.fromStack(watch)];
  expect([watch.region, watch.dependencies.includes(stack)]).toEqual(['us-east-1', true]);
  const [[id, check] = []] = Object.entries(outside.findResources('AWS::Route53::HealthCheck'));
  const config = check?.Properties.HealthCheckConfig;
  expect(config).toMatchObject({ AlarmIdentifier: { Region: 'eu-west-1' }, InsufficientDataHealthStatus: 'Unhealthy' });
  atHome.hasResourceProperties('AWS::CloudWatch::Alarm', {
    AlarmName: config.AlarmIdentifier.Name,
    MetricName: 'HasLeader',
    Dimensions: [{ Name: 'Cluster', Value: 'etcd' }],
    DatapointsToAlarm: Match.absent(),
  });
  atHome.hasResourceProperties('Custom::ClusterSettings', { OnlyMetrics: Match.stringLikeRegexp('HasLeader') });
  outside.hasResourceProperties('AWS::CloudWatch::Alarm', {
    Dimensions: [{ Name: 'HealthCheckId', Value: { Ref: id } }],
    TreatMissingData: 'breaching',
    AlarmActions: [outsideAlarmTopicArn],
    // The commands of its section in the runbook use these variables.
    AlarmDescription: Match.stringLikeRegexp('export CLUSTER=etcd AWS_REGION=eu-west-1 '),
  });
  Annotations.fromStack(stack).hasInfo('*', Match.stringLikeRegexp('copyRegion is eu-central-1.*Prefer'));
});

test.each([
  [{ region: 'us-east-1' }, 'would be lost with the home region'],
  [{}, 'the home region is not known'],
])('the outside alarm is refused in %j', (env, text) => {
  const stack = new Stack(Stage.of(shop().stack), 'Other', { env });
  expect(() => new EtcdCluster(stack, 'Etcd', { outsideAlarmTopicArn })).toThrow(text);
});
