/** AWS's managed policies in templates, limited to the calls that the local AWS receives. */
import type { Statement } from './policy.ts';

const anything = (...actions: string[]): Statement => ({ actions, resources: ['*'], conditions: [] });

/**
 * By name, from the AWS Managed Policy Reference Guide. The omitted actions (`ssmmessages:*` and `ec2messages:*`
 * channels, inventory, associations) are only called by the Systems Manager agent, which the local AWS replaces.
 */
const policies: Readonly<Record<string, readonly Statement[]>> = {
  AmazonSSMManagedEC2InstanceDefaultPolicy: [anything('ssm:GetDocument')],
  // The stacks in folders from before 1.1 have it.
  AmazonSSMManagedInstanceCore: [anything('ssm:GetDocument', 'ssm:GetParameter', 'ssm:GetParameters')],
  AWSLambdaBasicExecutionRole: [anything('logs:CreateLogGroup', 'logs:CreateLogStream', 'logs:PutLogEvents')],
  AWSLambdaVPCAccessExecutionRole: [anything('logs:CreateLogGroup', 'logs:CreateLogStream', 'logs:PutLogEvents')],
};

/**
 * @param arn `arn:aws:iam::aws:policy/NAME`
 * @throws TypeError if the policy is not in this file
 */
export function managedPolicy(arn: string): readonly Statement[] {
  const name = arn.split('/').at(-1) ?? '';
  const found = policies[name];
  if (found === undefined)
    throw new TypeError(
      `the local AWS does not have the managed policy ${arn}; it has ${Object.keys(policies).join(', ')}`,
    );
  return found;
}
