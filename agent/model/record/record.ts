/** Items of the cluster record, which all agents and tasks of a cluster share. items.ts lists all kinds. */

import type { RaftTiming } from '../process/timing.ts';
import type { V2CountsByMember } from '../reports/v2Use.ts';
import type { AlarmHalt, BakeTime } from './alarmGate.ts';
import type { Start, TransportMode } from './start.ts';

/** A member as ClusterBootstrap chose it. */
export interface BootstrapMember {
  /** etcd member name; the instance id. */
  readonly name: string;
  readonly instanceId: string;
  /** Availability zone. */
  readonly zone: string;
  /** Private IPv4 address. */
  readonly address: string;
  /** `http://ADDRESS:2380` */
  readonly peerUrl: string;
  /** `http://ADDRESS:2379` */
  readonly clientUrl: string;
}

/** Item `bootstrap`: written once, if it does not exist. Only `createdAt` and `isUnfinished` change later. */
export interface BootstrapRecord {
  readonly cluster: string;
  readonly item: 'bootstrap';
  /** `--initial-cluster-token`, unique per bootstrap. */
  readonly clusterToken: string;
  /** X.Y.Z */
  readonly etcdVersion: string;
  readonly members: readonly BootstrapMember[];
  /** ISO 8601 */
  readonly writtenAt: string;
  /** ARN of the execution that wrote it. */
  readonly writtenBy: string;
  /** ISO 8601. From then on, no agent with an empty disk forms a new cluster. */
  readonly createdAt?: string;
  /** `createdAt` was set early, for a client's write or a clone's data. ClusterBootstrap removes this in its last step. */
  readonly isUnfinished?: true;
  /** AdoptCluster wrote the record, without members: the instances join a cluster that existed before. */
  readonly adopted?: true;
  /** The cluster was created with the setting `auth`, so auth does not wait for any client. */
  readonly withAuth?: true;
}

/** Item `deletion`: the stack of the cluster was deleted. Its data, its record and the keys of its authority stay. */
export interface DeletionRecord {
  readonly cluster: string;
  readonly item: 'deletion';
  /** Token of the item `dormant` at that time, or 0. Another token shows that the cluster has returned since. */
  readonly dormantToken: number;
  /** ISO 8601. When ClusterBootstrap found all members healthy again. */
  readonly returnedAt?: string;
}

/**
 * Item `started#<member>`: an agent's claim, written once before its first etcd starts or its member is added. An agent
 * with an empty disk that finds another claim never forms a cluster, since this member id may have voted. (A member
 * that joins gets a new id in any case.) Other agents read the instance's zone from it while its region does not
 * answer.
 */
export interface StartedRecord {
  readonly cluster: string;
  readonly item: string;
  /** Random. The data volume has a copy, by which an agent recognizes its own claim. */
  readonly claim: string;
  /** Availability zone of the instance. */
  readonly zone: string;
  /** ISO 8601 */
  readonly claimedAt: string;
}

export interface AddedMember {
  readonly peerUrl: string;
  readonly instanceId: string;
}

/** Voters that are not on instances of this cluster. */
export interface OutsideMembers {
  readonly clusterId: string;
  readonly names: readonly string[];
  /** Where they serve clients, without the default port. */
  readonly addresses: readonly string[];
}

/**
 * Item `membership`: the turn to change etcd's membership, for one agent at a time. A turn expires soon. Its holder
 * checks the quorum again before each change. The item is never deleted.
 */
export interface MembershipTurn {
  readonly cluster: string;
  readonly item: 'membership';
  /** Instance id; absent: free. */
  readonly holder?: string;
  /** `join`, `promote i-...`, `leave`, `remove i-...` */
  readonly purpose?: string;
  /** Increases each time the turn is taken or renewed. An agent with an older token has lost the turn. */
  readonly token: number;
  /** Epoch milliseconds; another agent may take the turn after that. */
  readonly untilMs?: number;
  /** The instance that was added last. Its member has no name before it starts. */
  readonly newMember?: AddedMember;
  /** Foreign voters. They have the data if all instances are gone. */
  readonly outside?: OutsideMembers;
  /** Set while the holder restarts its member, which then has no client DNS records. */
  readonly drains?: boolean;
  /** Epoch milliseconds of the last change. etcd rejects the next one until peers have been connected for 5 s. */
  readonly changedAtMs?: number;
}

export interface OperationStep {
  /** Such as `member 2 of 3`. */
  readonly position: string;
  /** Whether the step restarts a member or replaces an instance. Absent in other steps, and in a lock of 2.0. */
  readonly unit?: 'member' | 'instance';
  /** Empty in a region change until Auto Scaling has launched the instance, and while all members restart. */
  readonly instanceId: string;
  /** Only in a region change: where the instance is, and what it does. */
  readonly region?: string;
  readonly change?: 'measures' | 'restarts' | 'joins' | 'leaves';
  /** The member that is expected to follow. Absent after the last one, and in a replacement, which chooses later. */
  readonly next?: string;
}

/** Item `lock`: the operation lock. The item is never deleted, so that the token only increases. */
export interface LockRecord {
  readonly cluster: string;
  readonly item: 'lock';
  /** Execution ARN; absent: free. */
  readonly holder?: string;
  readonly purpose?: string;
  /** Fencing token: increases each time the lock is taken. */
  readonly token: number;
  /**
   * Token of the first of several executions, each of which took the lock over from the one before. Absent: this one.
   */
  readonly since?: number;
  /** How often the holder had been redriven when it got this token. Absent: never. */
  readonly redrives?: number;
  /** How often the holder has planned again after a lost instance, since its last redrive. Absent: never. */
  readonly replans?: number;
  /** ISO 8601 */
  readonly takenAt?: string;
  /** Whether new instances may join while the lock is held. */
  readonly allowsJoining?: boolean;
  /**
   * Whether the operation survives the replacement of a lost member. The agents then remove dead members, and instances
   * of the home region join also without `allowsJoining`.
   */
  readonly allowsRepairs?: boolean;
  /** The region to which a region change adds a first member. Instances of the other regions join as those at home. */
  readonly unmeasuredRegion?: string;
  /** The instances with which the operation counts. One that leaves its group while it is listed here was lost. */
  readonly instances?: readonly string[];
  /** Regions in which an operation has suspended AZRebalance. A free lock keeps them until the process is resumed. */
  readonly rebalancingSuspendedIn?: readonly string[];
  /** Whether members may restart for changed settings while the lock is held. Set by operations that wait for that. */
  readonly allowsRestarts?: boolean;
  /**
   * A drill holds the lock. It pauses no repair, and leaves nothing to resume: once the drill has ended, the lock counts
   * as free.
   */
  readonly isDrill?: boolean;
  /** The member or instance that the operation has chosen last, for its halt and the status. Absent: none yet, or all are done. */
  readonly step?: OperationStep;
  /** Whether an upgrade pauses after each hop. A resumption does so only on request, so advice has to name the option. */
  readonly pausesBetweenHops?: true;
  /** Present while an upgrade watches the application's alarms, and after it was stopped at that. */
  readonly bake?: BakeTime;
  readonly alarmHalt?: AlarmHalt;
  /** When (ISO 8601) and where the new release has crashed. A window then goes back. */
  readonly crashHalt?: { readonly at: string; readonly what: string };
  /** How a member that the operation adds to `instances` is started. Absent, and for a successor: as the current ones. */
  readonly joinAs?: Start;
  /**
   * Epoch milliseconds, renewed by the holder. An expired lease does not free the lock, except that of a drill: an operator
   * resumes or abandons the operation.
   */
  readonly leaseUntilMs?: number;
}

/**
 * Item `upgrade`: state of RollingUpgrade. The next step is derived from what the members run. This item stores the
 * target, the completed work, and facts that cannot be observed later. The item stays until the next upgrade.
 */
export interface UpgradeRecord {
  readonly cluster: string;
  readonly item: 'upgrade';
  /** Fencing token of the last write. */
  readonly token: number;
  /** ARN of the execution with this token. */
  readonly execution: string;
  /** X.Y.Z */
  readonly from: string;
  readonly to: string;
  readonly strategy: 'inPlace' | 'replace';
  /** ISO 8601. No member is begun after it. */
  readonly until?: string | undefined;
  /** A resumption keeps it, unless it names another. Absent: none. */
  readonly pauseBetweenMembersSeconds?: number;
  /** How long the application's alarms are watched after each member. Absent: they are not read. */
  readonly bakeSeconds?: number;
  /** For a restore after an alarm: the last time (ISO 8601) before each new release, and with `v2Keys` before their deletion. */
  readonly timesBefore?: Readonly<Record<string, string>>;
  /** Whether an alarm has halted this execution. The lock forgets that when another execution takes it over. */
  readonly hasAlarmFired?: true;
  /** The alarms that had no data at the end of a bake time. */
  readonly alarmsWithoutData?: readonly string[];
  /** How keys of the v2 API are handled before 3.6. */
  readonly v2Keys: 'keep' | 'delete' | 'deleted';
  /**
   * Set by a hop that changes the v2 API. True: the members served it, so a rollback turns it on again. False: the
   * upgrade has turned it on only to delete its keys.
   */
  readonly hadV2Api?: boolean;
  /** The members have to serve the v2 API at the end, if the release has it. */
  readonly wantsV2Api?: true;
  /** ISO 8601 */
  readonly beganAt: string;
  /** ISO 8601; absent: in progress, or halted. */
  readonly endedAt?: string;
  /** The current hop, for a rollback or a resumption. `back`: a rollback has begun. */
  readonly current?: {
    readonly from: string;
    readonly to: string;
    readonly back?: true;
    readonly deletesV2Keys?: true;
    /** The counters at the end of the minute in which no client used the v2 API. Absent: the hop has not watched it. */
    readonly v2Counts?: V2CountsByMember;
  };
  readonly done: readonly { readonly to: string; readonly endedAt: string }[];
  /** The patch that members ran when the upgrade began. If they crash on it, they can still return from it. */
  readonly earlierPatch?: { readonly from: string; readonly to: string };
  /** X.Y.Z: the release that the upgrade leaves because members crashed on it. No advice leads back to it. */
  readonly crashedOn?: string;
  /** When the cluster version last changed, and a later raft index. Older snapshots do not cover the change. */
  readonly versionChange?: { readonly clusterVersion: string; readonly raftIndex: number };
  /** X.Y.Z: the oldest target of all downgrades so far. The log may contain entries of that release. */
  readonly downgradedTo?: string;
}

/**
 * Item `transport`: the members' transport, written by MigrateToTls; absent: see the URLs of the bootstrap record. The
 * next step is derived from what the members serve. New members read this item, and agents use plain HTTP only while it
 * allows that.
 */
export interface TransportRecord {
  readonly cluster: string;
  readonly item: 'transport';
  /** Fencing token of the last write. */
  readonly token: number;
  /** ARN of the execution with this token. */
  readonly execution: string;
  /** Transport of every member after the last migration, or before the first one. */
  readonly settled: TransportMode;
  /** Target of the migration; absent: none. An abandoned migration keeps it. */
  readonly moving?: TransportMode;
  /** ISO 8601 */
  readonly beganAt: string;
  /** ISO 8601; absent: in progress, or halted. */
  readonly endedAt?: string;
}

/**
 * Item `regions`: state of MultiregionMigration. The next step is derived from where the members are. This item stores
 * the origin and the target. The item stays until the next region change.
 */
export interface RegionChangeRecord {
  readonly cluster: string;
  readonly item: 'regions';
  /** Fencing token of the last write. */
  readonly token: number;
  /** ARN of the execution with this token. */
  readonly execution: string;
  /** Names of the regions. */
  readonly home: string;
  readonly second: string;
  /** Members in each region: before, and the target. */
  readonly from: { readonly home: number; readonly second: number };
  readonly to: { readonly home: number; readonly second: number };
  readonly maxRoundTripMs: number;
  /** Whether it gives up the second region. It then has no rollback. */
  readonly givesUp?: true;
  /** ISO 8601 */
  readonly beganAt: string;
  /** ISO 8601; absent: in progress, or halted. */
  readonly endedAt?: string;
}

/**
 * Item `timing`: heartbeat interval and election timeout, derived from measured round trips;
 * absent: etcd's defaults. Agents restart their members one by one to apply it.
 */
export interface TimingRecord extends RaftTiming {
  readonly cluster: string;
  readonly item: 'timing';
  /** Longest round trip between two members, in milliseconds. */
  readonly roundTripMs: number;
  /** ISO 8601 */
  readonly writtenAt: string;
  /** ARN of the execution that wrote it. */
  readonly writtenBy: string;
}

/** Item `duties`: the last time that the leader's agent could run its duties, which it writes about once a minute. */
export interface DutiesRecord {
  readonly cluster: string;
  readonly item: 'duties';
  readonly member: string;
  /** ISO 8601 */
  readonly at: string;
}

/**
 * Item `leadership`: members that gave up the leadership because of a slow disk, or lost it because their agents did
 * not run its duties. Written before the move.
 */
export interface LeadershipRecord {
  readonly cluster: string;
  readonly item: 'leadership';
  /** Epoch milliseconds, by member name. */
  readonly relievedAtMs: Readonly<Record<string, number>>;
  /** When a follower last claimed a takeover, in epoch milliseconds. The next claim is conditional on it. */
  readonly takenOverAtMs?: number;
  /** The times of the last takeovers, oldest first. */
  readonly takeoverTimesMs?: readonly number[];
}
