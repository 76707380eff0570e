/**
 * Decides whether the changes since the record's note are the operator's. Pure.
 *
 * That auth is on proves nothing: while it is off, a client can make itself root and enable it, all between two checks.
 * Two counters show that. A member counts how often it has disabled auth. And the revision of the auth store increases
 * by one with each change of a user or role, and when auth is disabled (etcd: server/auth/store.go, commitRevision).
 */
import type { DormantRecord } from '../record/dormant.ts';
import { countLeastChanges } from './authEntries.ts';
import { type AuthEntry, type Distrust, distrusts, type NotedUsers } from './authRecord.ts';

/** How many requests a member has applied. */
export interface AppliedCounts {
  /** Changes when the member restarts, or may have skipped entries for a snapshot. Counts of two runs say nothing. */
  readonly run: string;
  /** Those that disable auth. */
  readonly disables: number;
  /** Those that delete a user or a role, revoke a right, or replace a password. */
  readonly withdrawals: number;
}

/** etcd's users while auth is on, all of one revision. */
export interface CurrentUsers {
  readonly revision: string;
  readonly entries: readonly AuthEntry[];
  /** See `identifyLastRestore`. */
  readonly restore: string | undefined;
}

/**
 * Returns null if only the operator and the agents can have changed anything.
 * @param disables how often auth was disabled since the note; null: unknown
 */
export function findDistrust(noted: NotedUsers, current: CurrentUsers, disables: number | null): Distrust | null {
  const visible = countLeastChanges(noted.entries, current.entries);
  const changes = Number(current.revision) - Number(noted.revision);
  /** Requests that have left no trace: one that disables auth, or one that sets a password. */
  const hidden = changes - visible;
  if (hidden < 0 || (disables ?? 0) > 0) return 'wasOff';
  if (current.restore !== undefined && current.restore !== noted.restore) return changes === 0 ? 'restored' : 'wasOff';
  if (changes === 0) return null;
  // An unaccepted right or password may make a client root, so auth no longer shows who has made a change.
  if (noted.unaccepted.length > 0) return hidden === 0 ? 'rights' : 'passwords';
  if (disables === 0 || hidden === 0) return null;
  if (hidden > 1) return 'passwords';
  return visible === 0 ? null : 'rights';
}

/** Returns null if that is unknown. */
export function countBetween(
  kind: 'disables' | 'withdrawals',
  before: AppliedCounts | null,
  after: AppliedCounts | null,
): number | null {
  return before !== null && before.run === after?.run ? after[kind] - before[kind] : null;
}

export function chooseStrongerDistrust(a: Distrust | undefined, b: Distrust | null): Distrust | undefined {
  return distrusts.findLast((one) => one === a || one === b);
}

/** Identifies the data from which the cluster last started, if that can be older than what clients had seen. */
export function identifyLastRestore(dormant: DormantRecord | null): string | undefined {
  if (dormant === null) return undefined;
  const { key, storedAt, until, raisesRevisionsTo, passesRevisions } = dormant.data;
  if (raisesRevisionsTo === undefined && passesRevisions === undefined) return undefined;
  return [key, storedAt, until, raisesRevisionsTo, passesRevisions].join();
}
