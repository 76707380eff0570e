/** Roles and policies. They apply as soon as they are created or changed. */
import type { Roles } from '../../iam/roles.ts';
import { generatedName, nameOf, type Providers, written } from '../provider.ts';
import type { StoredResource } from '../resources.ts';

export function identity(roles: Roles, account: string): Providers {
  return {
    'AWS::IAM::Role': written(
      (request) => {
        const name = nameOf(request, 'RoleName');
        // Role names are unique across regions.
        if (roles.statementsOf(name) !== null) throw new Error(`Role with name ${name} already exists.`);
        return name;
      },
      (name, properties) => {
        roles.putRole(name, properties);
        return { Arn: `arn:aws:iam::${account}:role/${name}` };
      },
      roles.deleteRole,
    ),
    'AWS::IAM::Policy': written(generatedName, roles.putPolicy, roles.deletePolicy),
    // The CDK moves statements there if it estimates that a role's inline policy is too long. `Ref` gives the ARN:
    // https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-iam-managedpolicy.html
    'AWS::IAM::ManagedPolicy': written(
      (request) => `arn:aws:iam::${account}:policy/${nameOf(request, 'ManagedPolicyName')}`,
      roles.putPolicy,
      roles.deletePolicy,
    ),
  };
}

/** Restores the roles and policies of existing stacks when the local AWS opens. */
export function restoreIdentity(
  roles: Roles,
  made: readonly Pick<StoredResource, 'type' | 'physicalId' | 'properties'>[],
): void {
  for (const { type, physicalId, properties } of made) {
    if (type === 'AWS::IAM::Role') roles.putRole(physicalId, properties);
    else if (type === 'AWS::IAM::Policy' || type === 'AWS::IAM::ManagedPolicy') roles.putPolicy(physicalId, properties);
  }
}
