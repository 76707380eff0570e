/** The tasks of ClusterBootstrap. */
import type { BootstrapRecord } from '#model/record/record.ts';
import type { HealthyMember } from '../../agent/protocol.ts';
import type { Permissions } from '../permissions.ts';

export interface BootstrapTasks {
  checkRequest: { input: { request: unknown; startTime: string }; output: CheckedRequest };
  readClusterRecord: { input: Record<never, never>; output: RecordState };
  findInstances: { input: { deadline: string }; output: InstanceSearch };
  writeBootstrapRecord: {
    /** `isRestored`: the members do not form a new cluster, but start with stored data. */
    input: { execution: string; found: readonly FoundInstance[]; isRestored: boolean; etcdVersion: string };
    output: RecordState;
  };
  awaitMemberHealth: { input: AwaitMemberHealthInput; output: { commandId: string } };
  describeMember: { input: DescribeMemberInput; output: CommandState };
  dropLostMembers: { input: { record: RecordState }; output: RecordState };
  confirmMembership: { input: { members: readonly HealthyMember[]; record: RecordState }; output: Membership };
  markCreated: { input: { execution: string; membership: Membership }; output: { createdAt: string } };
}

export interface CheckedRequest {
  readonly cluster: string;
  /** ISO 8601. Time by which the group's instances must be in service. */
  readonly instancesDeadline: string;
}

/** The part of the bootstrap record that the state machine needs. */
export interface RecordState {
  readonly state: 'absent' | 'written' | 'created';
  /** In the order of the record. Empty if there is no record. */
  readonly members: readonly RecordedMember[];
  /** Names in every member list. Empty for a cluster that existed before, whose members may be others. */
  readonly names: readonly string[];
  /** Release that every member must run, as X.Y.Z. Null once the cluster was created, because upgrades change it. */
  readonly etcdVersion: string | null;
  /** Only from `readClusterRecord`: the cluster was created, and neither a clone nor a return has to be completed. */
  readonly isInUse?: true;
  /** Instances that were lost during the bootstrap, and are not in `members`. Absent: none. */
  readonly lost?: readonly string[];
}

export type RecordedMember = Pick<BootstrapRecord['members'][number], 'name' | 'instanceId'>;

export interface FoundInstance {
  readonly instanceId: string;
  readonly zone: string;
  readonly address: string;
}

export interface InstanceSearch {
  readonly verdict: 'ready' | 'waiting';
  /** Instances in service, as many as the cluster has members. */
  readonly instances: readonly FoundInstance[];
  /** One sentence. */
  readonly reason: string;
}

export interface AwaitMemberHealthInput {
  /** ARN of the execution. */
  execution: string;
  attempt: number;
  member: RecordedMember;
  /** Names of all members. */
  members: readonly string[];
  etcdVersion: string | null;
  taskToken: string;
}

export interface DescribeMemberInput {
  execution: string;
  attempt: number;
  member: RecordedMember;
  /** As in the command. */
  members?: readonly string[];
}

export interface CommandState {
  readonly status: 'succeeded' | 'failed' | 'running' | 'unknown';
  /** Null unless the command succeeded. */
  readonly result: HealthyMember | null;
  readonly fault: string;
  readonly cause: string;
  /** Number of the next attempt. */
  readonly nextAttempt: number;
}

export interface Membership {
  readonly clusterId: string;
  readonly etcdVersion: string;
  readonly members: readonly string[];
  readonly leader: string | null;
  /** Only for a clone: a sentence with the time and the age of its data. */
  readonly cloned?: string;
  /** As in `RecordState`. */
  readonly lost?: readonly string[];
  /** What the cluster refuses, and what it has less of than was promised. Absent: nothing. */
  readonly warnings?: readonly string[];
}

const findingLosses = ['describeGroup', 'describeInstances'] as const;

export const bootstrapTasks: Permissions<BootstrapTasks> = {
  checkRequest: [],
  readClusterRecord: ['readRecord', 'describeGroup', 'describeInstances'],
  findInstances: ['describeGroup', 'describeInstances'],
  writeBootstrapRecord: ['readRecord', 'writeRecord', 'describeInstances'],
  awaitMemberHealth: ['readRecord', 'sendCommand', ...findingLosses],
  describeMember: ['sendCommand', ...findingLosses],
  dropLostMembers: ['readRecord', ...findingLosses],
  confirmMembership: ['readRecord', ...findingLosses],
  markCreated: ['readRecord', 'writeRecord', 'updateRecord', 'protectTable'],
};
