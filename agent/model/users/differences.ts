/** What the record notes of etcd's users, and which differences the operator has to accept. Pure. */

import type { Problem } from '../reports/problems.ts';
import { commonNames } from '../security/certificates.ts';
import { createEntryLookup, isRoleOfAgents, listUsers, selectUndeclared, subtractEntries } from './authEntries.ts';
import type { AuthEntry, AuthState, Difference, NotedUsers } from './authRecord.ts';
import type { CurrentUsers } from './distrust.ts';
import { hasName } from './lookups.ts';
import { administrators, getCreatingRole, type KeyPermission, marks } from './userChanges.ts';
import { toNotAppliedProblem } from './userProblems.ts';

/** Returns what the operator is known to have given, beyond the settings. */
export function listTrustedEntries(noted: NotedUsers | undefined): readonly AuthEntry[] {
  if (noted === undefined) return [];
  const selectKind = (wanted: Difference['kind']) =>
    noted.unaccepted.flatMap(({ kind, ...entry }) => (kind === wanted ? [entry] : []));
  return [...subtractEntries(selectUndeclared(noted.entries), selectKind('added')), ...selectKind('removed')];
}

/**
 * Returns the state after a check with auth on. With `distrust` or unaccepted differences, the users must match the
 * settings.
 * @param verified the users whose password the agents have just set or tested
 */
export function withNote(state: AuthState, current: CurrentUsers, verified: ReadonlySet<string>): AuthState {
  const { noted, distrust } = state;
  const { revision, entries, restore = noted?.restore } = current;
  const exists = createEntryLookup(entries);
  const users = listUsers(entries);
  const isOwn = (user: string) => exists({ user, role: marks.created }) || exists({ role: getCreatingRole(user) });
  const created = [...new Set([...state.created, ...users.filter(isOwn)])].filter(
    (user) => administrators.includes(user) || isOwn(user) || !exists({ user }),
  );
  const before = noted?.unaccepted ?? [];
  const doubtsAll = distrust === 'passwords' || distrust === 'wasOff';
  const wasUnverified = createEntryLookup(before.filter(({ kind }) => kind === 'password'));
  const unverified = users.filter((user) => !verified.has(user) && (doubtsAll || wasUnverified({ user })));
  const isTrusted = distrust === undefined && before.length === 0;
  const unaccepted = isTrusted
    ? []
    : [...listChangedRights(noted, entries, created), ...unverified.map(toPasswordDifference)];
  return { hasBeenOn: true, created, noted: { revision, entries, unaccepted, inherited: noted?.inherited, restore } };
}

function listChangedRights(
  noted: NotedUsers | undefined,
  entries: readonly AuthEntry[],
  created: readonly string[],
): readonly Difference[] {
  const trusted = listTrustedEntries(noted);
  const exists = createEntryLookup(entries);
  const endedWithDeclaration = ({ user, role = '' }: AuthEntry) =>
    isRoleOfAgents(role) || (user !== undefined && hasName(created, user) && !exists({ user }));
  return [
    ...subtractEntries(selectUndeclared(entries), trusted).map((entry): Difference => ({ kind: 'added', ...entry })),
    ...subtractEntries(trusted, entries)
      .filter((entry) => !endedWithDeclaration(entry))
      .map((entry): Difference => ({ kind: 'removed', ...entry })),
  ];
}

function toPasswordDifference(user: string): Difference {
  return { kind: 'password', user };
}

/** Returns everything that the operator has not accepted. */
export function listDifferences(noted: NotedUsers | undefined): readonly Difference[] {
  if (!noted?.inherited) return noted?.unaccepted ?? [];
  return [
    ...selectUndeclared(noted.entries).map((entry): Difference => ({ kind: 'added', ...entry })),
    ...noted.unaccepted.filter(({ kind }) => kind === 'removed'),
    ...listUsers(noted.entries)
      .filter((user) => user !== commonNames.client)
      .map(toPasswordDifference),
  ];
}

/** Returns a difference in words, for a message. */
export function describeDifference({ kind, user, role, permission }: Difference): string {
  if (kind === 'password') return `the password of the user ${quoteName(user)} is unverified`;
  const has = kind === 'added' ? 'has' : 'has lost';
  if (permission !== undefined) return `the role ${quoteName(role)} ${has} ${describePermission(permission)}`;
  if (user !== undefined && role !== undefined) return `the user ${quoteName(user)} ${has} the role ${quoteName(role)}`;
  const what = user === undefined ? `role ${quoteName(role)}` : `user ${quoteName(user)}`;
  return `the ${what} ${kind === 'added' ? 'was not made by the agents' : 'is gone'}`;
}

function describePermission({ permType, key, range_end: end }: KeyPermission): string {
  const [from, to] = [key, end].map((text) => quoteName(Buffer.from(text, 'base64').toString()));
  // etcd's notation for a range without an end is one zero byte.
  const range = end === 'AA==' ? `all keys from ${from}` : `the keys from ${from} up to ${to}`;
  return `${permType} on ${end === '' ? `the key ${from}` : range}`;
}

/** Any client may have chosen the name, so it must not reach a terminal as it is. */
function quoteName(name = ''): string {
  if (/^[\w./:-]+$/.test(name)) return name;
  return JSON.stringify(name).replace(/[^ -~]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

const mostListed = 10;
const longestClause = 200;

/** Returns the first differences in words, for a message. */
export function summarizeDifferences(differences: readonly Difference[]): string {
  const listed = differences.slice(0, mostListed).map((one) => describeDifference(one).slice(0, longestClause));
  const more = differences.length - listed.length;
  return [...listed, ...(more > 0 ? [`and ${more} more`] : [])].join('; ');
}

export const acceptanceAdvice = 'Take back what you did not give, and accept the rest: etcd-appliance users';

export function listDifferenceProblems(state: Pick<AuthState, 'noted'> | null): readonly Problem[] {
  const unaccepted = state?.noted?.unaccepted ?? [];
  if (unaccepted.length === 0) return [];
  const text = `auth was off or may have been, so any client may have caused this: ${summarizeDifferences(unaccepted)}. ${acceptanceAdvice}`;
  return [{ text, heading: 'users-differ' }];
}

/** Covers the time until the leader's agent has compared the users, and a change of the leader. */
export function listRecordedAuthProblems(
  state: Pick<AuthState, 'hasBeenOn' | 'noted' | 'distrust'> | null,
): readonly Problem[] {
  const isUnchecked = state?.hasBeenOn === true && state.distrust !== undefined;
  const unchecked = toNotAppliedProblem(
    "auth is off or may have been, and the agents have not checked etcd's users since",
  );
  return [...(isUnchecked ? [unchecked] : []), ...listDifferenceProblems(state)];
}
