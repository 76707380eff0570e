/** What the record notes of etcd's users, and which differences the operator has to accept. Pure. */

import type { Problem } from '../reports/problems.ts';
import { quote, quoteText } from '../reports/usersText.ts';
import { ownProgram, toRun } from '../reports/wayOut.ts';
import { commonNames } from '../security/certificates.ts';
import { createEntryLookup, isRoleOfAgents, listUsers, selectUndeclared, subtractEntries } from './authEntries.ts';
import type { AuthEntry, AuthState, Difference, NotedUsers } from './authRecord.ts';
import { root } from './declaredUsers.ts';
import type { CurrentUsers } from './distrust.ts';
import { hasName } from './lookups.ts';
import { administrators, getCreatingRole, type KeyPermission, marks } from './userChanges.ts';
import { toNotAppliedProblem } from './userProblems.ts';

/** Returns what the operator is known to have given, beyond the settings. */
export function listTrustedEntries(noted: NotedUsers | undefined): readonly AuthEntry[] {
  if (noted === undefined) return [];
  const selectKind = (wanted: Difference['kind']) =>
    noted.unaccepted.flatMap(({ kind, isByRestore: _, ...entry }) => (kind === wanted ? [entry] : []));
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
    : [
        ...selectGrantable(listSuspended(noted), entries),
        ...listChangedRights(noted, current, created),
        ...unverified.map(toPasswordDifference),
      ];
  const toGrant = selectGrantable(noted?.toGrant ?? [], entries);
  const note = { revision, entries, unaccepted, inherited: noted?.inherited, restore };
  return { hasBeenOn: state.hasBeenOn, created, noted: toGrant.length === 0 ? note : { ...note, toGrant } };
}

/** Returns the state after the operator's acceptance, if etcd has not changed since the note. */
export function withAcceptance({ accepted, ...state }: AuthState, noted: NotedUsers): AuthState {
  const suspended = accepted === true ? listSuspended(noted).map(({ kind: _, ...right }) => right) : [];
  const toGrant = [...(noted.toGrant ?? []), ...suspended];
  return {
    ...state,
    noted: { ...noted, unaccepted: [], inherited: undefined, ...(toGrant.length > 0 && { toGrant }) },
  };
}

function listChangedRights(
  noted: NotedUsers | undefined,
  { entries, restore }: CurrentUsers,
  created: readonly string[],
): readonly Difference[] {
  const trusted = listTrustedEntries(noted);
  const wasLost = createEntryLookup((noted?.unaccepted ?? []).filter(({ isByRestore }) => isByRestore));
  const wasNoted = createEntryLookup(restore === undefined || restore === noted?.restore ? [] : (noted?.entries ?? []));
  const causeOf = (entry: AuthEntry) => (wasNoted(entry) || wasLost(entry)) && ({ isByRestore: true } as const);
  const exists = createEntryLookup(entries);
  const endedWithDeclaration = ({ user, role = '' }: AuthEntry) =>
    isRoleOfAgents(role) || (user !== undefined && hasName(created, user) && !exists({ user }));
  return [
    ...subtractEntries(selectUndeclared(entries), trusted).map((entry): Difference => ({ kind: 'added', ...entry })),
    ...subtractEntries(trusted, entries)
      .filter((entry) => !endedWithDeclaration(entry))
      .map((entry): Difference => ({ kind: 'removed', ...entry, ...causeOf(entry) })),
  ];
}

export function listSuspended(noted: NotedUsers | undefined): readonly Difference[] {
  return (noted?.unaccepted ?? []).filter(({ kind }) => kind === 'suspended');
}

/** Returns those rights that etcd lacks, although it has their user and their role. */
export function selectGrantable<Right extends AuthEntry>(
  rights: readonly Right[],
  entries: readonly AuthEntry[],
): readonly Right[] {
  if (rights.length === 0) return [];
  const exists = createEntryLookup(entries);
  const users = new Set(listUsers(entries));
  // etcd grants the role `root` also if no role has that name.
  const hasHolder = ({ user, role = '' }: AuthEntry) =>
    (user === undefined || users.has(user)) && (role === root || exists({ role }));
  return rights.filter((right) => hasHolder(right) && !exists(right));
}

function toPasswordDifference(user: string): Difference {
  return { kind: 'password', user };
}

/** Returns everything that the operator has not accepted. */
export function listDifferences(noted: NotedUsers | undefined): readonly Difference[] {
  if (!noted?.inherited) return noted?.unaccepted ?? [];
  return [
    ...listSuspended(noted),
    ...selectUndeclared(noted.entries).map((entry): Difference => ({ kind: 'added', ...entry })),
    ...noted.unaccepted.filter(({ kind }) => kind === 'removed'),
    ...listUsers(noted.entries)
      .filter((user) => user !== commonNames.client)
      .map(toPasswordDifference),
  ];
}

/** Returns a difference in words, for a message. */
export function describeDifference({ kind, user, role, permission }: Difference): string {
  const [ofUser, ofRole] = [`the user ${quoteText(user ?? '')}`, `the role ${quoteText(role ?? '')}`];
  if (kind === 'password') return `the password of ${ofUser} is unverified`;
  const has = { added: 'has', removed: 'has lost', suspended: 'would get back' }[kind];
  if (permission !== undefined) return `${ofRole} ${has} ${describePermission(permission)}`;
  if (user !== undefined && role !== undefined) return `${ofUser} ${has} ${ofRole}`;
  return `${user === undefined ? ofRole : ofUser} ${kind === 'added' ? 'was not made by the agents' : 'is gone'}`;
}

function describePermission({ permType, key, range_end: end }: KeyPermission): string {
  const [from, to] = [key, end].map((text) => quote(atob(text)));
  // etcd's notation for a range without an end is one zero byte.
  const range = end === 'AA==' ? `all keys from ${from}` : `the keys from ${from} up to ${to}`;
  return `${permType} on ${end === '' ? `the key ${from}` : range}`;
}

const mostListed = 10;
const longestClause = 200;

/** Returns the first differences in words, for a message. */
export function summarizeDifferences(differences: readonly Difference[]): string {
  const listed = differences.slice(0, mostListed).map((one) => describeDifference(one).slice(0, longestClause));
  const more = differences.length - listed.length;
  return [...listed, ...(more > 0 ? [`and ${more} more`] : [])].join('; ');
}

export const acceptanceAdvice = 'Revoke what you did not grant, and accept the rest';
export const waysToAcceptance = [toRun('review the users, and accept them', ownProgram, 'users')];

/** Returns a problem while rights are suspended, whether or not the setting `auth` is true. */
export function listSuspensionProblems(state: Pick<AuthState, 'noted'> | null): readonly Problem[] {
  const suspended = listSuspended(state?.noted);
  if (suspended.length === 0) return [];
  const text = `the restored data has rights that were revoked since, and they give no access. If you accept them, ${summarizeDifferences(suspended)}`;
  return [{ text, heading: 'users-differ', ways: waysToAcceptance }];
}

export function listDifferenceProblems(state: Pick<AuthState, 'noted'> | null): readonly Problem[] {
  const unaccepted = (state?.noted?.unaccepted ?? []).filter(({ kind }) => kind !== 'suspended');
  if (unaccepted.length === 0) return [];
  const text = `auth was off or may have been, so any client may have caused this: ${summarizeDifferences(unaccepted)}. ${acceptanceAdvice}`;
  return [{ text, heading: 'users-differ', ways: waysToAcceptance }];
}

/** Covers the time until the leader's agent has compared the users, and a change of the leader. */
export function listRecordedAuthProblems(
  state: Pick<AuthState, 'hasBeenOn' | 'noted' | 'distrust'> | null,
): readonly Problem[] {
  const isUnchecked = state?.hasBeenOn === true && state.distrust !== undefined;
  const unchecked = toNotAppliedProblem(
    "auth is off or may have been, and the agents have not checked etcd's users since",
  );
  return [...(isUnchecked ? [unchecked] : []), ...listSuspensionProblems(state), ...listDifferenceProblems(state)];
}
