/** How the commands find a cluster whose stack reports no outputs. */
import { beforeEach, expect, jest, test } from '@jest/globals';
import { type Outputs, output, withCluster } from '../../../../infra/cli/shared/outputs.ts';
import { clusterStacks } from '../../../../infra/cli/shared/stack.ts';
import { lastExecutions } from '../../../../infra/cli/status/read/readAws.ts';
import { answer, awsError, home, useScriptedAws } from '../../../tasks/scriptedAws.ts';

useScriptedAws();
beforeEach(() => void jest.spyOn(process.stderr, 'write').mockReturnValue(true));

const ofHome = 'etcd cluster shop-eu: 3 members';
const buildStack = (StackStatus: string, Description = ofHome, StackName = 'Etcd') => ({
  StackName,
  StackId: `arn:aws-cn:cloudformation:${home}:111111111111:stack/${StackName}/1`,
  StackStatus,
  Description,
});

function readOutputs(stack: object): Promise<Outputs> {
  answer({ DescribeStacks: { Stacks: [stack] } });
  return withCluster({ stack: 'Etcd', profile: null, region: null }, async (outputs) => outputs);
}

test.each([
  ['UPDATE_IN_PROGRESS', ofHome],
  ['UPDATE_COMPLETE_CLEANUP_IN_PROGRESS', ofHome],
  ['UPDATE_ROLLBACK_FAILED', ofHome],
  ['IMPORT_IN_PROGRESS', ofHome],
  // Release 1.0.
  ['UPDATE_ROLLBACK_IN_PROGRESS', `${ofHome}, etcd 3.5.31`],
])('in %s, the names follow from the description "%s"', async (status, description) => {
  const outputs = await readOutputs(buildStack(status, description));
  expect(outputs).toMatchObject({
    ClusterName: 'shop-eu',
    BucketName: `etcd-shop-eu-111111111111-${home}`,
    RollingUpgradeArn: `arn:aws-cn:states:${home}:111111111111:stateMachine:etcd-shop-eu-RollingUpgrade`,
  });
  expect(() => output(outputs, 'CertificateSigner')).toThrow(status);
});

test('outputs that CloudFormation reports during an update are used', async () => {
  const Outputs = [{ OutputKey: 'ClusterName', OutputValue: 'reported' }];
  expect(await readOutputs({ ...buildStack('UPDATE_IN_PROGRESS'), Outputs })).toEqual({ ClusterName: 'reported' });
});

test.each([
  ['StateMachineDoesNotExist', false],
  ['ServiceUnavailable', true],
  ['AccessDeniedException', true],
])('after %s, a state machine may exist: %s', async (error, mayExist) => {
  answer({ ListExecutions: awsError(error) });
  expect('AdoptClusterArn' in (await readOutputs(buildStack('UPDATE_IN_PROGRESS')))).toBe(mayExist);
});

test('a state machine that a deployment has deleted has no executions, but other errors count', async () => {
  answer({ ListExecutions: [awsError('StateMachineDoesNotExist'), awsError('ServiceUnavailable')] });
  expect(await lastExecutions('machine', 3)).toEqual([]);
  await expect(lastExecutions('machine', 3)).rejects.toThrow('refused by AWS');
});

test.each([
  ['CREATE_IN_PROGRESS', ofHome],
  ['ROLLBACK_COMPLETE', ofHome],
  ['DELETE_IN_PROGRESS', ofHome],
  ['UPDATE_IN_PROGRESS', "an app's own description"],
])('a command does not run in %s with "%s", and names that state', (status, description) =>
  expect(readOutputs(buildStack(status, description))).rejects.toThrow(status),
);

test('a complete stack of something else is no cluster', () =>
  expect(readOutputs(buildStack('UPDATE_COMPLETE', 'a shop'))).rejects.toThrow('not the stack of a cluster'));

test('the list has the home stacks that are in progress, and no other stack of a cluster', async () => {
  const others = [
    `2 of 5 members, home region ${home}`,
    'copy of the archive',
    `the connection between ${home} and eu-north-1`,
    `alarm outside ${home}`,
  ];
  const Stacks = [
    buildStack('UPDATE_ROLLBACK_IN_PROGRESS', ofHome, 'etcd-updated'),
    buildStack('CREATE_IN_PROGRESS', ofHome, 'etcd-new'),
    buildStack('ROLLBACK_COMPLETE', ofHome, 'etcd-failed'),
    buildStack('DELETE_COMPLETE', ofHome, 'etcd-deleted'),
    ...others.map((what, at) => buildStack('UPDATE_IN_PROGRESS', `etcd cluster shop-eu: ${what}`, `etcd-${at}`)),
  ];
  answer({
    ListStacks: { StackSummaries: [...Stacks, buildStack('UPDATE_COMPLETE', 'a shop', 'payments')] },
    DescribeStacks({ StackName }: { StackName: string }) {
      if (StackName.includes('payments')) throw denial('cloudformation:DescribeStacks');
      return { Stacks: Stacks.filter(({ StackId }) => StackId === StackName) };
    },
  });
  expect((await clusterStacks(home)).map(({ name }) => name)).toEqual(['etcd-updated', 'etcd-new']);
});

const denial = (action: string) =>
  Object.assign(new Error(`User: arn:aws:iam::1:role/support is not authorized to perform: ${action} on resource: x`), {
    name: 'AccessDeniedException',
  });

test.each([
  ['dynamodb:GetItem', 'read'],
  ['states:StartExecution', 'operate'],
  ['s3:GetObject', 'operate'],
])('a command that lacks %s names the policy %s', async (action, policy) => {
  answer({ DescribeStacks: { Stacks: [buildStack('UPDATE_IN_PROGRESS')] } });
  const work = () => Promise.reject(new Error('the backup cannot be read', { cause: denial(action) }));
  await expect(withCluster({ stack: 'Etcd', profile: null, region: null }, work)).rejects.toThrow(`policy ${policy}'`);
});

test('a command that may not read the stack names the policy read', async () => {
  answer({ DescribeStacks: denial('cloudformation:DescribeStacks') });
  const located = withCluster({ stack: 'Etcd', profile: null, region: null }, async () => 0);
  await expect(located).rejects.toThrow("policy read'");
});
