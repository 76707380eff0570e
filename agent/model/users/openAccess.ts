/**
 * What open connections may still read. etcd checks permissions only when a watch begins (server/etcdserver/api/v3rpc/
 * watch.go: isWatchPermitted), so access that is taken back ends only when the member restarts. Pure.
 */
import type { ClusterSettings } from '../record/clusterSettings.ts';
import { type DeclaredUser, type DeclaredUsers, findDeclaration } from './declaredUsers.ts';
import type { RoundsByHand } from './roundsByHand.ts';
import { hasRole, marks, type UserChange, type UserFacts } from './userChanges.ts';

export interface AccessState {
  /** When the leader's agent last saw the cluster. A restore does not change it. */
  readonly isAuthOn: boolean;
  /**
   * The declared users, as they were last applied. Agents of 2.0 find withdrawals by them. Absent: a connection can have
   * more than the settings give, so another withdrawal follows once auth is on and the users match.
   */
  readonly granted?: DeclaredUsers | undefined;
  /** How often access was taken back. A member that started before the last time restarts. */
  readonly withdrawals: number;
  /** Absent until a right is withdrawn by hand, and after a write by an agent of 2.0. */
  readonly byHand?: RoundsByHand | undefined;
}

/** Item `access`. It is absent until auth has been on. */
export interface AccessRecord extends AccessState {
  readonly cluster: string;
  readonly item: 'access';
  /** Increases with each write. A write names the token that it replaces. */
  readonly token: number;
}

export type UserSettings = Pick<ClusterSettings, 'users' | 'auth'>;

/** Returns the users that the agents keep as declared; undefined if they change no user. */
export function getManagedUsers({ users, auth }: UserSettings): DeclaredUsers | undefined {
  return users ?? (auth === true ? {} : undefined);
}

/** Returns whether these settings give less than those that were last applied. */
export function exceedsSettings(granted: AccessState['granted'], settings: UserSettings): boolean {
  if (granted === undefined) return true;
  const declared = getManagedUsers(settings) ?? granted;
  return Object.entries(granted).some(([name, before]) => !keepsAccess(before, findDeclaration(declared, name)));
}

/** etcd checks each write, so a prefix that stays readable needs no restart. */
function keepsAccess(before: DeclaredUser, after: DeclaredUser | undefined): boolean {
  if (after === undefined || (before.gateway && !after.gateway)) return false;
  if (after.root || before.root) return after.root === true;
  const readable = listPrefixes(after);
  return listPrefixes(before).every((prefix) => readable.some((wider) => prefix.startsWith(wider)));
}

const listPrefixes = ({ read = [], readWrite = [] }: DeclaredUser): readonly string[] => [...read, ...readWrite];

/**
 * Returns whether one of the agents' changes ends a login: it replaces the password of a gateway user, which no copy of
 * the users shows, or it deletes a user, which a rollback can have left out of `granted`.
 */
export function endsLogin(change: UserChange, { etcd, passwords }: UserFacts): boolean {
  if (change.verb === 'discardPassword') return hasRole(etcd, change.user, marks.password);
  if (change.verb !== 'setPassword') return change.verb === 'deleteUser';
  return passwords.get(change.user) === 'differs' && hasRole(etcd, change.user, marks.password);
}
