/** The tasks of AdoptCluster. */

import type { AdoptionPhase, OldCluster, OldRequests } from '#model/record/adoption.ts';
import type { WayOut } from '#model/reports/wayOut.ts';
import type { adoptionCommands } from '../../agent/protocol.ts';
import { commandAccess, lockAccess, type Permissions } from '../permissions.ts';
import type { AgentTask, LockHolder } from '../sharedTasks.ts';

export interface AdoptionTasks {
  checkAdoption: { input: { request: unknown }; output: AdoptionRequest };
  planAdoption: {
    /** `admitsClients`: whether the settings allow any client. */
    input: { execution: string; request: AdoptionRequest; admitsClients: boolean };
    output: AdoptionPlan;
  };
  beginAdoption: { input: LockHolder & { request: AdoptionRequest; plan: AdoptionPlan }; output: AdoptionProgress };
  /** Moves the adoption to a phase, unless it has passed that. */
  recordAdoptionPhase: { input: LockHolder & { phase: AdoptionPhase }; output: AdoptionProgress };
  changeOldGroup: { input: LockHolder & { change: 'suspend' | 'resume' | 'empty' }; output: { group: string | null } };
  /** `round`: as in `Round`. `seconds`: duration of `observeOldMembers`. */
  commandAdoption: AgentTask<{ command: AdoptionCommand; round: number; seconds?: number }>;
  confirmAdoption: {
    input: LockHolder & { request: AdoptionRequest; inUse: readonly OldRequests[] };
    output: AdoptionProgress;
  };
  reportAdoption: { input: LockHolder & { request: AdoptionRequest; plan?: AdoptionPlan }; output: AdoptionReport };
}

export type AdoptionCommand =
  Exclude<keyof typeof adoptionCommands, 'surveyOldCluster' | 'measureOldValues'> | 'backUp';

export interface AdoptionRequest {
  readonly action: 'adopt' | 'resume' | 'rollBack' | 'abandon' | 'finish';
  /** Whether the operator has given the name of the cluster as `confirm`. */
  readonly isConfirmed: boolean;
  /** Findings that do not stop the adoption. */
  readonly ignore: readonly ('clients' | 'limits' | 'memory')[];
  readonly observeSeconds: number;
  /** Absent: as an earlier execution was told, or as the settings suggest (`emptiesGroup`). */
  readonly emptyGroup?: boolean;
  readonly dryRun: boolean;
}

export interface AdoptionPlan {
  readonly cluster: string;
  readonly steps: readonly string[];
  /** Limits of the old cluster, and those of this stack. Absent if `old` is null. */
  readonly comparison?: readonly string[];
  readonly warnings: readonly string[];
  /** Other requests that the operator may want. Absent: none. */
  readonly ways?: readonly WayOut[];
  /** What the plan cannot see, so that the operator has to check it. Absent if `old` is null. */
  readonly toCheck?: readonly string[];
  /** Null if an earlier execution has begun the adoption. */
  readonly old: OldCluster | null;
  /** The largest old database, and the quota of the new members. Absent if `old` is null. */
  readonly space?: { readonly databaseBytes: number; readonly quotaBytes: number };
  /** What an earlier execution was asked for, and this one completes. Absent if that removes nothing. */
  readonly completes?: 'confirmation' | 'finish' | 'rollBack';
}

export interface AdoptionProgress {
  /** `none`: no adoption has begun. */
  readonly phase: AdoptionPhase | 'none';
  /** X.Y.Z of the old cluster; empty if no adoption has begun. */
  readonly etcdVersion: string;
  /** Whether the old group is emptied once the old members have left. */
  readonly emptiesGroup: boolean;
  /** The first round of the next loop. */
  readonly round: 1;
}

export interface AdoptionReport {
  readonly cluster: string;
  readonly phase: AdoptionProgress['phase'];
  readonly oldMembers: readonly string[];
  /** Old members that still serve clients. */
  readonly inUse: readonly string[];
  /** Those of the plan, while the adoption can still be rolled back. */
  readonly warnings?: readonly string[];
  /** What was requested and not done, and what the operator must not do therefore. Absent if all was done. */
  readonly declined?: string;
  /** What the operator does next. */
  readonly next: readonly string[];
  /** The executions that `next` needs. Absent: none. */
  readonly ways?: readonly WayOut[];
}

export const adoptionTasks: Permissions<AdoptionTasks> = {
  checkAdoption: [],
  planAdoption: [
    'readClientCertificates',
    'readRecord',
    'describeAdoptions',
    'describeGroup',
    'describeInstances',
    'describeNetworks',
    'sendCommand',
  ],
  beginAdoption: [...lockAccess, 'protectTable'],
  recordAdoptionPhase: lockAccess,
  changeOldGroup: [...lockAccess, 'changeOldGroup', 'describeGroup', 'describeInstances', 'sendCommand'],
  commandAdoption: [...commandAccess, 'describeGroup'],
  confirmAdoption: lockAccess,
  reportAdoption: [...lockAccess, 'describeGroup'],
};
