/**
 * Restored data can have rights that were taken back since. The agents suspend them: they revoke them, and grant them
 * again only if the operator accepts the list of differences. Pure.
 */
import { createEntryLookup, isRoleOfAgents, selectUndeclared } from './authEntries.ts';
import type { AuthEntry, AuthState, Difference, NotedUsers } from './authRecord.ts';
import { listSuspended } from './differences.ts';
import { groupPermissions, toRange } from './keyRanges.ts';
import { getManagedUsers, type UserSettings } from './openAccess.ts';
import { isOwnUser } from './undoChanges.ts';
import { administrators, type KeyPermission, marks, type UserChange } from './userChanges.ts';

/**
 * Returns the roles of users, and the permissions of roles, that restored data has and the note lacks. It leaves out
 * what the agents correct anyway, from the settings or as their own.
 */
export function listWithdrawnRights(
  restored: readonly AuthEntry[],
  { created, noted }: Pick<AuthState, 'created' | 'noted'>,
  settings: UserSettings,
): readonly AuthEntry[] {
  if (noted === undefined) return [];
  const kept = listKeptEntries(noted);
  const [isKept, isRestored] = [createEntryLookup(kept), createEntryLookup(restored)];
  const permissionsByRole = groupPermissions(kept);
  const isUndone = (user: string) =>
    settings.auth === true &&
    isOwnUser({ created, noted, distrust: 'wasOff' }, user, isRestored({ user, role: marks.created }));
  const candidates = getManagedUsers(settings) === undefined ? restored : selectUndeclared(restored);
  return candidates.filter(({ user, role, permission }) => {
    if (role === undefined || (settings.auth === true && isRoleOfAgents(role))) return false;
    if (permission !== undefined) return !permissionsByRole.get(role)?.some((one) => includes(one, permission));
    return user !== undefined && !administrators.includes(user) && !isKept({ user, role }) && !isUndone(user);
  });
}

/** What an earlier restore has lost was not taken back, so the undo of that restore brings it back. */
function listKeptEntries({ entries, unaccepted }: NotedUsers): readonly AuthEntry[] {
  return [...entries, ...unaccepted.filter(({ isByRestore }) => isByRestore)];
}

function includes(wider: KeyPermission, permission: KeyPermission): boolean {
  if (![permission.permType, 'READWRITE'].includes(wider.permType)) return false;
  const [outer, inner] = [toRange(wider), toRange(permission)];
  const endsWithin = outer.end === null || (inner.end !== null && inner.end.compare(outer.end) <= 0);
  return outer.start.compare(inner.start) <= 0 && endsWithin;
}

/** Returns the note with these rights among its differences. */
export function withSuspended(noted: NotedUsers, rights: readonly AuthEntry[]): NotedUsers {
  const isListed = createEntryLookup(listSuspended(noted));
  const added = rights.filter((one) => !isListed(one)).map((one): Difference => ({ kind: 'suspended', ...one }));
  return { ...noted, unaccepted: [...added, ...noted.unaccepted] };
}

/** Returns the changes that take these rights away. A permission whose type was lowered gets the noted type. */
export function planSuspension(rights: readonly AuthEntry[], noted: NotedUsers): readonly UserChange[] {
  const permissionsByRole = groupPermissions(noted.entries);
  return rights.map(({ user = '', role = '', permission }): UserChange => {
    if (permission === undefined) return { verb: 'revokeRole', user, role };
    const lowered = permissionsByRole
      .get(role)
      ?.find(({ key, range_end }) => key === permission.key && range_end === permission.range_end);
    return { verb: lowered ? 'grantPermission' : 'revokePermission', role, permission: lowered ?? permission };
  });
}

export function toGrant({ user = '', role = '', permission }: AuthEntry): UserChange {
  return permission === undefined ? { verb: 'grantRole', user, role } : { verb: 'grantPermission', role, permission };
}
