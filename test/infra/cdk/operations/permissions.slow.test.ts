/** What the policies of the synthesized stack allow in the cluster's group, and of its executions. */
import { beforeAll, describe, expect, test } from '@jest/globals';
import { isAllowed } from '../../../../infra/local/aws/iam/evaluate.ts';
import { statementsIn } from '../../../../infra/local/aws/iam/policy.ts';
import { operations } from '../../../../tasks/operations.ts';
import { allowing as statementsAllowing, synthesized, type Template } from '../synthesized.ts';

let template: Template;
beforeAll(async () => {
  template = await synthesized();
});
const allowing = (action: RegExp) =>
  statementsAllowing(template, action).map(([policy, statement]) => ({ policy, statement }));
/** Returns the operations whose function has a permission. */
const operationsThatMay = (action: RegExp) =>
  Object.keys(operations).filter((operation) =>
    allowing(action).some(({ policy }) => policy.toLowerCase().startsWith(`${operation}tasksrole`)),
  );

describe('a task that changes a group', () => {
  test('can only change the one with the cluster’s name and tag', () => {
    const changing = allowing(/^autoscaling:(?!Describe)/);
    expect(changing.length).toBeGreaterThan(4);
    for (const { statement } of changing) {
      expect(statement.Condition).toEqual({
        StringEquals: { 'autoscaling:ResourceTag/etcd-appliance:cluster': 'etcd' },
      });
      expect(JSON.stringify(statement.Resource)).toContain(':autoScalingGroup:*:autoScalingGroupName/etcd-etcd"');
    }
  });

  test('belongs to a rotation, an upgrade or a recovery. A change of TLS only suspends and resumes processes', () => {
    expect(operationsThatMay(/^autoscaling:(?!Describe|(Suspend|Resume)Processes)/)).toEqual([
      'upgrade',
      'rotation',
      'recovery',
    ]);
    expect(operationsThatMay(/^autoscaling:(?!Describe)/)).toEqual(['upgrade', 'rotation', 'tls', 'recovery']);
  });
});

test('operations can describe only the executions of the cluster’s machines', () => {
  const looking = allowing(/^states:DescribeExecution$/).filter(
    ({ policy }) => !/^(StartingMachines|MaintenanceMachine)Role/.test(policy),
  );
  expect(operationsThatMay(/^states:DescribeExecution$/)).toEqual(['upgrade', 'rotation', 'tls', 'recovery']);
  for (const { statement } of looking)
    expect(JSON.stringify(statement.Resource)).toMatch(
      /:execution:etcd-etcd-(RotateInstances|RollingUpgrade|MigrateToTls|RotateCertificateAuthority|RecoverCluster|Maintenance|Drill):\*/,
    );
});

test('only functions that find or store releases or recover the cluster can list the bucket, and only what they need', () => {
  expect(operationsThatMay(/^s3:ListBucket$/)).toEqual(['bootstrap', 'upgrade', 'rotation', 'recovery']);
  const prefixes = [['releases/*'], ['base/*', 'log/*'], ['backups/*', 'data/*']].map((names) => ({
    StringLike: { 's3:prefix': names },
  }));
  for (const { statement } of allowing(/^s3:ListBucket$/)) expect(prefixes).toContainEqual(statement.Condition);
});

test('the deletion of the stack can look for the bucket with its own policy', () => {
  expect(allowing(/^s3:GetBucketLocation$/).map(({ policy }) => policy)).toContainEqual(
    expect.stringMatching(/^AgentRelease/),
  );
});

// `events:source` is of the type ArrayOfString (Service Authorization Reference: Amazon EventBridge).
test.each([
  [{ 'events:source': ['etcd-appliance', 'etcd-appliance'] }, true],
  [{ 'events:source': ['etcd-appliance', 'other'] }, false],
  [{}, false],
])('events with %j may be sent: %s', (context, expected) => {
  const Statement = allowing(/^events:PutEvents$/).map(({ statement }) => ({ ...statement, Resource: '*' }));
  const statements = statementsIn({ Version: '2012-10-17', Statement });
  expect(isAllowed(statements, { action: 'events:PutEvents', resource: '*', context })).toBe(expected);
});

test('only functions can write releases, because members run them', () => {
  const writing = allowing(/^s3:Put/).filter(({ statement }) =>
    JSON.stringify(statement.Resource).includes('/releases/'),
  );
  expect(writing.map(({ policy }) => policy.replace(/[0-9A-F]{8}$/, ''))).toEqual([
    'AgentReleasePolicy',
    'BootstrapTasksRoleDefaultPolicy',
    'UpgradeTasksRoleDefaultPolicy',
    'RecoveryTasksRoleDefaultPolicy',
  ]);
});

test('only instances and RecoverCluster can write backups, only RecoverCluster can read and delete them, and nothing can delete their versions', () => {
  const theirs = allowing(/^s3:/).filter(({ statement }) => JSON.stringify(statement.Resource).includes('/backups/*'));
  expect(theirs.map(({ policy, statement }) => [policy.replace(/Role.*/, ''), statement.Action])).toEqual([
    ['Member', ['s3:PutObject', 's3:AbortMultipartUpload']],
    ['RecoveryTasks', 's3:PutObject'],
    ['RecoveryTasks', 's3:GetObject'],
    ['RecoveryTasks', 's3:DeleteObject'],
  ]);
});
