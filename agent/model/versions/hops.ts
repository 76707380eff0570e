/** The requirements of each hop of the upgrade ladder, with their sources. */
import { compareVersions, isOlderMinor, type Minor, minors, parseMinor } from './versions.ts';

export interface HopFacts {
  /** Minimum release of every member before the hop. */
  readonly leastPatch?: Sourced<string>;
  /** Minimum release while auth is on. */
  readonly leastPatchWithAuth?: Sourced<string>;
  /** Auth must be off. */
  readonly authOff?: Sourced<true>;
  /** Entries of an older minor must not be replayed: every member takes a raft snapshot at the previous minor. */
  readonly raftSnapshot?: Sourced<true>;
  /** A v3 key must be written and read at every member. */
  readonly v3Key?: Sourced<true>;
  /** The v2 store must be empty, in the snapshot and in the write-ahead log. */
  readonly emptyV2Store?: Sourced<true>;
  /** No member may serve the v2 API while one runs the new minor. */
  readonly v2ApiOff?: Sourced<true>;
  /** No member may join with the new minor. Members are upgraded in place instead. */
  readonly swapOnly?: Sourced<true>;
  /**
   * A member that has run the new minor cannot run the old one with its data, even if the cluster version allows it.
   */
  readonly noWayBack?: Sourced<true>;
  /** etcd's downgrade protocol can reverse the hop after the cluster version has changed. */
  readonly downgrade?: Sourced<true>;
}

export interface Sourced<Value> {
  readonly value: Value;
  /** One sentence for the operator. */
  readonly reason: string;
  readonly source: string;
}

const oldEntries = 'measured by upgrading through all minors with real binaries';

const downgrade = {
  value: true,
  reason: 'etcd first lowers the cluster version, and each member converts its data to the older storage version',
  source: 'etcd Documentation downgrade_3_6, downgrade_3_7',
} as const;

/** By the minor that the hop leads to. */
const table: Readonly<Record<Minor, HopFacts>> = {
  '2.0': {},
  '2.1': {
    leastPatch: {
      value: '2.0.3',
      reason: 'etcd 2.0.0 to 2.0.2 may panic while members of two minors are in one cluster',
      source: 'etcd Documentation/upgrade_2_1.md',
    },
  },
  '2.2': {},
  '2.3': {},
  '3.0': {
    swapOnly: {
      value: true,
      reason: 'a new 3.0 member cannot take a snapshot from a 2.3 leader and panics',
      source: 'etcd issue 5664; Documentation/upgrades/upgrade_3_0.md',
    },
    noWayBack: {
      value: true,
      reason:
        'etcd 2.3 panics on the WAL that 3.0 has written to: 3.0 pads its records, and 2.3 reads the padding as part of the length',
      source: 'measured; wal/encoder.go of 3.0 and wal/decoder.go of 2.3',
    },
  },
  '3.1': {
    v3Key: {
      value: true,
      reason: 'etcd 3.1 does not start if no v3 key was committed at cluster version 3.0',
      source: 'etcd issue 9480',
    },
    raftSnapshot: {
      value: true,
      reason: 'etcd 3.1 recovers its database from the newest snapshot',
      source: oldEntries,
    },
  },
  '3.2': {},
  '3.3': {
    leastPatchWithAuth: {
      value: '3.2.31',
      reason: 'leases under auth could corrupt data while 3.2 and 3.3 are in one cluster',
      source: 'etcd issue 11689',
    },
  },
  '3.4': {},
  '3.5': {
    v3Key: {
      value: true,
      reason:
        'etcd 3.4 saves its applied index only with a v3 write. Without that, 3.5 applies old changes of the membership again, and marks running members as removed',
      source: 'measured; CleanupZombieMembersIfNeeded in etcd 3.5',
    },
    authOff: {
      value: true,
      reason: 'the raft entries for auth changed, so a cluster with auth on cannot be upgraded member by member',
      source: 'etcd issue 11943',
    },
    raftSnapshot: {
      value: true,
      reason:
        'etcd 3.5 rejects every request with "not capable" after it has replayed the cluster versions 2.3 and 3.0',
      source: oldEntries,
    },
  },
  '3.6': {
    downgrade,
    leastPatch: {
      value: '3.5.32',
      reason: 'in older 3.5 releases, removed members can reappear and learners can count as voters',
      source: 'etcd issues 19557, 20793, 20967; Documentation upgrade_3_6',
    },
    raftSnapshot: {
      value: true,
      reason: 'etcd 3.6 does not start with v2 requests in its WAL',
      source: 'etcd issue 20870',
    },
    emptyV2Store: {
      value: true,
      reason: 'etcd 3.6 does not start where the v2 store or the WAL still holds keys of the v2 API',
      source: 'etcd issue 20870; Documentation upgrade_3_6',
    },
    v2ApiOff: {
      value: true,
      reason:
        'etcd 3.6 panics when it applies a v2 request, and a member that serves the v2 API sends one even for GET /health',
      source: 'etcd issue 20809; v2ToV3Request in etcd 3.6',
    },
  },
  '3.7': {
    downgrade,
    leastPatch: {
      value: '3.6.11',
      reason: 'older 3.6 members cannot be in one cluster with 3.7',
      source: 'etcd Documentation upgrade_3_7',
    },
    raftSnapshot: {
      value: true,
      reason: 'etcd 3.7 panics on entries that 3.5 or older wrote',
      source: oldEntries,
    },
  },
};

/** The minors from which etcd can return to the previous one, newest first. */
export const downgradableMinors: readonly Minor[] = minors.filter((minor) => table[minor].downgrade).reverse();

/** Returns the requirements of the hop to this minor. */
export function getHopFacts(minor: Minor): HopFacts {
  return table[minor];
}

/** Returns why a member cannot be rolled back to the older release; null if its data allows it. */
export function whyNoWayBack(newer: string, older: string): string | null {
  const minor = parseMinor(newer);
  if (minor === null || minor === parseMinor(older) || compareVersions(older, newer) > 0) return null;
  return getHopFacts(minor).noWayBack?.reason ?? null;
}

/** Returns whether a release panics on the log entries of a member that serves the v2 API. */
export function panicsOnV2Requests(version: string): boolean {
  return compareVersions(version, '3.6.0') >= 0;
}

/** Returns the next minor; null after the last one. */
export function nextMinor(minor: Minor): Minor | null {
  return minors[minors.indexOf(minor) + 1] ?? null;
}

/** Returns the previous minor; null before the first one. */
export function previousMinor(minor: Minor): Minor | null {
  return minors[minors.indexOf(minor) - 1] ?? null;
}

/** Returns whether a member with this release can be in a cluster whose downgrade is in progress. */
export function takesPartInDowngrades(version: string): boolean {
  return compareVersions(version, getHopFacts('3.6').leastPatch?.value ?? '3.6.0') >= 0;
}

/** Returns whether a downgrade can be the reason that a member reports an older cluster version than its own. */
export function mayBeDowngrading(version: string, clusterVersion: string | null): boolean {
  const minor = parseMinor(version);
  return minor !== null && getHopFacts(minor).downgrade !== undefined && isOlderMinor(clusterVersion, version);
}

/** Returns why an upgrade must not stop at a release; null if it may. */
export function whyKnownBad(version: string): string | null {
  if (parseMinor(version) === '2.0' && compareVersions(version, '2.0.3') < 0)
    return 'it may panic while members of two minors are in one cluster (etcd Documentation/upgrade_2_1.md)';
  if (parseMinor(version) === '3.5' && compareVersions(version, '3.5.3') < 0)
    return 'it may corrupt its data (etcd CHANGELOG-3.5: data inconsistency in 3.5.0 to 3.5.2)';
  return null;
}

/**
 * Entries between two raft snapshots during an upgrade. The number is low, so that a few writes after each change of
 * the cluster version make every member take one. Each snapshot contains the whole v2 store, so a larger store uses a
 * higher number.
 */
export function chooseLadderSnapshotCount(dataBytes: number): number {
  if (dataBytes < 16 * 1024 ** 2) return 100;
  return dataBytes < 128 * 1024 ** 2 ? 1_000 : 5_000;
}
