/** The changes that the custom resources request from AWS. */
import { unmarshall } from '@aws-sdk/util-dynamodb';
import { expect, test } from '@jest/globals';
import { buildDesiredRecords } from '#model/dns/dnsRecords.ts';
import { type AgentSettings, agentSettings, laterDefaults } from '#model/record/clusterSettings.ts';
import { agentProperties } from '../../../tasks/deploy/decide/clusterSettings.ts';
import { handler as publishAgent } from '../../../tasks/deploy/publishAgent.ts';
import { handler as publishSettings } from '../../../tasks/deploy/publishSettings.ts';
import { handler as removeRecords } from '../../../tasks/deploy/removeRecords.ts';
import { handler as startBootstrap } from '../../../tasks/deploy/startBootstrap.ts';
import { handler as stopOperations } from '../../../tasks/deploy/stopOperations.ts';
import { changesOf } from '../../agent/model/dns/dnsZone.ts';
import {
  answer,
  awsError,
  changes,
  eventOf,
  groupWith,
  home,
  inputsOf,
  recordWith,
  type Script,
  second,
  startedAt,
  useScriptedAws,
} from '../scriptedAws.ts';

useScriptedAws();

const deleting = { DescribeStacks: { Stacks: [{ StackStatus: 'DELETE_IN_PROGRESS' }] } };
const written = () => inputsOf('PutItem').map((input) => unmarshall((input as { Item: never }).Item));
const bootstrap = { createdAt: startedAt, etcdVersion: '3.5.36' };

const numbers = Object.fromEntries(agentSettings.map((name, index) => [name, index])) as AgentSettings;
const properties = {
  Cluster: 'etcd',
  GroupName: 'members',
  StackId: 'stack',
  CopyRegion: 'none',
  LogGroupName: 'log',
  Members: '3',
  Regions: `${home},${second}`,
  RegionMembers: '2,1',
  AgentSha256: 'a1',
  HostedZoneId: 'Z1',
  HostedZoneName: 'etcd.internal',
  LoadBalancerName: 'nlb',
  TargetGroupArn: 'targets',
  Monitoring: '{"namespace":"etcd"}',
  ...agentProperties({ ...numbers, compactionHours: undefined }),
};

test.each([
  ['UPDATE_IN_PROGRESS', { users: { shop: {} } }, {}],
  ['UPDATE_ROLLBACK_IN_PROGRESS', { users: { shop: {} } }, undefined],
  ['UPDATE_IN_PROGRESS', {}, undefined],
])(
  'in the state %s, a template without users turns the settings %j into the users %j',
  async (StackStatus, before, users) => {
    answer({
      ...recordWith({ settings: { compactionHours: 48, ...before } }),
      DescribeStacks: { Stacks: [{ StackStatus }] },
    });
    await publishSettings(eventOf('Update', properties));
    expect(written().map((settings) => settings.users)).toEqual([users]);
  },
);

test('an adopted cluster advertises no name, also after the setting adopt is removed', async () => {
  answer(recordWith({ settings: { compactionHours: 0, advertiseNames: false }, adoption: { phase: 'finished' } }));
  const { TargetGroupArn: _, ...withoutLoadBalancer } = properties;
  await publishSettings(eventOf('Update', withoutLoadBalancer));
  expect(written()).toMatchObject([{ advertiseNames: false }]);
});

test.each(['Create', 'Update'] as const)('%s writes the settings, and keeps values that are not set', async (type) => {
  answer(recordWith({ settings: { compactionHours: 48 } }));
  expect(await publishSettings(eventOf(type, properties))).toEqual({ physicalId: 'settings of etcd' });
  expect(written()).toEqual([
    {
      cluster: 'etcd',
      item: 'settings',
      groupName: 'members',
      stackId: 'stack',
      copyRegion: 'none',
      logGroupName: 'log',
      members: 3,
      agentSha256: 'a1',
      writtenAt: startedAt,
      ...numbers,
      compactionHours: 48,
      ...laterDefaults,
      // It has a load balancer.
      advertiseNames: false,
      regions: [
        { region: home, members: 2 },
        { region: second, members: 1 },
      ],
      hostedZone: { id: 'Z1', name: 'etcd.internal' },
      loadBalancer: { dnsName: 'nlb', targetGroupArn: 'targets' },
      monitoring: { namespace: 'etcd' },
    },
  ]);
  // An update may have reset the protection. A cluster that was never created must stay deletable.
  expect(inputsOf('UpdateTable')).toEqual([]);
  answer(recordWith({ bootstrap }));
  await publishSettings(eventOf(type, properties));
  expect(inputsOf('UpdateTable')).toMatchObject(type === 'Update' ? [{ DeletionProtectionEnabled: true }] : []);
  answer({ PutItem: awsError('Refused') });
  await expect(publishSettings(eventOf(type, properties))).rejects.toThrow('refused by AWS');
});

const target = { Bucket: 'bucket', Key: 'agent/1' };
const agent = { SourceBucket: 'assets', SourceKey: 'a b.cjs', ...target, AuthorityKeys: 'k1,k2' };

test('a creation only copies the agent, also before the table exists', async () => {
  answer({ GetItem: awsError('ResourceNotFoundException') });
  expect(await publishAgent(eventOf('Create', agent))).toEqual({ physicalId: 's3://bucket/agent/1' });
  expect(changes()).toEqual([['CopyObject', home, { CopySource: 'assets/a%20b.cjs', ...target }]]);
});

test.each([
  ['a deleted cluster', 'Create', { AutoScalingGroups: [] }, true],
  ['a cluster that is switched off', 'Update', groupWith(0), true],
  ['a running cluster', 'Update', groupWith(1, { InstanceId: 'i-1' }), false],
  ['an unknown group', 'Update', awsError('InternalFailure'), false],
] as const)(
  'whether %s loses the fallback of new instances',
  async (_what, type, DescribeAutoScalingGroups, isLost) => {
    const release = { token: 2, sha256: 'old' };
    answer({ DescribeAutoScalingGroups, ...recordWith({ agentRelease: { ...release, working: 'old' } }) });
    await publishAgent(eventOf(type, agent));
    expect(written()).toEqual(isLost ? [{ cluster: 'etcd', item: 'agentRelease', ...release }] : []);
  },
);

test('a deletion leaves a free lock as it is, and keeps the keys of both authorities', async () => {
  const certificates = { certificates: [{ keyArn: 'k1' }, { keyArn: 'k2' }] };
  answer({ ...deleting, ...recordWith({ bootstrap, certificates, lock: { token: 4 } }) });
  await publishAgent(eventOf('Delete', agent));
  expect([changes().length, written()]).toEqual([1, [{ cluster: 'etcd', item: 'deletion', dormantToken: 0 }]]);
});

test('the second attempt to delete a cluster that was never created skips the bucket', async () => {
  answer({ ...deleting, GetBucketLocation: awsError('NoSuchBucket') });
  await publishAgent(eventOf('Delete', agent));
  expect(changes()).toEqual([
    ['DeleteTable', home, { TableName: 'records' }],
    ...['k1', 'k2'].map((KeyId) => ['ScheduleKeyDeletion', home, { KeyId, PendingWindowInDays: 30 }]),
  ]);
});

test('an update starts ClusterBootstrap for a deleted cluster, with one name for each request', async () => {
  answer(recordWith({ bootstrap, deletion: { dormantToken: 0 } }));
  for (const RequestId of ['1', '1', '2'])
    await startBootstrap(eventOf('Update', { StateMachineArn: 'machine', Cluster: 'etcd' }, { RequestId }));
  const names = ['deployment-6b86b273ff34', 'deployment-6b86b273ff34', 'deployment-d4735e3a265e'];
  const input = '{"cluster":"etcd"}';
  expect(inputsOf('StartExecution')).toEqual(names.map((name) => ({ stateMachineArn: 'machine', name, input })));
});

test.each([
  ['Update', []],
  ['Delete', ['a:1', 'b:1']],
] as const)('only a deletion stops the executions of all state machines: %s', async (type, stopped) => {
  const ListExecutions = ({ stateMachineArn = '' }) => ({ executions: [{ executionArn: `${stateMachineArn}:1` }] });
  answer({ ...deleting, ListExecutions });
  await stopOperations(eventOf(type, { StateMachineArns: 'a,b' }));
  const cause = 'the stack of the cluster is being deleted';
  expect(inputsOf('StopExecution')).toEqual(stopped.map((executionArn) => ({ executionArn, cause })));
});

const zone = { HostedZoneId: 'Z1', HostedZoneName: 'etcd.internal', Cluster: 'etcd', VpcId: 'vpc-1', OwnVpc: 'true' };
const zoneIn = (...ids: string[]) => ({ GetHostedZone: { VPCs: ids.map((VPCId) => ({ VPCId })) } });

test.each<[string, 'Create' | 'Delete', Script, object]>([
  ['a public zone', 'Create', zoneIn(), {}],
  ["the stack's own zone", 'Create', zoneIn('vpc-2'), { VpcId: '' }],
  ['a zone with only this VPC', 'Delete', zoneIn('vpc-1'), {}],
  ['a zone with only other VPCs', 'Delete', zoneIn('vpc-2', 'vpc-3'), {}],
])('the VPCs of %s do not change: %s', async (_what, type, script, more) => {
  answer(script);
  await removeRecords(eventOf(type, { ...zone, ...more }));
  expect(changes()).toEqual([]);
});

test('a deployment with a zone that does not exist fails', async () => {
  answer({ GetHostedZone: awsError('NoSuchHostedZone') });
  await expect(removeRecords(eventOf('Create', zone))).rejects.toThrow('the hosted zone Z1 does not exist');
});

test('a deletion waits 120 s for a change, and fails after 20 rounds in which the records return', async () => {
  const about = { cluster: 'etcd', zoneName: 'etcd.internal', ttlSeconds: 10, securePort: 2379, regions: [home] };
  const members = [{ name: 'i-00000001', address: '10.0.0.1', healthy: true, learner: false, region: null }];
  const records = buildDesiredRecords({ ...about, transport: 'plain', members });
  const created = changesOf(records.map((recordSet) => ({ action: 'CREATE', recordSet })));
  answer({
    ListResourceRecordSets: { ResourceRecordSets: created.map(({ ResourceRecordSet }) => ResourceRecordSet) },
    ChangeResourceRecordSets: [{}, awsError('InvalidChangeBatch')],
    GetChange: { ChangeInfo: { Status: 'PENDING' } },
  });
  await expect(removeRecords(eventOf('Delete', zone))).rejects.toThrow('created again in each of 20 rounds');
  expect(changes()).toHaveLength(20);
  // The SDK chooses random pauses of up to 5 s.
  expect(Math.abs(Date.now() - Date.parse(startedAt) - 120_000)).toBeLessThanOrEqual(5_000);
});
