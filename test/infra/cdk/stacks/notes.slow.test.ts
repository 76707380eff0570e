/** What the synthesis grants or tells the operator about keys, alarms, subnets, rules, tags and the ends of platforms. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { App, Stack, Tags } from 'aws-cdk-lib';
import { Alarm, Metric } from 'aws-cdk-lib/aws-cloudwatch';
import { type IVpc, SecurityGroup, SubnetType, Vpc } from 'aws-cdk-lib/aws-ec2';
import { Key } from 'aws-cdk-lib/aws-kms';
import { Topic } from 'aws-cdk-lib/aws-sns';
import { bundlesContext } from '../../../../infra/cdk/operations/builtBundles.ts';
import { buildBundles } from '../../../../infra/cdk/operations/bundles.ts';
import { parseSettings } from '../../../../infra/cdk/settings/settings.ts';
import { EtcdCluster, type EtcdClusterProps } from '../../../../infra/etcdCluster.ts';
import { newFolder } from '../../../folders.ts';
import { adopting, ingressRules, ofType, propertiesOf, type Template } from '../synthesized.ts';

const bundles = newFolder();
buildBundles(bundles);
afterEach(() => void jest.restoreAllMocks());

function synthesizeOn(day: string, chooseProps: (stack: Stack) => EtcdClusterProps) {
  jest.spyOn(Date, 'now').mockReturnValue(Date.parse(day));
  const app = new App({ outdir: newFolder(), context: { [bundlesContext]: bundles } });
  const stack = new Stack(app, 'Shop', { env: { account: '123456789012', region: 'eu-west-1' } });
  new Topic(stack, 'Topic');
  new EtcdCluster(stack, 'Etcd', chooseProps(stack));
  const assembly = app.synth();
  const messages = assembly.stacks.flatMap((one) => one.messages.map(({ level, entry }) => `${level} ${entry.data}`));
  const [own, cluster] = [assembly.getStackByName('Shop'), assembly.getStackByName('etcd-etcd')];
  return { assembly, own, cluster, messages: messages.filter((text) => text.includes('etcd-appliance')) };
}

test('a key of the app allows Auto Scaling without naming its role as a principal, and its stack stays first', () => {
  const { own, messages } = synthesizeOn('2027-01-01', (stack) => ({ volumeKeyArn: new Key(stack, 'Key') }));
  const keys = ofType(own.template as Template, 'AWS::KMS::Key');
  const [, ...added] = keys.flatMap(([, { Properties }]) => Properties.KeyPolicy.Statement);
  expect(added.flatMap(({ Action }: { Action: string[] }) => Action)).toEqual(
    expect.arrayContaining(['kms:Decrypt', 'kms:GenerateDataKey*', 'kms:CreateGrant']),
  );
  for (const { Principal, Condition } of added) {
    expect(Principal).toEqual({ AWS: '*' });
    expect(JSON.stringify(Condition.StringEquals['aws:PrincipalArn'])).toMatch(
      /AccountId.*AWSServiceRoleForAutoScaling/,
    );
  }
  expect(own.dependencies.map(({ id }) => id)).not.toContain('etcd-etcd');
  expect(messages).toEqual([]);
});

test('an imported key and the near ends get notes, which --strict allows, and lambdaRuntime changes every function', () => {
  const arn = 'arn:aws:kms:eu-west-1:123456789012:key/1234abcd-12ab-34cd-56ef-1234567890ab';
  const { cluster, messages } = synthesizeOn('2029-01-01', (stack) => ({
    volumeKeyArn: Key.fromKeyArn(stack, 'Key', arn),
    lambdaRuntime: 'nodejs28.x',
  }));
  expect(messages).toEqual([
    expect.stringMatching(/^info .*volumeKeyArn.*key-for-volumes/),
    expect.stringMatching(/^info .*Node 24.* ended on 2028-04-30/),
    expect.stringMatching(/^info .*Amazon Linux 2023 ends on 2029-06-30/),
  ]);
  const runtimes = ofType(cluster.template as Template, 'AWS::Lambda::Function').map(
    ([, one]) => one.Properties.Runtime,
  );
  expect(new Set(runtimes)).toEqual(new Set(['nodejs28.x']));
});

test('alarms of another region or account get notes', () => {
  const buildArn = (place: string) => `arn:aws:cloudwatch:${place}:alarm:errors`;
  const metric = new Metric({ namespace: 'Shop', metricName: 'Errors' });
  const createAlarm = (stack: Stack) =>
    new Alarm(stack, 'Errors', { alarmName: 'errors', metric, threshold: 1, evaluationPeriods: 1 });
  const { messages } = synthesizeOn('2027-01-01', (stack) => ({
    upgradeAlarms: [
      buildArn('eu-west-3:123456789012'),
      Alarm.fromAlarmArn(stack, 'Imported', buildArn('eu-west-1:210987654321')),
      createAlarm(new Stack(stack.node.root, 'Far', { env: { account: stack.account, region: 'us-west-2' } })),
      createAlarm(stack),
      buildArn('eu-west-1:123456789012'),
      'errors',
    ],
  }));
  expect(messages).toEqual([
    expect.stringMatching(/^info .*upgradeAlarms.0 .*eu-west-3/),
    expect.stringMatching(/^info .*upgradeAlarms.1 .*210987654321/),
    expect.stringMatching(/^info .*upgradeAlarms.2 .*us-west-2/),
  ]);
});

test('the health check gets as many tags as Route 53 takes, its alarm gets all, and a note names the others', () => {
  const { assembly, messages } = synthesizeOn('2027-01-01', () => ({
    hostedZone: { name: 'shop.internal', id: 'Z0123456789ABC' },
    outsideAlarmTopicArn: 'arn:aws:sns:us-east-1:123456789012:pager',
    tags: Object.fromEntries([...'abcdefghijkl'].map((key) => [key, 'value'])),
  }));
  const { template, tags } = assembly.getStackByName('etcd-etcd-watch-eu-west-1');
  expect(propertiesOf(template, 'AWS::Route53::HealthCheck')[0]?.HealthCheckTags).toHaveLength(10);
  expect(Object.keys(tags)).toHaveLength(10);
  expect(propertiesOf(template, 'AWS::CloudWatch::Alarm')[0]?.Tags).toHaveLength(12);
  expect(messages).toEqual([expect.stringMatching(/^info .* k, l/)]);
});

const createPublicVpc = (stack: Stack): IVpc =>
  new Vpc(stack, 'Vpc', { subnetConfiguration: [{ name: 'Public', subnetType: SubnetType.PUBLIC }] }) as IVpc;

test('public subnets, and more rules and tags than the settings show, get notes', () => {
  const { cluster, messages } = synthesizeOn('2027-01-01', (stack) => {
    for (const key of 'abcdefghijklmno') Tags.of(stack.node.root).add(key, 'value');
    const vpc = createPublicVpc(stack);
    return {
      vpc,
      vpcSubnets: { subnetType: SubnetType.PUBLIC },
      adopt: adopting.adopt,
      clientCidrs: [vpc.vpcCidrBlock, ...Array.from({ length: 49 }, (_, index) => `10.8.${index}.0/24`)],
      clientSecurityGroups: [new SecurityGroup(stack, 'Client', { vpc })],
    };
  });
  expect(messages).toEqual([
    expect.stringMatching(/^info .*public subnets/),
    expect.stringMatching(`^info .* ${ingressRules(cluster.template).length} inbound rules`),
    expect.stringMatching(/^info .*hosted zone gets 15 tags/),
  ]);
});

test.each([{}, { subnetIds: ['subnet-12345678'] }])('no refusal advises the subnets of a public VPC: %j', (props) => {
  expect(() => synthesizeOn('2027-01-01', (stack) => ({ vpc: createPublicVpc(stack), ...props }))).toThrow(
    /^(?!.*vpcSubnets).*private subnets/,
  );
});

test('lambdaRuntime takes ordinary spellings, and no runtime that is too old', () => {
  for (const lambdaRuntime of ['26', 'Node 26', 'nodejs26'])
    expect(parseSettings({ lambdaRuntime }).lambdaRuntime).toBe('nodejs26.x');
  expect(() => parseSettings({ lambdaRuntime: 'nodejs20.x' })).toThrow(/lambdaRuntime.*allowed: nodejs24\.x/);
});
