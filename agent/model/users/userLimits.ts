/** How many users the manual promises to handle. Nothing is refused above that, but checks and restores slow down. Pure. */
import type { AuthEntry } from './authRecord.ts';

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
