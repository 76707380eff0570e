/** The preflight resource with its SDK clients, against the local AWS: which updates it allows. */
import { afterAll, afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { saveStack, stackOf } from '../../../infra/local/aws/cloudformation/stacks.ts';
import { documents } from '../../../infra/local/aws/wire/documents.ts';
import type { CustomResourceEvent } from '../../../tasks/deploy/respond.ts';
import { fakeOnly, skipTimers } from '../../fakes/time.ts';
import { createGroup, openCustomResource, openTasksAws, putItem, type TasksAws } from '../localTasks.ts';

const [west, central] = ['eu-west-1', 'eu-central-1'] as const;
let aws: TasksAws;
const sendEvent = openCustomResource('Custom::Preflight');

beforeAll(async () => {
  aws = await openTasksAws({ CLUSTER: 'etcd', TABLE: 'etcd-etcd', GROUP: 'etcd-etcd', REGIONS: west });
  await aws.localAws.region(central);
});
afterAll(() => aws.close());
afterEach(() => {
  jest.restoreAllMocks();
  jest.useRealTimers();
});

const chosen = 'm6i.large eu-west-1b eu-west-1c';

const properties = {
  Members: '3',
  InstanceTypes: 'm7i-flex.large,m7i.large',
  Architecture: 'x86_64',
  ZoneCount: '2',
};
const send = (
  RequestType: CustomResourceEvent['RequestType'],
  Regions: string,
  more: Readonly<Record<string, string>> = {},
) =>
  sendEvent({
    RequestType,
    PhysicalResourceId: chosen,
    ResourceProperties: { ...properties, Regions, ...more },
  });

const succeeded = { Status: 'SUCCESS', PhysicalResourceId: chosen };
const putSettings = (settings: object) => putItem(aws, 'settings', settings);

test('an update keeps the instance type and zones of the first deployment', async () => {
  expect(await send('Update', west)).toMatchObject({
    ...succeeded,
    Data: { InstanceType: 'm6i.large', Zone1: 'eu-west-1b', Zone2: 'eu-west-1c' },
  });
  const PhysicalResourceId = 'm7i.large eu-west-1b eu-west-1c eu-west-1a';
  const more = { InstanceType: 'm7i.large', ZoneCount: '3' };
  expect(await send('Update', west, more)).toMatchObject({ Status: 'SUCCESS', PhysicalResourceId });
});

test('more members than the quota of vCPUs allows are rejected', async () => {
  aws.localAws.services.account.change({ vCpus: 10 });
  expect(await send('Update', west, { Members: '5' })).toMatchObject({
    Status: 'FAILED',
    Reason: expect.stringContaining(
      'quota of vCPUs of standard instances is 10. 0 are in use, and the cluster needs 12',
    ),
  });
  aws.localAws.services.account.change({ vCpus: 256 });
});

test('the setting adopt can only be removed before or after the adoption', async () => {
  const ResourceProperties = { ...properties, Regions: west };
  const OldResourceProperties = { ...ResourceProperties, Adoption: '{"adopt":{"endpoints":["a"]}}' };
  const remove = () =>
    sendEvent({ RequestType: 'Update', PhysicalResourceId: chosen, ResourceProperties, OldResourceProperties });
  expect(await remove()).toMatchObject(succeeded);
  await putItem(aws, 'adoption', { phase: 'serving' });
  expect(await remove()).toMatchObject({ Status: 'FAILED', Reason: expect.stringContaining('removes adopt') });
  await putItem(aws, 'adoption', { phase: 'adopted' });
  expect(await remove()).toMatchObject(succeeded);
});

test('the data volume is only lowered to a size on which a member can join', async () => {
  const change = (before: number, after: number) =>
    sendEvent({
      RequestType: 'Update',
      PhysicalResourceId: chosen,
      OldResourceProperties: { ...properties, Regions: west, DataVolumeGiB: String(before) },
      ResourceProperties: { ...properties, Regions: west, DataVolumeGiB: String(after) },
    });
  await putItem(aws, 'backup', { last: { at: '2026-12-17T10:00:00Z', bytes: 1e9, databaseBytes: 4e9 } });
  expect(await change(30, 6)).toMatchObject({ Status: 'FAILED', Reason: expect.stringContaining('from 6 to 12') });
  expect(await change(30, 12)).toMatchObject(succeeded);
  expect(await change(6, 6)).toMatchObject(succeeded);
});

const putStatus = (status: 'CREATE_COMPLETE' | 'CREATE_IN_PROGRESS') =>
  saveStack(aws.localAws.context, 'record', { status });

test.each(['Preflight', 'RegionPeering'])(
  'the rollback of a failed creation disables the protection, so that the CDK can delete the stack: %s',
  async (type) => {
    const { context } = aws.localAws;
    saveStack(context, 'record', { status: 'ROLLBACK_IN_PROGRESS', terminationProtection: true });
    const pair = { Regions: `${west},${central}`, VpcIds: 'vpc-a,vpc-b', MemberBlocks: '10.0.0.0/24;10.1.0.0/24' };
    const event = { ResourceType: `Custom::${type}`, ResourceProperties: { ...pair, Cluster: 'etcd' } };
    expect(await sendEvent({ RequestType: 'Delete', ...event })).toMatchObject({ Status: 'SUCCESS' });
    expect(stackOf(context, 'record')?.terminationProtection).toBe(false);
    putStatus('CREATE_COMPLETE');
  },
);

test('only a new stack is refused because of existing resources with its names', async () => {
  const create = { ResourceProperties: { ...properties, Table: 'etcd-etcd' } };
  // The first update of a stack that is older than this resource.
  expect(await sendEvent({ RequestType: 'Create', ...create })).toMatchObject({ Status: 'SUCCESS' });
  putStatus('CREATE_IN_PROGRESS');
  expect(await sendEvent({ RequestType: 'Create', ...create })).toMatchObject({
    Status: 'FAILED',
    Reason: expect.stringContaining('the table etcd-etcd already exists'),
  });
  putStatus('CREATE_COMPLETE');
});

test('the preflight of a new home region refuses what the second region does not offer', async () => {
  putStatus('CREATE_IN_PROGRESS');
  const create = (InstanceType: string) => {
    const home = { ...properties, NatGateways: '2' };
    const Other = JSON.stringify({ ...home, Region: central, InstanceType });
    return sendEvent({ RequestType: 'Create', ResourceProperties: { ...home, Other } });
  };
  expect(await create('x9.large')).toMatchObject({
    Status: 'FAILED',
    Reason: expect.stringContaining('eu-central-1: EC2 does not offer x9.large in this region'),
  });
  expect(await create('m7i.large')).toMatchObject({ Status: 'SUCCESS' });
  putStatus('CREATE_COMPLETE');
});

test('a VPC that does not resolve private names is refused', async () => {
  aws.localAws.services.vpcs.vpcs.put('vpc-2', {
    vpcId: 'vpc-2',
    cidr: '10.9.0.0/16',
    disabled: ['enableDnsHostnames'],
    tags: {},
  });
  expect(await send('Update', west, { VpcId: 'vpc-2' })).toMatchObject({
    Status: 'FAILED',
    Reason: expect.stringContaining('enable its attribute enableDnsHostnames'),
  });
});

test('an instance in a subnet that the settings no longer contain is reported', async () => {
  const placed = {
    instanceId: 'i-9',
    state: 'running',
    instanceType: 'm5.large',
    vpcId: 'vpc-9',
    subnetId: 'subnet-old',
  };
  const rest = { launchedAt: '2026-01-01T00:00:00Z', securityGroupIds: [], tags: { 'etcd-appliance:cluster': 'etcd' } };
  const table = documents<object>(aws.localAws.context.database, 'ec2_instances');
  aws.localAws.services.vpcs.vpcs.put('vpc-9', { vpcId: 'vpc-9', cidr: '10.9.0.0/16', tags: {} });
  table.put('i-9', { ...placed, ...rest });
  expect(await send('Update', west, { VpcId: 'vpc-9', SubnetIds: 'subnet-new' })).toMatchObject({
    Status: 'FAILED',
    Reason: expect.stringContaining('no longer contain subnet-old, the subnets of i-9'),
  });
  expect(await send('Update', west, { VpcId: 'vpc-9', SubnetIds: 'subnet-old,subnet-new' })).toMatchObject(succeeded);
  table.delete('i-9');
});

test('the home region refuses another block for the running instances of the second region', async () => {
  const { context, services } = await aws.localAws.region(central);
  const placed = { instanceId: 'i-8', state: 'running', instanceType: 'm5.large', vpcId: 'vpc-8', subnetId: 'a' };
  const rest = { launchedAt: '2026-01-01T00:00:00Z', securityGroupIds: [] };
  const table = documents<object>(context.database, 'ec2_instances');
  const runFor = (name: string) => table.put('i-8', { ...placed, ...rest, tags: { 'etcd-appliance:cluster': name } });
  services.vpcs.vpcs.put('vpc-8', { vpcId: 'vpc-8', cidr: '10.8.0.0/16', tags: {} });
  const withBlock = (Cidr: string) => ({ ...properties, Other: JSON.stringify({ Region: central, VpcId: '', Cidr }) });
  const update = (block: string) =>
    sendEvent({
      RequestType: 'Update',
      PhysicalResourceId: chosen,
      ResourceProperties: withBlock(block),
      OldResourceProperties: withBlock('10.8.0.0/16'),
    });
  runFor('etcd');
  expect((await update('10.7.0.0/16'))?.Reason).toMatch(/eu-central-1: .*cidr from 10.8.0.0/);
  expect(await update('10.8.0.0/16')).toMatchObject(succeeded);
  runFor('another');
  expect(await update('10.7.0.0/16')).toMatchObject(succeeded);
  table.delete('i-8');
});

test("a VPC with another hosted zone of the cluster's name is refused, in each region", async () => {
  const vpc = { VPCId: 'vpc-1', VPCRegion: west } as const;
  const { zones } = aws.localAws.services.route53;
  const { id } = zones.create({ name: 'etcd.internal', callerReference: 'of the VPC', vpcs: [vpc] });
  const more = { VpcId: 'vpc-1', HostedZoneName: 'etcd.internal' };
  const refused = { Status: 'FAILED', Reason: expect.stringContaining(`{"name": "etcd.internal", "id": "${id}"}`) };
  expect(await send('Update', west, more)).toMatchObject(refused);
  expect(await send('Update', west, { ...more, HostedZoneId: 'Z1' })).toMatchObject(refused);
  expect(await send('Update', west, { ...more, HostedZoneId: id })).toMatchObject(succeeded);
  // The zone that the stack of the home region created.
  await putSettings({ hostedZone: { id, name: 'etcd.internal' } });
  expect(await send('Update', west, more)).toMatchObject(succeeded);
});

test('the plan of the account is read again while the new policy is not in effect', async () => {
  fakeOnly(['Date']);
  skipTimers(2_000);
  const denied = jest.spyOn(globalThis, 'fetch');
  denied.mockResolvedValueOnce(Response.json({ __type: 'AccessDeniedException' }, { status: 400 }));
  aws.localAws.services.account.change({ plan: 'FREE' });
  expect(await send('Update', west, { InstanceType: 'm5.large' })).toMatchObject({
    Status: 'FAILED',
    Reason: expect.stringContaining("the account is on AWS's Free plan"),
  });
  // The response to CloudFormation is the only PUT.
  expect(denied.mock.calls.filter(([, request]) => request?.method !== 'PUT')).toHaveLength(2);
  aws.localAws.services.account.change({ plan: 'PAID' });
});

describe('a deployment that removes a region', () => {
  beforeAll(() => putSettings({ regions: [west, central].map((region) => ({ region, members: 1 })) }));

  test('succeeds if that region has no group', async () => {
    expect(await send('Update', west)).toMatchObject(succeeded);
  });

  test('is rejected while its group has capacity, and succeeds at capacity 0', async () => {
    const other = await aws.localAws.region(central);
    createGroup(other, 1);
    expect(await send('Update', west)).toMatchObject({
      Status: 'FAILED',
      Reason: expect.stringContaining('0 instances and a desired capacity of 1 in eu-central-1'),
    });
    expect((await send('Update', `${west},eu-north-1`))?.Status).toBe('FAILED');
    expect(await send('Update', `${west},${central}`)).toMatchObject(succeeded);
    expect(await send('Delete', west)).toMatchObject(succeeded);
    other.services.autoscaling.updateGroup('etcd-etcd', { desiredCapacity: 0 });
    expect(await send('Update', west)).toMatchObject(succeeded);
  });

  test('is rejected while that region does not respond', async () => {
    const silent = aws.localAws.services.disturbances.add({
      kind: 'error',
      service: 'autoscaling',
      region: central,
      code: 'OptInRequired',
      statusCode: 403,
    });
    expect(await send('Update', west)).toMatchObject({
      Status: 'FAILED',
      Reason: expect.stringMatching(/^OptInRequired/),
    });
    silent.remove();
  });
});
