/** The clean-up in an account whose tools block deletions. The errors are from the API references of EC2, IAM and STS. */
import { beforeEach, expect, jest, test } from '@jest/globals';
import { cleanUp } from '../../../../infra/cli/selftest/cleanUp.ts';
import { secondRegionTag, selftestTag } from '../../../../infra/cli/selftest/names.ts';
import { answer, awsError, changes, home, inputsOf, second, useScriptedAws } from '../../../tasks/scriptedAws.ts';

useScriptedAws();

const cluster = 'selftest-0000000a';
const stack = `etcd-${cluster}`;
const run = () => cleanUp(cluster, { region: home, isUrgent: true, say() {}, signal: new AbortController().signal });
const made = (operation: string) => inputsOf(operation).length;
const resource = (type: string, PhysicalResourceId: string, ResourceStatus: string) => ({
  ResourceType: `AWS::${type}`,
  PhysicalResourceId,
  ResourceStatus,
  ResourceStatusReason: 'in use',
});
const retained = ['DynamoDB::Table', 'S3::Bucket', 'KMS::Key'].map((type) => resource(type, 'kept', 'DELETE_SKIPPED'));
const blocked = [
  { ...resource('', 'choice', 'CREATE_COMPLETE'), ResourceType: 'Custom::Preflight' },
  resource('IAM::Role', 'members', 'DELETE_FAILED'),
  resource('IAM::Role', 'deploy', 'CREATE_COMPLETE'),
  resource('EC2::Subnet', 'subnet-1', 'DELETE_FAILED'),
  resource('EC2::VPC', 'vpc-1', 'CREATE_COMPLETE'),
];
let isBlocked: (name: string) => boolean;
let statuses: Record<string, string>;

beforeEach(() => {
  jest.spyOn(performance, 'now').mockImplementation(() => Date.now());
  isBlocked = () => false;
  statuses = { [stack]: 'CREATE_COMPLETE' };
  const Tags = [
    { Key: selftestTag, Value: cluster },
    { Key: secondRegionTag, Value: second },
  ];
  answer({
    ListStacks: () => ({ StackSummaries: Object.keys(statuses).map((name) => ({ StackName: name, StackId: name })) }),
    DescribeStacks: ({ StackName = '' }) => ({ Stacks: [{ Tags, StackStatus: statuses[StackName] }] }),
    DeleteStack({ StackName = '' }) {
      statuses[StackName] = isBlocked(StackName) ? 'DELETE_FAILED' : 'DELETE_COMPLETE';
    },
    ListStackResources: ({ StackName = '' }) => ({
      StackResourceSummaries: [
        ...(StackName === stack ? retained : []),
        ...(statuses[StackName] === 'DELETE_FAILED' ? blocked : []),
      ],
    }),
    DeleteTable: [{}, awsError('ResourceNotFoundException')],
  });
});

test("GuardDuty's endpoint and attached policies are removed before the second attempt", async () => {
  isBlocked = () => made('DeleteSecurityGroup') < 2 || made('DetachRolePolicy') === 0;
  answer({
    ListAttachedRolePolicies: { AttachedPolicies: [{ PolicyArn: 'core' }] },
    ListRolePolicies: { PolicyNames: ['inline'] },
    DescribeVpcEndpoints: { VpcEndpoints: [{ VpcEndpointId: 'vpce-1' }] },
    DescribeSecurityGroups: { SecurityGroups: [{ GroupId: 'sg-1' }] },
    DeleteSecurityGroup: [awsError('DependencyViolation'), {}],
  });
  expect(await run()).toContain(`deleted the stack ${stack}`);
  expect(['DetachRolePolicy', 'DeleteRolePolicy', 'DeleteVpcEndpoints'].flatMap(inputsOf)).toEqual([
    { RoleName: 'members', PolicyArn: 'core' },
    { RoleName: 'members', PolicyName: 'inline' },
    { VpcEndpointIds: ['vpce-1'] },
  ]);
  const own = { Filters: [{ Name: 'vpc-id', Values: ['vpc-1'] }, { Name: 'tag:GuardDutyManaged' }] };
  expect(['DescribeVpcEndpoints', 'DescribeSecurityGroups'].flatMap(inputsOf)).toMatchObject([own, own]);
});

test.each([
  [stack, home],
  [`${stack}-${second}`, second],
])('if %s and the table stay, all else is deleted, and both are listed with their commands', async (name, region) => {
  statuses[`${stack}-${second}`] = 'CREATE_COMPLETE';
  isBlocked = (one) => one === name;
  answer({ DeleteTable: awsError('AccessDeniedException'), ListAttachedRolePolicies: awsError('AccessDenied') });
  const text = await run().then(() => 'passed', String);
  expect(text).toContain('subnet-1 (AWS::EC2::Subnet): in use');
  expect(text).toContain(`delete-stack --stack-name ${name} --region ${region}`);
  expect(text).toContain(`delete-table --table-name kept --region ${home}`);
  expect(Object.values(statuses).sort()).toEqual(['DELETE_COMPLETE', 'DELETE_FAILED']);
  expect([made('DeleteBucket'), made('ScheduleKeyDeletion')]).toEqual([1, 1]);
});

test('a stack that still has members keeps what its deletion needs', async () => {
  statuses[`${stack}-${second}`] = 'CREATE_COMPLETE';
  const StackResourceSummaries = [resource('AutoScaling::AutoScalingGroup', 'group', 'CREATE_COMPLETE'), ...retained];
  answer({ DeleteStack: awsError('AccessDenied'), ListStackResources: { StackResourceSummaries } });
  await expect(run()).rejects.toThrow(/delete-stack.*delete-stack.*delete-table/s);
  expect(changes()).toEqual([['DeleteStack', second, { StackName: `${stack}-${second}` }]]);
});

test('it continues after a new login', async () => {
  answer({ DeleteBucket: [awsError('CredentialsProviderError'), awsError('TokenProviderError'), {}] });
  expect(await run()).toContain('deleted the bucket');
});

test.each(['ExpiredToken', 'CredentialsProviderError'])('after a lasting %s, it lists all that stays', async (name) => {
  const later = ['DescribeStacks', 'ListStackResources', 'DeleteTable', 'ListObjectVersions', 'ScheduleKeyDeletion'];
  answer({ DeleteStack: () => answer(Object.fromEntries(later.map((operation) => [operation, awsError(name)]))) });
  await expect(run()).rejects.toThrow(/delete-stack.*delete-table.*s3 rb.*schedule-key-deletion/s);
  expect(changes().map(([operation]) => operation)).not.toContain('DeleteBucket');
});
