/**
 * Decides how etcd's users and roles have to change to match the declared ones. Pure.
 *
 * Roles in etcd record what the agents made, so this knowledge is restored together with the users. Each mark is set
 * before the change that it stands for, and removed after that is undone. So any prefix of the changes can be resumed.
 * While auth is off, every client can forge the marks, so undoChanges.ts first corrects them from the record.
 *
 * | role | meaning |
 * | --- | --- |
 * | `etcd-appliance:user:NAME` | has the declared prefixes; the first role of a user, and the last one to go |
 * | `etcd-appliance:creating:NAME` | exists until a new user has the next mark |
 * | `etcd-appliance:created` | the agents created this user |
 * | `etcd-appliance:password` | the agents gave this user the password of its secret |
 * | `etcd-appliance:root` | the agents gave this user the role `root` |
 */

import { commonNames } from '../security/certificates.ts';
import { type DeclaredUser, type DeclaredUsers, findDeclaration, root } from './declaredUsers.ts';
import { hasName } from './lookups.ts';

/** As in etcd's JSON gateway: the keys are base64. */
export interface KeyPermission {
  readonly permType: 'READ' | 'WRITE' | 'READWRITE';
  readonly key: string;
  readonly range_end: string;
}

export interface EtcdUsers {
  readonly users: readonly string[];
  readonly roles: readonly string[];
  /** By user: at least the existing ones among `listNamesToRead`. */
  readonly rolesOf: ReadonlyMap<string, readonly string[]>;
  /** By role: at least the own roles of those users. */
  readonly permissionsOf: ReadonlyMap<string, readonly KeyPermission[]>;
}

/** `untested`: etcd checks no password while auth is off. */
export type PasswordState = 'fits' | 'differs' | 'untested';

/** A new user, and one whose password is discarded, get a random password that is stored nowhere. */
export type UserChange =
  | { readonly verb: 'addUser' | 'deleteUser' | 'setPassword' | 'discardPassword'; readonly user: string }
  | { readonly verb: 'addRole' | 'deleteRole'; readonly role: string }
  | { readonly verb: 'grantRole' | 'revokeRole'; readonly user: string; readonly role: string }
  | {
      readonly verb: 'grantPermission' | 'revokePermission';
      readonly role: string;
      readonly permission: KeyPermission;
    };

export interface UserFacts {
  readonly declared: DeclaredUsers;
  /** Whether auth is to be on, for which etcd requires the user `root` with the role `root`. */
  readonly needsRoot: boolean;
  readonly etcd: EtcdUsers;
  /** By gateway user. Absent: its secret could not be read. */
  readonly passwords: ReadonlyMap<string, PasswordState>;
}

export const ownRolePrefix = 'etcd-appliance:user:';
export const marks = {
  created: 'etcd-appliance:created',
  password: 'etcd-appliance:password',
  root: 'etcd-appliance:root',
};
export const getCreatingRole = (user: string) => `etcd-appliance:creating:${user}`;
/** They have the role `root`, and no marks. The agents' own user is first. */
export const administrators: readonly string[] = [commonNames.client, root];

/** Returns the role with the declared prefixes of a user. */
export function getOwnRole(user: string): string {
  return `${ownRolePrefix}${user}`;
}

/** Returns the users that the decision needs: the declared ones, formerly declared ones, and the administrators. */
export function listNamesToRead(declared: DeclaredUsers, roles: readonly string[]): readonly string[] {
  return [...administrators, ...listManagedNames(declared, roles)];
}

function listManagedNames(declared: DeclaredUsers, roles: readonly string[]): readonly string[] {
  const former = roles.filter((role) => role.startsWith(ownRolePrefix)).map((role) => role.slice(ownRolePrefix.length));
  return [...new Set([...Object.keys(declared), ...former])];
}

export function isMadeByAgents({ roles, rolesOf }: EtcdUsers, user: string): boolean {
  return rolesOf.get(user)?.includes(marks.created) === true || hasName(roles, getCreatingRole(user));
}

/** Returns the changes in their order; none if everything matches. The agents' own user comes first. */
export function planUserChanges(facts: UserFacts): readonly UserChange[] {
  const { declared, needsRoot, etcd } = facts;
  const changes = [
    ...[commonNames.client, ...(needsRoot ? [root] : [])].flatMap((user) => planForAdministrator(etcd, user)),
    ...listManagedNames(declared, etcd.roles).flatMap((user) => {
      const wanted = findDeclaration(declared, user);
      return wanted === undefined ? planForRemovedUser(etcd, user) : planForDeclaredUser(facts, user, wanted);
    }),
  ];
  return withoutRepeats(changes);
}

/** Keeps the first of equal changes. Several users can need the same missing role. */
export function withoutRepeats(changes: readonly UserChange[]): readonly UserChange[] {
  return [...new Map(changes.map((change) => [JSON.stringify(change), change])).values()];
}

/** Returns the changes after which the user exists and has the role `root`. */
export function planForAdministrator(etcd: EtcdUsers, user: string): readonly UserChange[] {
  return [...when(!hasName(etcd.users, user), { verb: 'addUser', user }), ...grant(etcd, user, root)];
}

function planForDeclaredUser(
  { etcd, passwords }: UserFacts,
  user: string,
  wanted: DeclaredUser,
): readonly UserChange[] {
  const role = getOwnRole(user);
  const isNew = !hasName(etcd.users, user);
  const isCreating = isNew || hasName(etcd.roles, getCreatingRole(user));
  const hadPassword = hasRole(etcd, user, marks.password);
  const password = wanted.gateway && (isNew || isMadeByAgents(etcd, user)) ? passwords.get(user) : undefined;
  return [
    ...addRole(etcd, role),
    ...planPermissionChanges(role, etcd.permissionsOf.get(role) ?? [], listWantedPermissions(wanted)),
    ...when(isNew, ...addRole(etcd, getCreatingRole(user)), { verb: 'addUser', user }),
    ...when(isCreating, ...grant(etcd, user, marks.created), { verb: 'deleteRole', role: getCreatingRole(user) }),
    ...when(!hasRole(etcd, user, role), { verb: 'grantRole', user, role }),
    ...(wanted.root
      ? when(!hasRole(etcd, user, root), ...grant(etcd, user, marks.root), ...grant(etcd, user, root))
      : revokeGivenRoot(etcd, user)),
    ...when(password !== undefined && (!hadPassword || password === 'differs'), ...grant(etcd, user, marks.password), {
      verb: 'setPassword',
      user,
    }),
    ...when(!wanted.gateway && hadPassword, { verb: 'discardPassword', user }, ...revoke(etcd, user, marks.password)),
  ];
}

/** A user that has left the settings is deleted if the agents made it. Otherwise it loses what they gave it. */
function planForRemovedUser(etcd: EtcdUsers, user: string): readonly UserChange[] {
  const isOurs = hasName(etcd.users, user) && isMadeByAgents(etcd, user);
  return [
    ...(isOurs ? [{ verb: 'deleteUser', user } as const] : revokeGivenRoot(etcd, user)),
    ...when(hasName(etcd.roles, getCreatingRole(user)), { verb: 'deleteRole', role: getCreatingRole(user) }),
    // etcd also takes a deleted role from its users.
    { verb: 'deleteRole', role: getOwnRole(user) },
  ];
}

/** Revokes the role `root` if the agents gave it. One that was granted by hand stays. */
function revokeGivenRoot(etcd: EtcdUsers, user: string): readonly UserChange[] {
  return when(hasRole(etcd, user, marks.root), ...revoke(etcd, user, root), ...revoke(etcd, user, marks.root));
}

/** Grants first, so that a client whose prefix becomes longer or shorter always has one of the two. */
function planPermissionChanges(
  role: string,
  present: readonly KeyPermission[],
  wanted: readonly KeyPermission[],
): UserChange[] {
  const sameRange = (a: KeyPermission, b: KeyPermission) => a.key === b.key && a.range_end === b.range_end;
  const same = (a: KeyPermission, b: KeyPermission) => sameRange(a, b) && a.permType === b.permType;
  const missing = wanted.filter((one) => !present.some((other) => same(one, other)));
  // A grant replaces the type of a permission with the same range.
  const extra = present.filter(
    (one) => !wanted.some((other) => same(one, other)) && !missing.some((other) => sameRange(one, other)),
  );
  return [
    ...missing.map((permission) => ({ verb: 'grantPermission', role, permission }) as const),
    ...extra.map((permission) => ({ verb: 'revokePermission', role, permission }) as const),
  ];
}

function listWantedPermissions({ read = [], readWrite = [] }: DeclaredUser): readonly KeyPermission[] {
  return [...new Set([...readWrite, ...read])].map((prefix) => {
    const key = Buffer.from(prefix);
    const end = Buffer.from(prefix);
    // The range ends at the next value of the last byte. UTF-8 has no byte 0xff, which would carry.
    end.writeUInt8(end.readUInt8(end.length - 1) + 1, end.length - 1);
    const permType = readWrite.includes(prefix) ? 'READWRITE' : 'READ';
    return { permType, key: key.toString('base64'), range_end: end.toString('base64') };
  });
}

export function hasRole({ rolesOf }: EtcdUsers, user: string, role: string): boolean {
  return rolesOf.get(user)?.includes(role) === true;
}

export function addRole({ roles }: EtcdUsers, role: string): readonly UserChange[] {
  return when(!hasName(roles, role), { verb: 'addRole', role });
}

export function grant(etcd: EtcdUsers, user: string, role: string): readonly UserChange[] {
  return when(!hasRole(etcd, user, role), ...addRole(etcd, role), { verb: 'grantRole', user, role });
}

export function revoke(etcd: EtcdUsers, user: string, role: string): readonly UserChange[] {
  return when(hasRole(etcd, user, role), { verb: 'revokeRole', user, role });
}

export function when(condition: boolean, ...changes: readonly UserChange[]): readonly UserChange[] {
  return condition ? changes : [];
}
