/**
 * Reads and changes etcd's users and roles, and switches auth. From 3.5 on. Calls use gRPC, which works with auth on
 * and off. etcd appends every one of them to its log, also those that only read.
 */

import { randomBytes } from 'node:crypto';
import { type DeclaredUsers, root } from '#model/users/declaredUsers.ts';
import type { AppliedCounts } from '#model/users/distrust.ts';
import { hasName } from '#model/users/lookups.ts';
import {
  type EtcdUsers,
  getOwnRole,
  type KeyPermission,
  listNamesToRead,
  type UserChange,
} from '#model/users/userChanges.ts';
import { requireSuccess } from './etcdAnswers.ts';
import { callEtcd, type EtcdCall } from './etcdCall.ts';
import { parseMetric, readMetricsPage } from './etcdMetrics.ts';
import { authenticate } from './etcdUsers.ts';

export interface AuthStatus {
  readonly enabled: boolean;
  /** Increases with every change of a user or a role. */
  readonly revision: string;
}

/** Is called between the requests of a long read, and throws to end it. */
export type Checkpoint = () => void | Promise<void>;

export interface EtcdAuth {
  status(): Promise<AuthStatus>;
  /** Reads the roles and permissions of `listNamesToRead` only. */
  readUsers(declared: DeclaredUsers): Promise<EtcdUsers>;
  readAllUsers(checkpoint?: Checkpoint): Promise<EtcdUsers>;
  /** Returns null if the user does not exist. */
  rolesOf(user: string): Promise<readonly string[] | null>;
  /** Returns null if the member does not report it. */
  countApplied(): Promise<AppliedCounts | null>;
  /** Needs auth to be on. Throws if etcd neither accepts nor rejects the password. */
  accepts(user: string, password: string): Promise<boolean>;
  /** @param passwords by gateway user */
  change(change: UserChange, passwords: ReadonlyMap<string, string>): Promise<void>;
  switchTo(enabled: boolean): Promise<void>;
}

/** etcd's own limit for a request is 7 s. */
const timeoutMs = 8_000;
const metricsTimeoutMs = 1_000;
/** etcd commits concurrent requests with one write to its disk. */
const readsAtOnce = 16;
const withdrawingRequests = [
  'AuthUserDelete',
  'AuthUserChangePassword',
  'AuthUserRevokeRole',
  'AuthRoleDelete',
  'AuthRoleRevokePermission',
];

export function createEtcdAuth(target: Pick<EtcdCall, 'address' | 'version' | 'credentials'>): EtcdAuth {
  async function call<Answer>(method: string, body: object = {}): Promise<Partial<Answer>> {
    const path = `/auth/${method}`;
    return requireSuccess(await callEtcd({ ...target, path, body, timeoutMs }), path) as Partial<Answer>;
  }

  async function list(): Promise<Pick<EtcdUsers, 'users' | 'roles'>> {
    const { users = [] } = await call<EtcdUsers>('user/list');
    const { roles = [] } = await call<EtcdUsers>('role/list');
    return { users, roles };
  }

  async function readRoles(name: string): Promise<readonly string[]> {
    return (await call<EtcdUsers>('user/get', { name })).roles ?? [];
  }

  async function readPermissions(role: string): Promise<readonly KeyPermission[]> {
    const { perm = [] } = await call<{ perm: Partial<KeyPermission>[] }>('role/get', { role });
    return perm.map(withDefaults);
  }

  async function describe(users: readonly string[], roles: readonly string[], checkpoint: Checkpoint = () => {}) {
    return {
      rolesOf: await readEach(users, readRoles, checkpoint),
      permissionsOf: await readEach(roles, readPermissions, checkpoint),
    };
  }

  return {
    async status() {
      const { enabled = false, authRevision = '0' } = await call<{ enabled: boolean; authRevision: string }>('status');
      return { enabled, revision: authRevision };
    },
    async readUsers(declared) {
      const { users, roles } = await list();
      const names = listNamesToRead(declared, roles);
      const ownRoles = names.map(getOwnRole).filter((role) => hasName(roles, role));
      return {
        users,
        roles,
        ...(await describe(
          names.filter((name) => hasName(users, name)),
          ownRoles,
        )),
      };
    },
    async readAllUsers(checkpoint) {
      const { users, roles } = await list();
      // The role `root` allows everything, whichever permissions it has.
      return {
        users,
        roles,
        ...(await describe(
          users,
          roles.filter((role) => role !== root),
          checkpoint,
        )),
      };
    },
    rolesOf: (user) =>
      readRoles(user).catch((error: Error) =>
        /user name not found/.test(error.message) ? null : Promise.reject(error),
      ),
    async countApplied() {
      const metrics = await readMetricsPage(target.address, metricsTimeoutMs);
      const run = ['process_start_time_seconds', 'etcd_server_leader_changes_seen_total'].map((name) =>
        parseMetric(metrics, name),
      );
      // The agent has just listed the roles. A release that does not count that may not count the other requests either.
      if (run.some(Number.isNaN) || Number.isNaN(parseMetric(metrics, buildAppliedPattern('AuthRoleList'))))
        return null;
      const count = (request: string) => parseMetric(metrics, buildAppliedPattern(request)) || 0;
      const withdrawals = withdrawingRequests.reduce((sum, request) => sum + count(request), 0);
      return { run: run.join(), disables: count('AuthDisable'), withdrawals };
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
    change: async (change, passwords) => void (await call(...buildRequest(change, passwords))),
    switchTo: async (enabled) => void (await call(enabled ? 'enable' : 'disable')),
  };
}

async function readEach<Value>(
  names: readonly string[],
  read: (name: string) => Promise<Value>,
  checkpoint: Checkpoint,
): Promise<ReadonlyMap<string, Value>> {
  const found: (readonly [string, Value])[] = [];
  for (let from = 0; from < names.length; from += readsAtOnce) {
    await checkpoint();
    const some = names.slice(from, from + readsAtOnce);
    found.push(...(await Promise.all(some.map(async (name) => [name, await read(name)] as const))));
  }
  return new Map(found);
}

/**
 * Returns the pattern of the metric that counts the requests of one kind that a member has applied, whichever member
 * received them (etcd: server/etcdserver/apply.go in 3.5, apply/uber_applier.go from 3.6 on).
 */
function buildAppliedPattern(request: string): string {
  return `etcd_server_apply_duration_seconds_count\\{op="${request}",success="true",version="v3"\\}`;
}

/** Protocol Buffers omit default values. */
export function withDefaults({ permType = 'READ', key = '', range_end = '' }: Partial<KeyPermission>): KeyPermission {
  return { permType, key, range_end };
}

function buildRequest(change: UserChange, passwords: ReadonlyMap<string, string>): [method: string, body: object] {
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
