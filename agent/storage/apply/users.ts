/** Follows etcd's users and roles (etcd: server/auth/store.go, api/authpb/auth.proto). Pure. */
import {
  AuthRoleGrantPermissionRequest,
  AuthUserGrantRoleRequest,
  AuthUserRevokeRoleRequest,
  InternalRaftRequest,
  Permission,
} from '../protobuf/messages.ts';
import { numberIn, type RawFields } from '../protobuf/wire.ts';
import { type Range, readMessage, readText, requestedRange, type Sender } from './requests.ts';

export interface GrantedRange extends Range {
  /** Its end as it was granted, which a revocation has to repeat. */
  readonly givenEnd: string;
  readonly access: Access | 'both' | undefined;
}

export type Access = 'read' | 'write';

export interface Users {
  isEnabled: boolean;
  /** Counts the changes. etcd refuses a request that was sent before the last one. */
  revision: number;
  readonly rolesByUser: Map<string, Set<string>>;
  readonly permissionsByRole: Map<string, GrantedRange[]>;
}

export const root = 'root';

/** Also reads an AuthRoleRevokePermissionRequest, which has its range in the same fields. */
export function decodePermission(fields: RawFields): GrantedRange {
  const givenEnd = readText(fields, Permission.rangeEnd);
  const access = (['read', 'write', 'both'] as const)[numberIn(fields, Permission.permType)];
  return { ...requestedRange(readText(fields, Permission.key), givenEnd), givenEnd, access };
}

export const isRoot = (users: Users, client: string) => users.rolesByUser.get(client)?.has(root) === true;

/** Returns whether a client has access to all keys of a range, while auth is on. */
export function permits(users: Users, { client, authRevision }: Sender, access: Access, range: Range): boolean {
  if (authRevision === 0 || authRevision < users.revision) return false;
  return isRoot(users, client) || findFirstForbiddenKey(users, client, access, range.key) >= range.end;
}

/** Returns the first key from this one on that the client's permissions do not cover. */
export function findFirstForbiddenKey(users: Users, client: string, access: Access, key: string): string {
  for (const role of users.rolesByUser.get(client) ?? [])
    for (const one of users.permissionsByRole.get(role) ?? [])
      if ((one.access === access || one.access === 'both') && one.key <= key && key < one.end)
        return findFirstForbiddenKey(users, client, access, one.end);
  return key;
}

/**
 * Applies one kind of request to the user or role `name`, which is field 1 of each. Returns whether etcd counts it as a
 * change; null if that depends on the release.
 */
type Edit = (users: Users, name: string, fields: RawFields) => boolean | null;

const isProtected = (users: Users, name: string) => users.isEnabled && name === root;
const isSameRange = (one: GrantedRange, other: GrantedRange) =>
  one.key === other.key && one.givenEnd === other.givenEnd;

function addIfNew<Value>(all: Map<string, Value>, name: string, empty: Value): boolean {
  if (name === '' || all.has(name)) return false;
  all.set(name, empty);
  return true;
}

const edits = {
  authEnable(users) {
    users.isEnabled ||= isRoot(users, root);
    return false;
  },
  authDisable(users) {
    const { isEnabled } = users;
    users.isEnabled = false;
    return isEnabled;
  },
  authUserAdd: ({ rolesByUser }, name) => addIfNew(rolesByUser, name, new Set()),
  authUserDelete: (users, name) => !isProtected(users, name) && users.rolesByUser.delete(name),
  authUserChangePassword: ({ rolesByUser }, name) => rolesByUser.has(name),
  authUserGrantRole({ rolesByUser, permissionsByRole }, name, fields) {
    const roles = rolesByUser.get(name);
    const role = readText(fields, AuthUserGrantRoleRequest.role);
    if (roles === undefined || roles.has(role) || (role !== root && !permissionsByRole.has(role))) return false;
    roles.add(role);
    return true;
  },
  authUserRevokeRole(users, name, fields) {
    const role = readText(fields, AuthUserRevokeRoleRequest.role);
    return !(isProtected(users, name) && role === root) && users.rolesByUser.get(name)?.delete(role) === true;
  },
  authRoleAdd: ({ permissionsByRole }, name) => (name === '' ? null : addIfNew(permissionsByRole, name, [])),
  authRoleDelete(users, name) {
    if (isProtected(users, name) || !users.permissionsByRole.delete(name)) return false;
    for (const roles of users.rolesByUser.values()) roles.delete(name);
    return true;
  },
  authRoleGrantPermission({ permissionsByRole }, name, fields) {
    const all = permissionsByRole.get(name);
    const granted = decodePermission(readMessage(fields, AuthRoleGrantPermissionRequest.perm));
    if (all === undefined) return false;
    if (granted.key === '' || granted.end <= granted.key) return null;
    // etcd replaces only the first permission with this key.
    const first = all.find(({ key }) => key === granted.key);
    all[first !== undefined && isSameRange(first, granted) ? all.indexOf(first) : all.length] = granted;
    return true;
  },
  authRoleRevokePermission({ permissionsByRole }, name, fields) {
    const all = permissionsByRole.get(name) ?? [];
    const kept = all.filter((one) => !isSameRange(one, decodePermission(fields)));
    if (kept.length < all.length) permissionsByRole.set(name, kept);
    return kept.length < all.length;
  },
} satisfies Partial<Record<keyof typeof InternalRaftRequest, Edit>>;

/**
 * Applies a request if it changes users or roles. Returns false if its outcome depends on the release.
 * @param hasAlarm some releases then check no permissions (etcd issue 22386)
 */
export function editUsers(users: Users, request: RawFields, client: string, hasAlarm: boolean): boolean {
  const kind = (Object.keys(edits) as (keyof typeof edits)[]).find(
    (one) => request[InternalRaftRequest[one]] !== undefined,
  );
  if (kind === undefined) return true;
  if (users.isEnabled && !isRoot(users, client)) return !hasAlarm;
  const fields = readMessage(request, InternalRaftRequest[kind]);
  const isChange = edits[kind](users, readText(fields, 1), fields);
  if (isChange) users.revision++;
  return isChange !== null;
}
