/**
 * Decides what the agents take back of etcd's users while these are not trusted. They change only the marks, and the
 * users that they created. Everything else is reported (differences.ts). Pure.
 */

import { commonNames } from '../security/certificates.ts';
import { createEntryLookup, isMark, isRoleOfAgents, listUsers } from './authEntries.ts';
import type { AuthEntry, AuthState, Distrust, NotedUsers } from './authRecord.ts';
import { findDeclaration, root } from './declaredUsers.ts';
import { listTrustedEntries } from './differences.ts';
import { createIndexCache, hasName } from './lookups.ts';
import {
  addRole,
  administrators,
  getCreatingRole,
  getOwnRole,
  grant,
  hasRole,
  isMadeByAgents,
  marks,
  ownRolePrefix,
  revoke,
  type UserChange,
  type UserFacts,
  when,
  withoutRepeats,
} from './userChanges.ts';

export interface UndoFacts extends UserFacts, Pick<AuthState, 'created' | 'noted'> {
  readonly distrust: Distrust;
  /** The users whose password the agents have set, with no change by anyone else since. */
  readonly replaced: ReadonlySet<string>;
}

const groupByUser = (entries: readonly AuthEntry[]) => Map.groupBy(entries, ({ user }) => user);
const getNotedByUser = createIndexCache((noted: NotedUsers) => groupByUser(noted.entries));
const getTrustedByUser = createIndexCache((noted: NotedUsers) => groupByUser(listTrustedEntries(noted)));

/** Returns the changes that come before `planUserChanges`. Decide again after them, until there are none. */
export function planUndoChanges(facts: UndoFacts): readonly UserChange[] {
  const { etcd, noted } = facts;
  const own = listOwnUsers(facts);
  const notedRoles = (noted?.entries ?? []).flatMap(
    ({ user, role, permission }) => (!user && !permission && role) || [],
  );
  const changes = [
    ...etcd.users
      .filter((user) => !administrators.includes(user))
      .flatMap((user) => (hasName(own, user) ? planForOwnUser(facts, user) : planForOtherUser(facts, user))),
    // A user whose own role is missing would keep the rest of a declaration that has ended.
    ...notedRoles
      .filter((role) => role.startsWith(ownRolePrefix) && keepsDeclaredRoot(facts, role.slice(ownRolePrefix.length)))
      .flatMap((role) => addRole(etcd, role)),
    ...revokePermissionsOfMarks(facts),
  ];
  // etcd rejects a revocation of a role that was just deleted.
  return withoutRepeats(changes).toSorted((a, b) => Number(a.verb === 'deleteRole') - Number(b.verb === 'deleteRole'));
}

/** Returns the existing users that the agents created, without the administrators. */
function listOwnUsers(facts: UndoFacts): readonly string[] {
  return facts.etcd.users.filter((user) => isOwnUser(facts, user, isMadeByAgents(facts.etcd, user)));
}

/**
 * Returns whether the agents treat a user of untrusted data as their own, and so delete it unless it is declared.
 * @param isMarked whether etcd has a mark that says so
 */
export function isOwnUser(
  { created, noted, distrust }: Pick<UndoFacts, 'created' | 'noted' | 'distrust'>,
  user: string,
  isMarked: boolean,
): boolean {
  if (administrators.includes(user)) return false;
  const isNoted = () => noted !== undefined && getNotedByUser(noted).has(user);
  // Of a release before 2.0, or of another cluster. A client gains nothing by a forged mark: such a user loses rights.
  if (!hasName(created, user)) return isMarked && !isNoted();
  // With auth on, the operator may have used the name of a deleted user again.
  return isMarked || distrust === 'wasOff' || isNoted();
}

function planForOwnUser(facts: UndoFacts, user: string): readonly UserChange[] {
  const { declared, etcd, noted, passwords, replaced, distrust } = facts;
  // The option `no_password` is permanent, so only a new user can get the password of its secret.
  const takesNoPassword = replaced.has(user) && passwords.get(user) === 'differs';
  const wanted = findDeclaration(declared, user);
  if (wanted === undefined || takesNoPassword) return [{ verb: 'deleteUser', user }];
  // The mark has the password discarded when the user stops being a gateway user.
  const isUntested = wanted.gateway === true && !passwords.has(user);
  return [
    ...when(!isMadeByAgents(etcd, user), ...grant(etcd, user, marks.created)),
    ...when(isUntested && noted !== undefined, ...grant(etcd, user, marks.password)),
    ...correctRootMark(facts, user),
    ...(noted !== undefined && distrust === 'wasOff' ? restoreNotedRoles(facts, user) : []),
  ];
}

/** Removes forged marks from a user that the agents did not create. They would delete it, or replace its password. */
function planForOtherUser(facts: UndoFacts, user: string): readonly UserChange[] {
  const { etcd } = facts;
  return [
    ...revoke(etcd, user, marks.created),
    ...revoke(etcd, user, marks.password),
    ...when(hasName(etcd.roles, getCreatingRole(user)), { verb: 'deleteRole', role: getCreatingRole(user) }),
    ...correctRootMark(facts, user),
  ];
}

/** The mark decides whether the user keeps the role `root` when its declaration ends. */
function correctRootMark(facts: UndoFacts, user: string): readonly UserChange[] {
  const { declared, etcd, noted } = facts;
  if (noted === undefined || !hasRole(etcd, user, root)) return [];
  if (!hadRole(facts, user, root))
    return when(findDeclaration(declared, user)?.root === true, ...grant(etcd, user, marks.root));
  return hadRole(facts, user, marks.root) ? grant(etcd, user, marks.root) : revoke(etcd, user, marks.root);
}

/** Gives a user its noted roles again. Keeps a role that was reported before, since the operator may have given it. */
function restoreNotedRoles(facts: UndoFacts, user: string): readonly UserChange[] {
  const { declared, etcd, noted } = facts;
  const trusted = (noted && getTrustedByUser(noted).get(user)) ?? [];
  const given = trusted.flatMap(({ role }) => role ?? []);
  const isDeclared = (role: string) =>
    role === getOwnRole(user) || isMark(role) || (role === root && findDeclaration(declared, user)?.root === true);
  const gained = (etcd.rolesOf.get(user) ?? []).filter(
    (role) => !isDeclared(role) && !given.includes(role) && !hadRole(facts, user, role),
  );
  // A role that is missing itself is the operator's to add again.
  const lost = given.filter((role) => hasName(etcd.roles, role));
  return [...gained.flatMap((role) => revoke(etcd, user, role)), ...lost.flatMap((role) => grant(etcd, user, role))];
}

function keepsDeclaredRoot(facts: UndoFacts, user: string): boolean {
  return hadRole(facts, user, marks.root) && hasRole(facts.etcd, user, root);
}

/** Every user with a mark has the permissions of that role. */
function revokePermissionsOfMarks({ etcd, noted, distrust }: UndoFacts): readonly UserChange[] {
  if (noted === undefined || distrust !== 'wasOff') return [];
  const wasNoted = createEntryLookup(noted.entries);
  return [...etcd.permissionsOf]
    .filter(([role]) => isRoleOfAgents(role) && !role.startsWith(ownRolePrefix))
    .flatMap(([role, all]) => all.map((permission) => ({ verb: 'revokePermission', role, permission }) as const))
    .filter(({ role, permission }) => !wasNoted({ role, permission }));
}

function hadRole({ noted }: UndoFacts, user: string, role: string): boolean {
  const entries = (noted && getNotedByUser(noted).get(user)) ?? [];
  return entries.some((entry) => entry.role === role);
}

/** Returns the changes that replace the passwords which are the agents' to choose. Administrators are first. */
export function planPasswordChanges(facts: UndoFacts): readonly UserChange[] {
  const { declared, etcd, created, noted, distrust, passwords, replaced } = facts;
  const known = new Set(listUsers(noted?.entries ?? []));
  const isGateway = (user: string) => findDeclaration(declared, user)?.gateway === true;
  const isCertain = distrust === 'wasOff' || distrust === 'restored';
  // Before the first note, only the record shows that no client of the operator depends on a user's password.
  const isDue = (user: string) =>
    noted === undefined ? isCertain && hasName(created, user) : isCertain || !known.has(user);
  const users = [
    commonNames.client,
    ...(hasName(created, root) && distrust !== 'rights' ? [root] : []),
    ...listOwnUsers(facts).filter(
      (user) => findDeclaration(declared, user) !== undefined && (isGateway(user) || isDue(user)),
    ),
  ];
  return users
    .filter((user) => hasName(etcd.users, user) && !replaced.has(user))
    .flatMap((user) => {
      if (!isGateway(user)) return [{ verb: 'discardPassword', user }];
      // With auth on, the password is tested instead.
      return when(passwords.get(user) === 'untested', { verb: 'setPassword', user });
    });
}
