/**
 * A model of etcd's auth store, after server/auth/store.go. untrustedClient.long.test.ts runs the same steps with
 * real etcd.
 */
import { commonNames } from '#model/security/certificates.ts';
import type { KeyPermission, UserChange } from '#model/users/userChanges.ts';
import type { EtcdAuth } from '../../../../agent/clients/etcd/etcdAuth.ts';

/** One etcd, modelled or real. */
export interface AuthRig {
  /** A client with a certificate of this name. */
  as(user: string): AuthClient;
  /** Returns null if etcd rejects the password. */
  login(user: string, password: string): Promise<AuthClient | null>;
  /** Keeps the data. Returns a function that restores it. */
  backUp(): Promise<() => Promise<void>>;
}

export interface AuthClient extends EtcdAuth {
  may(access: 'read' | 'write', key: string): Promise<boolean>;
}

interface Store {
  enabled: boolean;
  revision: number;
  users: Map<string, { password: string; roles: string[] }>;
  roles: Map<string, KeyPermission[]>;
}

const fail = (message: string): never => {
  throw new Error(`etcdserver: ${message}`);
};
const sameRange = (a: KeyPermission, b: KeyPermission) => a.key === b.key && a.range_end === b.range_end;

export function createAuthModel(): AuthRig {
  let store: Store = { enabled: false, revision: 1, users: new Map(), roles: new Map() };
  let applied = { run: 0, disables: 0, withdrawals: 0 };
  const userOf = (name: string) => store.users.get(name) ?? fail('user name not found');
  const roleOf = (name: string) => store.roles.get(name) ?? fail('role name not found');
  const isRoot = (name: string) => store.users.get(name)?.roles.includes('root') === true;

  function changeUser(change: Extract<UserChange, { user: string }>, password: string | undefined): void {
    const { verb, user } = change;
    const unknown = `unknown-${store.revision}`;
    if (verb === 'addUser') {
      if (store.users.has(user)) fail('user name already exists');
      store.users.set(user, { password: unknown, roles: [] });
    }
    const found = userOf(user);
    const takesRoot = verb === 'deleteUser' || (verb === 'revokeRole' && change.role === 'root');
    if (store.enabled && user === 'root' && takesRoot) fail('invalid auth management');
    if (verb === 'deleteUser') store.users.delete(user);
    if (verb === 'setPassword') found.password = password ?? fail('no password');
    if (verb === 'discardPassword') found.password = unknown;
    if ('role' in change) found.roles = rolesAfter(found.roles, change);
  }

  function rolesAfter(roles: string[], { verb, role }: Extract<UserChange, { user: string; role: string }>): string[] {
    if (verb === 'revokeRole')
      return roles.includes(role) ? roles.filter((one) => one !== role) : fail('role is not granted to the user');
    if (role !== 'root') roleOf(role);
    return [...roles, role].sort();
  }

  function changeRole(change: Exclude<UserChange, { user: string }>): void {
    const { role } = change;
    if (change.verb === 'addRole')
      return void (store.roles.has(role) ? fail('role name already exists') : store.roles.set(role, []));
    const permissions = roleOf(role);
    if ('permission' in change) {
      const others = permissions.filter((one) => !sameRange(one, change.permission));
      if (change.verb === 'revokePermission' && others.length === permissions.length) fail('permission is not granted');
      return void store.roles.set(role, change.verb === 'grantPermission' ? [...others, change.permission] : others);
    }
    if (store.enabled && role === 'root') fail('invalid auth management');
    store.roles.delete(role);
    for (const user of store.users.values()) user.roles = user.roles.filter((one) => one !== role);
  }

  function as(name: string): AuthClient {
    const admit = () => void (!store.enabled || isRoot(name) || fail('permission denied'));
    async function readAllUsers() {
      admit();
      const { users, roles } = structuredClone(store);
      const rolesOf = new Map([...users].map(([user, { roles: own }]) => [user, own]));
      const permissionsOf = new Map([...roles].filter(([role]) => role !== 'root'));
      return { users: [...users.keys()].sort(), roles: [...roles.keys()].sort(), rolesOf, permissionsOf };
    }
    return {
      readAllUsers,
      readUsers: readAllUsers,
      async status() {
        admit();
        return { enabled: store.enabled, revision: String(store.revision) };
      },
      rolesOf: async (user) => (await readAllUsers()).rolesOf.get(user) ?? null,
      countApplied: async () => ({ ...applied, run: String(applied.run) }),
      accepts: async (user, password) =>
        store.enabled ? store.users.get(user)?.password === password : fail('authentication is not enabled'),
      async change(change, passwords) {
        admit();
        if (change.verb === 'grantRole' && userOf(change.user).roles.includes(change.role)) return;
        if ('user' in change) changeUser(change, passwords.get(change.user));
        else changeRole(change);
        store.revision++;
        if (/^(delete|revoke)|Password$/.test(change.verb)) applied.withdrawals++;
      },
      async switchTo(enabled) {
        admit();
        if (enabled && !isRoot('root')) fail('root user does not have root role');
        if (!enabled) applied.disables++;
        if (!enabled && store.enabled) store.revision++;
        store.enabled = enabled;
      },
      async may(access, key) {
        const allows = ({ permType, key: from, range_end: to }: KeyPermission) =>
          permType.includes(access.toUpperCase()) && atob(from) <= key && key < atob(to);
        const roles = store.users.get(name)?.roles ?? [];
        return !store.enabled || isRoot(name) || roles.some((role) => store.roles.get(role)?.some(allows));
      },
    };
  }

  return {
    as,
    login: async (user, password) => (store.enabled && store.users.get(user)?.password === password ? as(user) : null),
    async backUp() {
      const copy = structuredClone(store);
      return async () => {
        store = structuredClone(copy);
        applied = { run: applied.run + 1, disables: 0, withdrawals: 0 };
      };
    },
  };
}

/** Returns the permission for a prefix that ends with a slash. */
export function onPrefix(permType: KeyPermission['permType'], prefix: string): KeyPermission {
  return { permType, key: btoa(prefix), range_end: btoa(`${prefix.slice(0, -1)}0`) };
}

export const agentUser = commonNames.client;
