/** What the preflight resource reads about an account, and in which status of the stack each fact counts. */
import { beforeEach, describe, expect, jest, test } from '@jest/globals';
import { handler } from '../../../tasks/deploy/preflight.ts';
import { stubVariable } from '../../environment.ts';
import {
  answer,
  awsError,
  changes,
  eventOf,
  groupWith,
  home,
  inputsOf,
  pauses,
  recordWith,
  type Script,
  second,
  useScriptedAws,
} from '../scriptedAws.ts';

useScriptedAws();

const types = ['m7i.large', 'm6i.large'];
const zones = ['a', 'b', 'c'];
const hardware = { VCpuInfo: { DefaultVCpus: 2 }, ProcessorInfo: { SupportedArchitectures: ['x86_64'] } };
const noTable = awsError('ResourceNotFoundException');
const inStatus = (StackStatus: string) => ({ DescribeStacks: { Stacks: [{ StackStatus }] } });
const [vCpus, addresses, vpcs] = ['L-1216C47A', 'L-0263D0A3', 'L-F678F1CE'];
const quota = (Value: number, ...codes: string[]) => ({
  GetServiceQuota: ({ QuotaCode = '' }) => ({ Quota: { Value: codes.includes(QuotaCode) ? Value : 100 } }),
});
const withZone = { ListHostedZonesByVPC: { HostedZoneSummaries: [{ Name: 'etcd.internal.', HostedZoneId: 'Z1' }] } };
const inVpc = { VpcId: 'vpc-1', HostedZoneName: 'etcd.internal' };

beforeEach(() => {
  jest.spyOn(globalThis, 'fetch').mockImplementation(async () => Response.json({ accountPlanType: 'PAID' }));
  const offerings = types.flatMap((InstanceType) => zones.map((Location) => ({ InstanceType, Location })));
  answer({
    ...inStatus('CREATE_IN_PROGRESS'),
    DescribeInstanceTypes: { InstanceTypes: types.map((InstanceType) => ({ InstanceType, ...hardware })) },
    DescribeInstanceTypeOfferings: { InstanceTypeOfferings: offerings },
    DescribeAvailabilityZones: { AvailabilityZones: zones.toReversed().map((ZoneName) => ({ ZoneName })) },
    DescribeAddresses: { Addresses: [{}, {}, {}] },
    DescribeVpcs: { Vpcs: [{}, {}, {}, {}] },
    DescribeTable: noTable,
    GetItem: noTable,
    GetBucketLocation: awsError('NoSuchBucket'),
    GetRole: awsError('NoSuchEntityException'),
  });
});

const properties = {
  Members: '3',
  InstanceTypes: 'm7i.large',
  Architecture: 'x86_64',
  ZoneCount: '2',
  NatGateways: '2',
  Table: 'T',
  Bucket: 'B',
  Role: 'R',
  Regions: home,
};
const create = (more = {}) => handler(eventOf('Create', { ...properties, ...more }));
const unnamed = { Table: '', Bucket: '' };
const Other = JSON.stringify({ ...properties, ...unnamed, Region: second });
const roleOfSecond = { GetRole: [awsError('NoSuchEntityException'), {}] };
const group = { AutoScalingGroups: [{ MinSize: 0, MaxSize: 1, DesiredCapacity: 1 }] };
/** The stack of the second region has published its VPC in this home region. */
const deployedFirst = { DescribeAutoScalingGroups: group, GetParameter: { Parameter: { Value: 'vpc-2' } } };

test('a new stack gets the first offered type, and the first zones or those of its subnets', async () => {
  const data = { InstanceType: 'm7i.large', MembersBefore: 'none', Zone1: 'a', Zone2: 'b' };
  expect(await create()).toEqual({ physicalId: 'm7i.large a b', data });
  expect((await create({ Zones: 'c,a,b' })).physicalId).toBe('m7i.large c a b');
  expect(inputsOf('DescribeInstanceTypes')[0]).toEqual({ Filters: [{ Name: 'instance-type', Values: ['m7i.large'] }] });
  expect([inputsOf('ListHostedZonesByVPC'), inputsOf('DescribeVpcAttribute'), changes()]).toEqual([[], [], []]);
});

test('a type on a later page is found', async () => {
  const last = { InstanceTypes: [{ InstanceType: 'm7i.large', ...hardware }] };
  answer({ DescribeInstanceTypes: [{ InstanceTypes: [], NextToken: 'more' }, last] });
  expect((await create()).physicalId).toBe('m7i.large a b');
});

const [natGateways, endpoints] = ['L-FE5A380F', 'L-1B52E74A'];
const inTwoPages = (list: string, ...items: object[]) => [{ NextToken: 'more' }, { [list]: items }];
const gatewayIn = (SubnetId: string, State = 'available') => ({ SubnetId, State });
const shared = { OwnerId: '2' };

test('only what counts toward a quota is counted, on all pages', async () => {
  const subnets = [{ SubnetId: 'own' }, { SubnetId: 'shared', ...shared }];
  const gateway = { VpcEndpointType: 'Gateway' };
  answer({
    ...quota(1, addresses, vpcs, natGateways, endpoints),
    DescribeAddresses: {
      Addresses: [{ PublicIpv4Pool: 'amazon' }, { ServiceManaged: 'alb' }, { PublicIpv4Pool: 'ipv4pool-ec2-1' }],
    },
    DescribeVpcs: inTwoPages('Vpcs', { OwnerId: '1' }, shared),
    DescribeVpcEndpoints: inTwoPages(
      'VpcEndpoints',
      gateway,
      { ...gateway, ...shared },
      { VpcEndpointType: 'Interface' },
    ),
    DescribeNatGateways: inTwoPages('NatGateways', gatewayIn('own'), gatewayIn('own', 'deleted'), gatewayIn('shared')),
    DescribeSubnets: inTwoPages('Subnets', ...subnets.map((one) => ({ ...one, AvailabilityZone: 'b' }))),
  });
  const refusal = await create().then(String, String);
  for (const what of ['Elastic IP addresses', 'VPCs', 'gateway endpoints', 'NAT gateways in b'])
    expect(refusal).toContain(`quota of ${what} is 1. 1 are in use`);
});

const formerZone = { ...withZone, ...recordWith({ settings: { hostedZone: { id: 'Z1' } } }) };

test.each<[string, Script, object, string]>([
  ['too few addresses', quota(4, addresses), {}, 'addresses is 4. 3 are in use, and the cluster needs 2:'],
  ['too few VPCs', quota(4, vpcs), {}, 'VPCs is 4. 4 are in use, and the cluster needs 1:'],
  ['names in use', { GetBucketLocation: {}, GetRole: {} }, {}, `${home}: the bucket B and the role R already exist:`],
  ['a return without its bucket', {}, { ImportedBucket: 'I' }, 'its bucket I does not exist'],
  ['a name that cannot be checked', { GetRole: awsError('Throttling') }, {}, 'refused by AWS'],
  ['a role of the second region', roleOfSecond, { Other }, `${second}: the role R already exists:`],
  [
    'members in the second region that belong to another home',
    { ...deployedFirst, GetParameter: awsError('ParameterNotFound') },
    { Other },
    'its home region cannot change',
  ],
  ['a problem in each region', quota(4, vpcs), { Other }, `deploy again; ${second}: the account's quota of VPCs`],
  ["a zone in its VPC before the home region's table exists", withZone, inVpc, 'already has a private hosted zone'],
  ['a zone in its VPC and an unreadable record', { ...withZone, GetItem: awsError('Denied') }, inVpc, 'refused by AWS'],
  [
    'its retained zone, if it returns without the id',
    { ...formerZone, GetBucketLocation: {} },
    { ...inVpc, ...unnamed, ImportedBucket: 'I' },
    '"id": "Z1"',
  ],
  ['its former zone, if the settings name another', formerZone, { ...inVpc, HostedZoneId: 'Z2' }, 'already has a'],
])('a new stack is refused because of %s', async (_what, script, more, message) => {
  answer(script);
  await expect(create(more)).rejects.toThrow(message);
});

const update = { ...inStatus('UPDATE_IN_PROGRESS'), GetItem: {} };

test.each<[string, Script, object]>([
  ['an existing VPC needs no quota of addresses and VPCs', quota(1, addresses, vpcs), inVpc],
  ['an update needs no quota of addresses and VPCs', { ...quota(1, addresses, vpcs), ...update }, {}],
  ['an update does not judge the second region', { ...update, GetRole: {} }, { Other }],
  ['a second region with a group is not judged', { ...roleOfSecond, ...deployedFirst }, { Other }],
  ['a second region has no table and no bucket', { DescribeTable: {}, GetBucketLocation: {} }, unnamed],
  ['a cluster returns with its bucket', { GetBucketLocation: {} }, { ...unnamed, ImportedBucket: 'I' }],
  ['a second region does not compare the regions', inStatus('UPDATE_IN_PROGRESS'), { Regions: '' }],
  ['a VPC without a zone needs no record', { GetItem: awsError('Denied') }, { ...inVpc, HostedZoneId: 'Z2' }],
  ['a new stack has no adoption under way', {}, { Adoption: '{"adopt":{"group":"old"}}' }],
  ['an adoption allows other changes', { ...update, ...recordWith({ adoption: { phase: 'serving' } }) }, {}],
])('%s', async (_what, script, more) => {
  answer(script);
  expect((await create(more)).physicalId).toBe('m7i.large a b');
});

describe('a VPC that another account shares', () => {
  const zoneWith = (...ids: string[]) => ({ VPCs: ids.map((VPCId) => ({ VPCId })) });
  const ownZone = { ...inVpc, HostedZoneId: 'Z1' };
  beforeEach(() => answer({ DescribeVpcs: { Vpcs: [shared] }, ListHostedZonesByVPC: awsError('AccessDenied') }));

  test('is accepted with a zone that its owner has associated, also while the policy is new', async () => {
    answer({ GetHostedZone: [awsError('AccessDenied'), zoneWith('vpc-0', 'vpc-1')] });
    expect((await create(ownZone)).physicalId).toBe('m7i.large a b');
  });

  // Route 53 API reference: CreateVPCAssociationAuthorization.
  test.each([
    ['without a zone', inVpc, {}, /account 2.*create a private hosted zone.*authorization.*owner run/],
    [
      'with a zone of other VPCs',
      ownZone,
      zoneWith('vpc-0'),
      /owner run .*zone-id Z1 --vpc VPCRegion=eu-west-1,VPCId=vpc-1/,
    ],
    [
      'with a zone of its owner',
      ownZone,
      awsError('AccessDenied'),
      /Z1 cannot be read in this account: create a private/,
    ],
  ])('is refused %s, with the steps', async (_what, more, GetHostedZone, steps) => {
    answer({ GetHostedZone });
    await expect(create(more)).rejects.toThrow(steps);
  });

  test('does not stop an update that keeps it and its zone', async () => {
    answer({ ...update, GetHostedZone: awsError('AccessDenied') });
    const same = { ...properties, ...ownZone };
    expect((await handler(eventOf('Update', same, { OldResourceProperties: same }))).physicalId).toBe('m7i.large a b');
  });

  test('is refused for a cluster in two regions', async () => {
    stubVariable('REGIONS', `${home},${second}`);
    await expect(create(ownZone)).rejects.toThrow('cannot connect it to another region');
  });
});

describe('all refusals come together', () => {
  const size = { RecoveryMemoryMiB: '3008', RecoveryStorageMiB: '10240' };
  // As in ubc-cirrus-lab/parrotfish, issue 38.
  const message = "'MemorySize' value failed to satisfy constraint: Member must have value less than or equal to 512";

  test('for a new stack', async () => {
    answer({
      ...quota(1, vCpus),
      UpdateFunctionConfiguration: Object.assign(awsError('ValidationException'), { message }),
    });
    await expect(create({ ...size, ImportedBucket: 'I' })).rejects.toThrow(/vCPUs.*bucket I .*512.*recoveryMemoryMiB/);
  });

  test('for an update, which does not try the size of a function', async () => {
    const backup = { last: { at: '2026-12-17T10:00:00Z', bytes: 1e9, databaseBytes: 4e9 } };
    answer({ ...update, ...quota(1, vCpus), ...recordWith({ backup }) });
    const OldResourceProperties = { ...properties, DataVolumeGiB: '30' };
    const event = eventOf('Update', { ...properties, ...size, DataVolumeGiB: '6' }, { OldResourceProperties });
    await expect(handler(event)).rejects.toThrow(/vCPUs.*from 6 to \d+/);
    expect(changes()).toEqual([]);
  });

  test('and a stack without any keeps the size of its function', async () => {
    await create(size);
    expect(changes()).toEqual([]);
  });
});

describe('the first deployment of this release', () => {
  const ofTwoZero = { ...properties, UpdatesFrom: '1.4' };
  const wanted = { ...properties, UpdatesFrom: '2.0', QueryDocument: 'query' };
  const deployOver = (OldResourceProperties: Record<string, string>) =>
    handler(eventOf('Update', wanted, { OldResourceProperties, PhysicalResourceId: 'm7i.large a b' })).then(
      () => 'accepted',
      String,
    );
  const inService = (InstanceId: string) => ({ InstanceId, LifecycleState: 'InService' });
  const sent = { Command: { CommandId: 'command' } };

  /** The agent of i-1 has this release, and that of i-2 has 2.0. */
  const agentsWith = (version: string): Script => ({
    ...update,
    DescribeAutoScalingGroups: groupWith(2, inService('i-1'), inService('i-2')),
    SendCommand: sent,
    GetCommandInvocation({ InstanceId = '' }) {
      const result = { agentVersion: InstanceId === 'i-1' ? version : '2.0.0+abcdef0' };
      const reply = { accepted: true, entry: { outcome: { status: 'succeeded', result } } };
      return { Status: 'Success', StandardOutputContent: JSON.stringify(reply) };
    },
  });
  const ofOldAgent = /older: the agent 1\.4\.0\+0123456 of i-1\. .*deploy all stacks with release 2\.0/;
  const denied = awsError('AccessDeniedException');

  test.each<[string, string, Script, RegExp]>([
    ['is accepted by agents of 2.0', '2.0.0+0123456', {}, /^accepted/],
    ['is accepted by later agents', '10.0.0+0123456', {}, /^accepted/],
    ['is refused for one older agent', '1.4.0+0123456', {}, ofOldAgent],
    ['waits for its permission to ask', '1.4.0+0123456', { SendCommand: [...Array(6).fill(denied), sent] }, ofOldAgent],
    ['does not wait for an instance that stays denied', '1.4.0', { SendCommand: denied }, /^accepted/],
    ['does not wait for an unknown instance', '1.4.0', { SendCommand: awsError('InvalidInstanceId') }, /^accepted/],
    ['does not wait for a silent agent', '1.4.0', { GetCommandInvocation: { Status: 'Pending' } }, /^accepted/],
    ['passes in a rollback', '1.4.0', inStatus('UPDATE_ROLLBACK_IN_PROGRESS'), /^accepted/],
  ])('%s', async (_what, version, script, outcome) => {
    answer({ ...agentsWith(version), ...script });
    expect(await deployOver(ofTwoZero)).toMatch(outcome);
  });

  test('asks the agents of a far region too, unless that does not answer', async () => {
    stubVariable('REGIONS', `${home},${second}`);
    const answerWith = (far: object) =>
      answer({
        ...agentsWith('1.4.0+0123456'),
        DescribeAutoScalingGroups: (_input: object, region: string) => (region === second ? far : groupWith(0)),
      });
    answerWith(groupWith(1, inService('i-1')));
    expect(await deployOver(ofTwoZero)).toMatch(ofOldAgent);
    answerWith(awsError('TimeoutError'));
    expect(await deployOver(ofTwoZero)).toBe('accepted');
  });

  test('is refused over a stack before 2.0, except in a rollback', async () => {
    answer(agentsWith('2.0.0'));
    const ofOneFour = { ...properties, KeepsCapacity: 'true', RestoresCapacity: 'true' };
    expect(await deployOver(ofOneFour)).toMatch(/older: the stack in eu-west-1\. .*release 2\.0/);
    answer(inStatus('UPDATE_ROLLBACK_IN_PROGRESS'));
    expect(await deployOver(ofOneFour)).toBe('accepted');
  });

  test('is the only one that asks the agents', async () => {
    answer(agentsWith('1.4.0'));
    expect([await deployOver(wanted), changes()]).toEqual(['accepted', []]);
  });
});

test.each([
  ['3', 'none'],
  ['2', '0'],
])('an update from %s members to 3 at capacity 0 notes %s for its rollback', async (Members, noted) => {
  answer({ ...update, DescribeAutoScalingGroups: groupWith(0) });
  const { data } = await handler(eventOf('Update', properties, { OldResourceProperties: { ...properties, Members } }));
  expect(data?.MembersBefore).toBe(noted);
});

test('a rollback is not refused, keeps the zones and drops the type of the failed update', async () => {
  answer({ ...inStatus('UPDATE_ROLLBACK_IN_PROGRESS'), ...quota(1, vCpus) });
  const failed = { PhysicalResourceId: 'm6i.large b c', OldResourceProperties: { InstanceType: 'm6i.large' } };
  expect((await handler(eventOf('Update', properties, failed))).physicalId).toBe('m7i.large b c');
});

test('a rollback without an earlier choice is judged as an update', async () => {
  answer({ ...inStatus('UPDATE_ROLLBACK_IN_PROGRESS'), GetItem: {}, ...quota(1, vCpus) });
  await expect(create()).rejects.toThrow('quota of vCPUs');
});

test('a deletion keeps the id and the termination protection', async () => {
  answer(inStatus('UPDATE_COMPLETE_CLEANUP_IN_PROGRESS'));
  const outcome = await handler(eventOf('Delete', properties, { PhysicalResourceId: 'old' }));
  expect([outcome, changes()]).toEqual([{ physicalId: 'old' }, []]);
});

test('a quota that is still denied after retries is not checked', async () => {
  const warn = jest.spyOn(console, 'warn').mockImplementation(() => {});
  answer({ GetServiceQuota: ({ QuotaCode = '' }) => (QuotaCode === vpcs ? awsError('AccessDenied') : {}) });
  await create();
  expect(pauses).not.toEqual([]);
  expect(warn.mock.calls).toEqual([[expect.stringContaining(vpcs)]]);
});

test.each([
  [{ __type: 'com.amazonaws#ValidationException', message: 'no plan' }, 'ValidationException: no plan'],
  [{ message: 'no plan' }, 'HTTP 400: no plan'],
])('after the error %j, the plan is not checked', async (body, reason) => {
  const warn = jest.spyOn(console, 'warn').mockImplementation(() => {});
  jest.mocked(fetch).mockResolvedValue(Response.json(body, { status: 400 }));
  await create();
  expect(warn.mock.calls).toEqual([[expect.stringContaining(reason)]]);
});
