/** Tasks of RollingUpgrade and UpgradeHop. Hops that replace instances also call tasks of `rotation`. */

import type { V2CountsByMember } from '#model/reports/v2Use.ts';
import type { WayOut } from '#model/reports/wayOut.ts';
import type { ReportedVersion } from '../../agent/protocol.ts';
import { lockAccess, type Permissions, watchAccess } from '../permissions.ts';
import { type CheckedRotation, replacementTasks } from '../rotation/tasks.ts';
import type { AgentTask, HealthReport, LockHolder, NextMember, RedriveInput } from '../sharedTasks.ts';

export interface UpgradeTasks {
  checkUpgrade: { input: { execution: string; request: unknown }; output: CheckedUpgrade };
  checkUpgradeRedrive: { input: RedriveInput<CheckedUpgrade>; output: CheckedUpgrade };
  planUpgrade: { input: { execution: string; request: CheckedUpgrade }; output: UpgradePlan };
  beginUpgrade: { input: LockHolder & { request: CheckedUpgrade; plan: UpgradePlan }; output: { beganAt: string } };
  chooseHop: { input: LockHolder & { request: CheckedUpgrade }; output: NextHop };
  installRelease: AgentTask<HopMember>;
  allowJoiningAs: { input: LockHolder & { hop: Hop }; output: Admission };
  stopJoining: { input: LockHolder; output: { closed: true } };
  chooseMember: { input: LockHolder & MemberChoice; output: MemberStep };
  upgradeMember: AgentTask<HopMember>;
  checkAlarms: { input: LockHolder & { isBeforeMembers: boolean }; output: BakeCheck };
  watchV2Clients: { input: LockHolder & V2WatchInput; output: V2Watch };
  backUpMember: AgentTask<HopMember>;
  deleteV2Keys: AgentTask<HopMember>;
  checkV2Store: AgentTask<HopMember>;
  prepareDowngrade: AgentTask<HopMember>;
  awaitClusterVersion: AgentTask<HopMember>;
  takeRaftSnapshot: AgentTask<HopMember>;
  recordHop: { input: LockHolder & { hop: Hop; reported: readonly ReportedVersion[] }; output: { done: number } };
  finishUpgrade: { input: LockHolder & { abandoned: boolean }; output: UpgradeReport };
}

export interface CheckedUpgrade {
  /**
   * `resume` continues a halted upgrade, `rollBack` reverses its current hop, and `abandon` releases the lock without
   * changes.
   */
  readonly action: 'upgrade' | 'resume' | 'rollBack' | 'abandon';
  /** X.Y.Z, X.Y or `latest`: the plan chooses the release. Empty if the action uses the recorded release. */
  readonly to: string;
  readonly strategy: 'inPlace' | 'replace';
  readonly dryRun: boolean;
  readonly pauseBetweenMembersSeconds: number;
  readonly pauseBetweenHops: boolean;
  /** Absent: that of the halted upgrade, or of the settings. */
  readonly bakeTimeSeconds?: number | undefined;
  readonly ignoreAlarms?: boolean | undefined;
  /** ISO 8601. No member is begun after it. */
  readonly until?: string | undefined;
  /** How to treat v2 keys before 3.6. `keep` refuses the upgrade while there are any. */
  readonly v2Keys: 'keep' | 'delete';
  /** Whether the members have to serve the v2 API at the end. */
  readonly v2Api?: boolean | undefined;
  /** Whether this execution turns the v2 API off without watching for its clients. */
  readonly ignoreV2Clients?: boolean | undefined;
  /** The fields of a halted upgrade that the input names again. Absent: none. */
  readonly named?: readonly string[];
}

/** A condition of a hop. */
export interface Gate {
  readonly gate:
    | 'leastPatch'
    | 'authOff'
    | 'raftSnapshot'
    | 'v3Key'
    | 'emptyV2Store'
    | 'v2ApiOff'
    | 'swapOnly'
    | 'storageVersion';
  /** `met`: the condition holds now. `planned`: the upgrade will establish or check it. */
  readonly state: 'met' | 'planned';
  /** One sentence. */
  readonly reason: string;
  readonly source: string;
}

/** One step of an upgrade, in which every member changes to one release. */
export interface Hop {
  /**
   * `restart`: the same release with a small snapshot count, so that every member takes a raft snapshot. `finish`:
   * every member runs the release already, but the halted upgrade had not confirmed that all of them are healthy.
   */
  readonly kind: 'minor' | 'downgrade' | 'patch' | 'restart' | 'finish' | 'rollBack';
  /** Lowest release that a member runs, as X.Y.Z. For a downgrade, the highest. */
  readonly from: string;
  /** X.Y.Z */
  readonly to: string;
  /** etcd's `--snapshot-count`. 0 for etcd's own default. */
  readonly snapshotCount: number;
  /** Cluster version that every member must report at the end, as X.Y.0. Empty on 2.0, which has none. */
  readonly clusterVersion: string;
  /** Whether every member takes a raft snapshot before the next hop. */
  readonly raftSnapshot: boolean;
  /** Whether members start with the v2 API although it is off by default, because clients have v2 keys. */
  readonly v2Api: boolean;
  /** Absent: the members serve the v2 API after the hop as they did before it. */
  readonly turnsV2Api?: 'on' | 'off';
  /** Whether the hop first checks for a minute that no client uses the v2 API. */
  readonly watchesV2Clients?: true;
  /** Whether the keys of the v2 store are deleted before the members are restarted. */
  readonly deletesV2Keys: boolean;
  /** Whether the v2 store of every member is checked before any member is upgraded. */
  readonly checksV2Store: boolean;
  readonly gates: readonly Gate[];
  /** The instances that a rollback replaces, because the old release cannot read their data. Absent: none. */
  readonly replaces?: readonly string[];
  /** The crashing members that a way back starts with the old release at once. Absent: none. */
  readonly revives?: readonly string[];
}

export interface HopEstimate {
  readonly backupSeconds: number;
  /** Each replacement and each restart, with its drain. */
  readonly memberSeconds: readonly number[];
  /** After each of those, with the bake time. */
  readonly pauseSeconds: number;
  readonly otherSeconds: number;
}

export interface UpgradePlan {
  /** For a person. The task adds it to the decision's plan. */
  readonly summary?: string;
  readonly cluster: string;
  /** As in the first hop. */
  readonly from: string;
  readonly to: string;
  readonly hops: readonly Hop[];
  /** Expected order: followers first, the leader last. */
  readonly order: readonly { readonly member: string; readonly version: string; readonly leads: boolean }[];
  /** Newest backup in the bucket, or null. The upgrade makes another one before each change of the cluster version. */
  readonly lastBackup: { readonly key: string; readonly at: string } | null;
  /** Source of each release. */
  readonly releases: readonly { readonly version: string; readonly from: 'bucket' | 'official' | 'installed' }[];
  /** Estimated duration of the whole upgrade. */
  readonly estimatedSeconds: number;
  /** Its parts, for each hop. Absent in an abandonment. */
  readonly estimates?: readonly HopEstimate[];
  /** The data volume with the least space to spare. Absent if no member has reported it. */
  readonly space?: { readonly member: string; readonly neededBytes: number; readonly freeBytes: number };
  /** How long the application's alarms are watched after each member. Absent: they are not read. */
  readonly bakeSeconds?: number;
  /** Until when there is a rollback, and the way back after that. Absent without hops. */
  readonly pointOfNoReturn?: string;
  /** What the alarms do. Absent without the setting `upgradeAlarms`. */
  readonly alarmNotes?: readonly string[];
  /** As the input `pauseBetweenHops`. */
  readonly pausesBetweenHops?: true;
  /** One sentence for each step. */
  readonly steps: readonly string[];
  /** Start of the resumed upgrade in ISO 8601. Null for a new one. */
  readonly resumedFrom: string | null;
  /** Absent if there are none. */
  readonly warnings?: readonly string[];
  /** Of the warnings. */
  readonly ways?: readonly WayOut[];
}

export interface HopMember {
  hop: Hop;
  /** Name of the member, which is its instance id. */
  member: string;
}

export interface MemberChoice {
  hop: Hop;
  /** Member of the previous step. Empty for the first one. */
  previous: string;
  /** The whole input of the state. */
  stateInput: { health?: HealthReport; pauseBetweenMembersSeconds?: number; bake?: BakeCheck };
  /** How often the state has been retried. */
  retries: number;
}

/** The input of a member's step. It also has the other fields of `stateInput`. */
export interface MemberStep {
  /** For a person. */
  readonly summary: string;
  readonly next: NextMember;
}

export interface BakeCheck {
  /** For a person. */
  readonly summary: string;
  readonly isOver: boolean;
  /** Until the next check. */
  readonly waitSeconds: number;
}

export interface V2WatchInput {
  /** The whole input of the state. Before the first reading, it has no `v2Watch`. */
  stateInput: { v2Watch?: V2Watch };
}

export interface V2Watch {
  /** For a person. */
  readonly summary: string;
  /** Whether no client has used the v2 API for a whole minute. */
  readonly isOver: boolean;
  /** At the last reading. */
  readonly counts: V2CountsByMember;
  /** How many minutes have begun. A restart of etcd or of an agent makes the next one begin. */
  readonly attempts: number;
}

export interface NextHop {
  /** For a person. */
  readonly summary: string;
  readonly step: 'hop' | 'done';
  /** An empty placeholder if all hops are done. */
  readonly hop: Hop;
  /** Start of the name of the hop's execution. */
  readonly name: string;
  readonly strategy: CheckedUpgrade['strategy'];
  /** Number of finished hops. `remaining` includes the next one. */
  readonly done: number;
  readonly remaining: number;
  /** Names of all members. */
  readonly members: readonly string[];
  /** Member that serves the v2 API, through which v2 keys are deleted. Empty if there is none. */
  readonly v2Member: string;
  /** Member to back up before the first one is upgraded; empty if the hop can be rolled back. */
  readonly backups: readonly string[];
  /** Members that have joined after the hop was prepared. Empty if there are none. */
  readonly unprepared: readonly HopMember[];
  /** How to continue, if the upgrade pauses after this hop. */
  readonly ways?: readonly WayOut[];
}

/** Input of the states that replace instances. */
export interface Admission {
  readonly execution: string;
  readonly token: number;
  /** Whether new members join with the running release. */
  readonly upgradesLater: boolean;
  readonly request: CheckedRotation;
  readonly plan: { readonly resumedFrom: string | null };
}

export interface UpgradeReport {
  /** For a person. */
  readonly summary: string;
  readonly cluster: string;
  readonly from: string;
  readonly to: string;
  /** ISO 8601 */
  readonly beganAt: string;
  /** ISO 8601 */
  readonly endedAt: string;
  /** Whether the upgrade was abandoned. */
  readonly abandoned: boolean;
  readonly hops: readonly { readonly to: string; readonly endedAt: string }[];
  /** Absent if there are none. */
  readonly warnings?: readonly string[];
  /** Of the warnings. */
  readonly ways?: readonly WayOut[];
}

const settingRepairs = [...lockAccess, 'describeGroup', 'suspendProcesses', 'resumeProcesses'] as const;

export const upgradeTasks: Permissions<UpgradeTasks> = {
  checkUpgrade: ['describeMaintenances', 'readRecord'],
  checkUpgradeRedrive: ['readRecord'],
  planUpgrade: [
    'readClientCertificates',
    'readRecord',
    'describeGroup',
    'describeInstances',
    'sendCommand',
    'describeUpgrades',
    'listReleases',
    'describeAlarms',
  ],
  beginUpgrade: settingRepairs,
  chooseHop: [...settingRepairs, 'sendCommand', 'listReleases'],
  installRelease: watchAccess,
  allowJoiningAs: lockAccess,
  stopJoining: lockAccess,
  chooseMember: [...lockAccess, 'describeGroup', 'sendCommand'],
  upgradeMember: watchAccess,
  checkAlarms: [...watchAccess, 'describeAlarms'],
  watchV2Clients: [...lockAccess, 'describeGroup', 'sendCommand'],
  backUpMember: watchAccess,
  deleteV2Keys: watchAccess,
  checkV2Store: watchAccess,
  prepareDowngrade: watchAccess,
  awaitClusterVersion: watchAccess,
  takeRaftSnapshot: watchAccess,
  recordHop: settingRepairs,
  finishUpgrade: replacementTasks.restoreGroup,
};
