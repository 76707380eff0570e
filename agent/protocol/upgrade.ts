/** The commands of an upgrade, their inputs and results. */
import type { Description } from './description.ts';
import type { MemberSecurity } from './security.ts';

/** name -> input and result */
export interface UpgradeCommands {
  /** Collects what an upgrade has to know about this member. */
  survey: { input: Record<never, never>; result: Survey };
  /** Installs an etcd release beside the existing ones. */
  installRelease: { input: { readonly version: string }; result: { readonly version: string } };
  /**
   * Upgrades a member: drains it, hands over the leadership, restarts etcd with the release, waits until it is healthy.
   */
  upgradeMember: { input: UpgradeMemberInput; result: UpgradedMember };
  /** Enables a downgrade, and waits until this member has the older storage version. */
  prepareDowngrade: { input: AwaitClusterVersionInput; result: { readonly member: string } };
  /** Waits until this member reports the cluster version and has answered a write and a read. */
  awaitClusterVersion: { input: AwaitClusterVersionInput; result: ReportedVersion };
  /** Uploads a backup of this member to the cluster's bucket. */
  backUp: { input: BackUpInput; result: BackedUp };
  /** Deletes every key of the v2 store, through this member. */
  deleteV2Keys: { input: Record<never, never>; result: { readonly deleted: readonly string[] } };
  /** Searches this member's newest snapshot and log for keys of the v2 API. */
  checkV2Store: { input: Record<never, never>; result: { readonly member: string } };
  /** Writes entries until this member has taken a raft snapshot that covers all entries present at the start. */
  takeRaftSnapshot: {
    input: { readonly timeoutMs: number };
    result: { readonly member: string; readonly snapshotIndex: number };
  };
}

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
}

export interface UpgradeMemberInput {
  /** X.Y.Z */
  readonly version: string;
  /** Entries between two raft snapshots; 0: etcd's own default. */
  readonly snapshotCount: number;
  /** Whether the v2 API is enabled where that is not the default: 3.4 and 3.5. */
  readonly v2Api: boolean;
  /** Time to become healthy, in milliseconds. The time for reading its data is added. */
  readonly timeoutMs: number;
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

export interface BackUpInput {
  /** Part of the object's name. */
  readonly operation: string;
  /** Milliseconds for the whole backup. */
  readonly timeoutMs: number;
}

export interface BackedUp {
  readonly member: string;
  /** Key in the cluster's bucket. */
  readonly key: string;
  readonly bytes: number;
  /** Hex. */
  readonly sha256: string;
}

export interface AwaitClusterVersionInput {
  /** X.Y.0; empty: any. */
  readonly clusterVersion: string;
  /** Milliseconds before the command fails with `ClusterVersionNotReached`. */
  readonly timeoutMs: number;
}

export interface ReportedVersion {
  readonly member: string;
  /** X.Y.0; empty if it has none. */
  readonly clusterVersion: string;
  /** Index of the raft log when the version was reached. */
  readonly raftIndex: number;
}
