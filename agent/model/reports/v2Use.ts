/** Judges from etcd's counters whether clients use the v2 API. Pure. */

/** How long an upgrade watches the v2 API. Patroni, flannel and SkyDNS send a request or hold a watch far more often. */
export const v2WatchSeconds = 60;

/** What one member has counted for `/v2/keys`. */
export interface V2Counts {
  /** Identifies the processes of etcd and of its agent. Counts of different processes cannot be compared. */
  readonly processes: string;
  /** Reads, writes and new watches, without those of the member's agent. */
  readonly requests: number;
  /** Watches that are open now. */
  readonly watchers: number;
  /** Index of the v2 store's last change; null if etcd does not return it. */
  readonly storeIndex: number | null;
}

/** By member. It has only those that serve the v2 API. */
export type V2CountsByMember = Readonly<Record<string, V2Counts>>;

export interface V2Use {
  readonly member: string;
  readonly requests: number;
  readonly watchers: number;
}

/** Returns the members that had v2 requests between two readings, or have an open watch at the second. */
export function findV2Use(before: V2CountsByMember, after: V2CountsByMember): readonly V2Use[] {
  return Object.entries(after)
    .map(([member, counts]) => {
      const earlier = before[member];
      const requests = earlier?.processes === counts.processes ? counts.requests - earlier.requests : 0;
      return { member, requests: Math.max(requests, 0), watchers: counts.watchers };
    })
    .filter(({ requests, watchers }) => requests > 0 || watchers > 0);
}

/** Returns the members whose counts do not cover the time between two readings. */
export function listRestarted(before: V2CountsByMember, after: V2CountsByMember): readonly string[] {
  return Object.keys({ ...before, ...after }).filter(
    (member) => before[member]?.processes !== after[member]?.processes,
  );
}
