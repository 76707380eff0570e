/**
 * Roles and their policies, from the resources of stacks. Changes apply at once. After a restart they are read from the
 * stored resources.
 */
import { managedPolicy } from './managedPolicies.ts';
import { type Statement, statementsIn } from './policy.ts';

type Properties = Readonly<Record<string, unknown>>;

/** A statement with its origin: the physical id of its policy or role. */
export interface GrantedStatement extends Statement {
  readonly policy: string;
}

export interface Roles {
  /**
   * @param properties of an `AWS::IAM::Role`
   * @throws TypeError with the unsupported element
   */
  putRole(name: string, properties: Properties): void;
  deleteRole(name: string): void;
  /**
   * @param properties of an `AWS::IAM::Policy`, or of an `AWS::IAM::ManagedPolicy` that names its roles
   * @throws TypeError as putRole
   */
  putPolicy(id: string, properties: Properties): void;
  deletePolicy(id: string): void;
  /** Returns null if there is no such role. */
  statementsOf(role: string): readonly GrantedStatement[] | null;
}

interface Policy {
  readonly roles: readonly string[];
  readonly statements: readonly GrantedStatement[];
}

export function createRoles(): Roles {
  const roles = new Map<string, readonly GrantedStatement[]>();
  const policies = new Map<string, Policy>();

  return {
    putRole(name, { Policies = [], ManagedPolicyArns = [] }) {
      const own = (Policies as Properties[]).flatMap(({ PolicyDocument }) => granted(name, PolicyDocument));
      const managed = (ManagedPolicyArns as string[]).flatMap((policy) =>
        managedPolicy(policy).map((statement) => ({ ...statement, policy })),
      );
      roles.set(name, [...own, ...managed]);
    },
    deleteRole: (name) => void roles.delete(name),
    putPolicy: (id, { PolicyDocument, Roles = [] }) =>
      void policies.set(id, { roles: Roles as string[], statements: granted(id, PolicyDocument) }),
    deletePolicy: (id) => void policies.delete(id),
    statementsOf(name) {
      const own = roles.get(name);
      if (own === undefined) return null;
      const inline = [...policies.values()].filter((policy) => policy.roles.includes(name));
      return [...own, ...inline.flatMap(({ statements }) => statements)];
    },
  };
}

function granted(policy: string, document: unknown): readonly GrantedStatement[] {
  return statementsIn(document).map((statement) => ({ ...statement, policy }));
}
