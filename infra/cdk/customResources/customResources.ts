/**
 * Custom resources: steps of a deployment that CloudFormation does not support. Each stack has one Lambda function for
 * them.
 */
import { CfnCustomResource, type Stack } from 'aws-cdk-lib';
import { type IRole, Policy } from 'aws-cdk-lib/aws-iam';
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda';
import { getGroupName } from '../../../agent/protocol.ts';
import type { CustomResourceType } from '../../../tasks/deploy/respond.ts';
import { createFunction, type FunctionDefaults } from '../operations/functions.ts';
import { allowing, type Grant, joined, type Resources } from '../operations/grants.ts';
import { acceptWildcards } from '../operations/wildcards.ts';

export interface CustomResourceProps {
  /** CloudFormation passes them as strings. */
  readonly properties: Readonly<Record<string, string>>;
  readonly grant: Grant;
  /** How long CloudFormation waits for the function's response. Default: 120. */
  readonly timeoutSeconds?: number;
}

/** Creates a custom resource of the stack. The function's role gets `grant` before it. */
export type CustomResources = (type: CustomResourceType, props: CustomResourceProps) => CfnCustomResource;

/** @param resources of the home region by their names: the function is created before them */
export function createCustomResources(
  scope: Stack,
  { cluster, table, bucket, regions }: Resources,
  defaults: FunctionDefaults,
): { readonly create: CustomResources; readonly role: IRole; readonly functionArn: string } {
  const deploy: LambdaFunction = createFunction(scope, 'DeployTasks', {
    ...defaults,
    handler: 'deploy/index.handler',
    description: `etcd ${cluster}: the custom resources in tasks/deploy`,
    timeoutSeconds: 300,
    environment: {
      CLUSTER: cluster,
      TABLE: table.tableName,
      BUCKET: bucket.bucketName,
      GROUP: getGroupName(cluster),
      REGIONS: regions.join(),
    },
    grant: joined(),
  });
  const { role } = deploy;
  if (role === undefined) throw new Error('the function of the custom resources has no role');
  const create: CustomResources = (type, { properties, grant, timeoutSeconds = 120 }) => {
    const resource = new CfnCustomResource(scope, type, {
      serviceToken: deploy.functionArn,
      serviceTimeout: timeoutSeconds,
    });
    resource.addOverride('Type', `Custom::${type}`);
    for (const [name, value] of Object.entries(properties)) resource.addPropertyOverride(name, value);
    resource.node.addDependency(role);
    // The policy is a separate resource: its resources may be created long after the function, which the first custom
    // resource needs.
    if (grant.statements.length > 0) {
      const policy = new Policy(scope, `${type}Policy`, { roles: [role], statements: [...grant.statements] });
      acceptWildcards(policy, grant.wildcards);
      resource.node.addDependency(policy);
    }
    return resource;
  };
  return { create, role, functionArn: deploy.functionArn };
}

/**
 * Returns the permission to disable the protection of a stack whose creation failed, so that the next deployment can
 * delete it.
 */
export function unprotecting(scope: Stack): Grant {
  const actions = ['cloudformation:DescribeStacks', 'cloudformation:UpdateTerminationProtection'];
  return allowing({ actions, resources: [scope.stackId] });
}
