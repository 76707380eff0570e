/**
 * Reads and changes etcd's users and roles, and switches auth. From 3.5 on. Calls use gRPC, which works with auth on
 * and off. etcd appends every one of them to its log, also those that only read.
 */
import { randomBytes } from 'node:crypto';
import type { DeclaredUsers } from '#etcd/users/declaredUsers.ts';
import { type EtcdUsers, type KeyPermission, namesToRead, ownRole, type UserChange } from '#etcd/users/userChanges.ts';
import { success } from './etcdAnswers.ts';
import { callByGrpc, type EtcdCall } from './etcdCall.ts';
import { authenticate } from './etcdUsers.ts';

export interface AuthStatus {
  readonly enabled: boolean;
  /** Increases with every change of a user or a role. */
  readonly revision: string;
}

export interface EtcdAuth {
  status(): Promise<AuthStatus>;
  readUsers(declared: DeclaredUsers): Promise<EtcdUsers>;
  /** Needs auth to be on. Throws if etcd neither accepts nor rejects the password. */
  accepts(user: string, password: string): Promise<boolean>;
  /** @param passwords by gateway user */
  change(change: UserChange, passwords: ReadonlyMap<string, string>): Promise<void>;
  switchTo(enabled: boolean): Promise<void>;
}

/** etcd's own limit for a request is 7 s. */
const timeoutMs = 8_000;

export function createEtcdAuth(target: Pick<EtcdCall, 'address' | 'version'>): EtcdAuth {
  async function call<Answer>(method: string, body: object = {}): Promise<Partial<Answer>> {
    const path = `/auth/${method}`;
    return success(await callByGrpc({ ...target, path, body, timeoutMs }), path) as Partial<Answer>;
  }

  return {
    async status() {
      const { enabled = false, authRevision = '0' } = await call<{ enabled: boolean; authRevision: string }>('status');
      return { enabled, revision: authRevision };
    },
    async readUsers(declared) {
      const { users = [] } = await call<EtcdUsers>('user/list');
      const { roles = [] } = await call<EtcdUsers>('role/list');
      const rolesOf = new Map<string, readonly string[]>();
      const permissionsOf = new Map<string, readonly KeyPermission[]>();
      for (const name of namesToRead(declared, roles)) {
        if (users.includes(name)) rolesOf.set(name, (await call<EtcdUsers>('user/get', { name })).roles ?? []);
        if (!roles.includes(ownRole(name))) continue;
        const { perm = [] } = await call<{ perm: Partial<KeyPermission>[] }>('role/get', { role: ownRole(name) });
        permissionsOf.set(name, perm.map(withDefaults));
      }
      return { users, roles, rolesOf, permissionsOf };
    },
    accepts: (user, password) =>
      authenticate(target, user, password).then(
        () => true,
        (error: Error) => {
          // ErrAuthFailed and ErrNoPasswordUser of etcd's auth/store.go.
          if (/authentication failed/.test(error.message)) return false;
          throw error;
        },
      ),
    change: async (change, passwords) => void (await call(...requestFor(change, passwords))),
    switchTo: async (enabled) => void (await call(enabled ? 'enable' : 'disable')),
  };
}

/** Protocol Buffers omit default values. */
function withDefaults({ permType = 'READ', key = '', range_end = '' }: Partial<KeyPermission>): KeyPermission {
  return { permType, key, range_end };
}

function requestFor(change: UserChange, passwords: ReadonlyMap<string, string>): [method: string, body: object] {
  // Not etcd's option `no_password`, which is permanent: the user could not become a gateway user.
  const random = randomBytes(24).toString('hex');
  switch (change.verb) {
    case 'addUser':
      return ['user/add', { name: change.user, password: random }];
    case 'deleteUser':
      return ['user/delete', { name: change.user }];
    case 'setPassword': {
      const password = passwords.get(change.user);
      if (password === undefined) throw new RangeError(`the password of ${change.user} was not read`);
      return ['user/changepw', { name: change.user, password }];
    }
    case 'discardPassword':
      return ['user/changepw', { name: change.user, password: random }];
    case 'addRole':
      return ['role/add', { name: change.role }];
    case 'deleteRole':
      return ['role/delete', { role: change.role }];
    case 'grantRole':
      return ['user/grant', { user: change.user, role: change.role }];
    case 'revokeRole':
      return ['user/revoke', { name: change.user, role: change.role }];
    case 'grantPermission':
      return ['role/grant', { name: change.role, perm: change.permission }];
    case 'revokePermission':
      return ['role/revoke', { role: change.role, key: change.permission.key, range_end: change.permission.range_end }];
  }
}
