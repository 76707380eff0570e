import { describe, expect, test } from '@jest/globals';
import { restoreIdentity } from '../../../../../infra/local/aws/cloudformation/providers/identity.ts';
import { createRoles } from '../../../../../infra/local/aws/iam/roles.ts';

const document = (Action: string) => ({ Statement: [{ Effect: 'Allow', Action, Resource: '*' }] });
const inline = (...Roles: string[]) => ({ PolicyDocument: document('s3:GetObject'), Roles });

describe('the statements of a role', () => {
  test('are those of its inline, attached and managed policies', () => {
    const roles = createRoles();
    roles.putRole('task', {
      Policies: [{ PolicyName: 'inside', PolicyDocument: document('ec2:DescribeInstances') }],
      ManagedPolicyArns: ['arn:aws:iam::aws:policy/AmazonSSMManagedInstanceCore'],
    });
    roles.putPolicy('attached', inline('task', 'other'));
    expect(roles.statementsOf('task')?.map(({ actions }) => actions[0])).toEqual([
      'ec2:DescribeInstances',
      'ssm:GetDocument',
      's3:GetObject',
    ]);
    roles.deletePolicy('attached');
    expect(roles.statementsOf('task')?.map(({ actions }) => actions[0])).not.toContain('s3:GetObject');
    roles.deleteRole('task');
    expect(roles.statementsOf('task')).toBeNull();
  });

  test('reject an unknown managed policy by name', () => {
    const ManagedPolicyArns = ['arn:aws:iam::aws:policy/AdministratorAccess'];
    expect(() => createRoles().putRole('task', { ManagedPolicyArns })).toThrow('AdministratorAccess');
  });

  test.each(['AWS::IAM::Policy', 'AWS::IAM::ManagedPolicy'])('keep an %s of a stack after a restart', (type) => {
    const roles = createRoles();
    restoreIdentity(roles, [
      { type, physicalId: 'attached', properties: inline('task') },
      { type: 'AWS::IAM::Role', physicalId: 'task', properties: {} },
      { type: 'AWS::S3::Bucket', physicalId: 'bucket', properties: {} },
    ]);
    expect(roles.statementsOf('task')).toMatchObject([{ policy: 'attached', actions: ['s3:GetObject'] }]);
  });
});
