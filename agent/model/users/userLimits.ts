/** How many users the manual promises to handle. Nothing is refused above that, but checks and restores slow down. Pure. */
import type { AuthEntry, NotedUsers } from './authRecord.ts';

const limits = { users: 10_000, roles: 10_000, 'granted roles and permissions': 50_000 } as const;
const warnedFromShare = 0.8;

function classifyEntry({ user, role, permission }: AuthEntry): keyof typeof limits {
  if (role === undefined) return 'users';
  return user === undefined && permission === undefined ? 'roles' : 'granted roles and permissions';
}

/** Returns a text for each kind of entry whose number is near its limit, or above it. */
export function describeNearLimits(entries: readonly AuthEntry[]): readonly string[] {
  return [...Map.groupBy(entries, classifyEntry)]
    .filter(([kind, { length }]) => length >= warnedFromShare * limits[kind])
    .map(
      ([kind, { length }]) =>
        `etcd has ${length.toLocaleString('en')} ${kind}, and up to ${limits[kind].toLocaleString('en')} are supported. With more, a restore can time out. Delete unused ones, or move clients to another cluster`,
    );
}

/**
 * Changes times entries. etcd rebuilds the permissions of all users for each change (server/auth/store.go:
 * refreshRangePermCache), at about 3 microseconds for an entry. So a restore replays this much in two minutes.
 */
const mostReplayWork = 40_000_000;

/** Returns whether the users have changed so often that a restore should begin at a newer backup. */
export function needsBackup(before: NotedUsers | undefined, after: Pick<NotedUsers, 'revision' | 'entries'>): boolean {
  // A power of two, so that the revisions at which a backup is due stay the same while the entries grow.
  const changesPerBackup = 2 ** Math.floor(Math.log2(mostReplayWork / after.entries.length));
  const countBackups = (revision = '0') => Math.floor(Number(revision) / changesPerBackup);
  return countBackups(after.revision) > countBackups(before?.revision);
}
