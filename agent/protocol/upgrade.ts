/** The commands of an upgrade, their inputs and results. */

import * as v from 'valibot';
import type { V2Counts } from '#model/reports/v2Use.ts';
import { boolean, type Declarations, matching, release, returns, timeoutMs, whole } from './declaration.ts';
import type { Description } from './description.ts';
import type { MemberSecurity } from './security.ts';

const versionWait = {
  /** X.Y.0; empty: any. */
  clusterVersion: matching(/^(\d\.\d\.0)?$/, 'X.Y.0, or nothing'),
  /** Milliseconds before the command fails with `ClusterVersionNotReached`. */
  timeoutMs,
};

const storeIndex = whole(0, Number.MAX_SAFE_INTEGER);

export const upgradeCommands = {
  /** Collects what an upgrade has to know about this member. */
  survey: { input: {}, result: returns<Survey>(), onlyReads: true },
  /** Installs an etcd release beside the existing ones. */
  installRelease: { input: { version: release }, result: returns<{ readonly version: string }>() },
  /** Installs a release, and starts etcd with it if that exits repeatedly. Waits for no other member. */
  reviveMember: {
    input: { version: release, timeoutMs },
    result: returns<{ readonly version: string }>(),
    needsLock: true,
  },
  /**
   * Upgrades a member: drains it, hands over the leadership, restarts etcd with the release, waits until it is healthy.
   */
  upgradeMember: {
    input: {
      /** X.Y.Z */
      version: release,
      /** Entries between two raft snapshots; 0: etcd's own default. */
      snapshotCount: whole(0, 1_000_000),
      /** Whether the v2 API is enabled where that is not the default: 3.4 and 3.5. */
      v2Api: boolean,
      /** Deletes the v2 keys once more, right before etcd stops. Absent: no key is deleted. */
      deletesV2Keys: v.exactOptional(boolean),
      /** Time to become healthy, in milliseconds. The time for reading its data is added. */
      timeoutMs,
    },
    result: returns<UpgradedMember>(),
    needsLock: true,
  },
  /** Enables a downgrade, and waits until this member has the older storage version. */
  prepareDowngrade: { input: versionWait, result: returns<{ readonly member: string }>(), needsLock: true },
  /** Waits until this member reports the cluster version and has answered a write and a read. */
  awaitClusterVersion: { input: versionWait, result: returns<ReportedVersion>() },
  /** Uploads a backup of this member to the cluster's bucket. */
  backUp: {
    input: {
      /** Part of the object's name. */
      operation: matching(/^[\w.-]{1,100}$/, 'up to 100 letters, digits and . _ -'),
      /** Milliseconds for the whole backup. */
      timeoutMs,
    },
    result: returns<BackedUp>(),
  },
  /** Returns etcd's counters of the v2 API; null if this member does not serve that API. */
  countV2Requests: { input: {}, result: returns<{ readonly counts: V2Counts | null }>(), onlyReads: true },
  /** Returns the first v2 keys that have changed between two indexes of the v2 store. */
  listChangedV2Keys: {
    input: { afterIndex: storeIndex, lastIndex: storeIndex },
    result: returns<{ readonly keys: readonly string[] }>(),
    onlyReads: true,
  },
  /** Deletes every key of the v2 store, through this member. */
  deleteV2Keys: { input: {}, result: returns<{ readonly deleted: readonly string[] }>(), needsLock: true },
  /** Searches this member's newest snapshot and log for keys of the v2 API. */
  checkV2Store: { input: {}, result: returns<{ readonly member: string }>(), onlyReads: true },
  /** Writes entries until this member has taken a raft snapshot that covers all entries present at the start. */
  takeRaftSnapshot: {
    input: { timeoutMs },
    result: returns<{ readonly member: string; readonly snapshotIndex: number }>(),
  },
} satisfies Declarations;

/** Result of `survey`; sizes in bytes. */
export interface Survey {
  readonly description: Description;
  readonly security: MemberSecurity;
  /** Index of the raft log; null if etcd does not report it. */
  readonly raftIndex: number | null;
  /** Index of the newest raft snapshot on disk; 0: none. */
  readonly snapshotIndex: number;
  /** Entries between two raft snapshots that it was started with; 0: etcd's own default. */
  readonly snapshotCount: number;
  /** Whether it was started with the v2 API enabled where that is not the default. */
  readonly v2Api: boolean;
  readonly dataBytes: number;
  /** Free space of the data volume, and of the volume with the releases. */
  readonly freeBytes: number;
  readonly releasesFreeBytes: number;
  /** Architecture of the releases. */
  readonly arch: 'amd64' | 'arm64';
  /** Installed versions. */
  readonly releases: readonly string[];
  /** Epoch milliseconds of this instance's clock. */
  readonly clockMs: number;
  /** Whether etcd's authentication is enabled; null: unknown. */
  readonly authEnabled: boolean | null;
  /** The first top-level keys of the v2 store, with long ones shortened; null if the v2 API is not served. */
  readonly v2Keys: readonly string[] | null;
  /** Why the keys could not be listed; empty if they were, or the v2 API is not served. */
  readonly v2Problem: string;
  /** Current members that its database of 3.5 marks as removed. Absent if there are none. */
  readonly markedAsRemoved?: readonly string[];
  /** Why those marks could not be read. */
  readonly marksProblem?: string;
}

export interface UpgradedMember {
  readonly member: string;
  readonly version: string;
  /** Whether it led and handed over the leadership. */
  readonly handedOver: boolean;
  /** Milliseconds from the stop of the old etcd to the first answered read and write; 0 if the release already ran. */
  readonly downMs: number;
  /** Milliseconds since the command was received. */
  readonly waitedMs: number;
}

export interface BackedUp {
  readonly member: string;
  /** Key in the cluster's bucket. */
  readonly key: string;
  readonly bytes: number;
  /** Hex. */
  readonly sha256: string;
}

export interface ReportedVersion {
  readonly member: string;
  /** X.Y.0; empty if it has none. */
  readonly clusterVersion: string;
  /** Index of the raft log when the version was reached. */
  readonly raftIndex: number;
}
