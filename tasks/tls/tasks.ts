/** Tasks of MigrateToTls, RotateCertificateAuthority and ReconfigureMembers, which the other two start. */
import type { TransportMode } from '#model/record/start.ts';
import type { WantedSecurity } from '../../agent/protocol.ts';
import type { AuthorityState, GenerationClients } from '../certificates/tasks.ts';
import { commandAccess, lockAccess, type Permissions } from '../permissions.ts';
import type { AgentTask, LockHolder, NextMember } from '../sharedTasks.ts';

export interface TlsTasks {
  /** `previous`: member of the previous step. Empty for the first one. */
  chooseMemberToReconfigure: {
    input: LockHolder & { wanted: WantedSecurity; previous: string };
    output: NextMember;
  };
  reconfigureMember: AgentTask<{ wanted: WantedSecurity; member: string }>;
  checkTlsMigration: { input: { request: unknown }; output: CheckedTlsMigration };
  planTlsMigration: { input: { execution: string; request: CheckedTlsMigration }; output: MigrationPlan };
  beginTlsMigration: {
    input: LockHolder & { request: CheckedTlsMigration; plan: MigrationPlan };
    output: { beganAt: string };
  };
  chooseTransport: { input: LockHolder & { request: CheckedTlsMigration }; output: NextTransport };
  finishTlsMigration: {
    input: LockHolder & { request: CheckedTlsMigration; plan: MigrationPlan };
    output: MigrationReport;
  };
  checkAuthorityRotation: { input: { request: unknown }; output: CheckedAuthorityRotation };
  planAuthorityRotation: { input: PlanAuthorityRotationInput; output: AuthorityRotationPlan };
}

export interface CheckedTlsMigration {
  /** `abandon` leaves a halted migration as it is and releases the lock. */
  readonly action: 'migrate' | 'abandon';
  /** Transport of every member after the migration. */
  readonly to: TransportMode;
  readonly dryRun: boolean;
  readonly pauseBetweenMembersSeconds: number;
}

/** The plan, which is the output of a dry run. */
export interface MigrationPlan {
  readonly cluster: string;
  /** Current transport of the members. `both` if they differ. */
  readonly from: TransportMode;
  readonly to: TransportMode;
  /** Transports in their order. All members change before the next one. */
  readonly transports: readonly TransportMode[];
  /** Expected order: followers first, the leader last. */
  readonly order: readonly { readonly member: string; readonly transport: TransportMode; readonly leads: boolean }[];
  /** One sentence for each step. */
  readonly steps: readonly string[];
}

export interface NextTransport {
  readonly step: 'reconfigure' | 'done';
  readonly wanted: WantedSecurity;
}

export interface MigrationReport {
  readonly cluster: string;
  readonly from: TransportMode;
  readonly to: TransportMode;
  /** ISO 8601 */
  readonly beganAt: string;
  /** ISO 8601 */
  readonly endedAt: string;
  readonly abandoned: boolean;
}

export interface CheckedAuthorityRotation {
  /**
   * `rollBack` returns to the previous authority. `abandon` leaves a halted rotation as it is and releases the lock.
   */
  readonly action: 'rotate' | 'rollBack' | 'abandon';
  /** `now`: the target authority signs even if clients lack its CA certificate. */
  readonly sign: 'whenTrusted' | 'now';
  /** `now`: the other authority is removed even if clients have certificates of it. */
  readonly drop: 'whenUnused' | 'now';
  readonly pauseBetweenMembersSeconds: number;
  readonly dryRun: boolean;
}

export interface PlanAuthorityRotationInput {
  execution: string;
  request: CheckedAuthorityRotation;
  authorities: AuthorityState;
}

/** The plan, which is the output of a dry run. */
export interface AuthorityRotationPlan {
  readonly cluster: string;
  /** Generation of the target authority, the only trusted one after the rotation. */
  readonly wanted: number;
  /** Generations that are trusted now, the issuing one first. */
  readonly trusted: readonly number[];
  /** Fingerprints of the certificates with which each member's etcd was started. */
  readonly members: readonly {
    readonly member: string;
    readonly trusted: readonly string[];
    readonly issuer: string;
  }[];
  /** Clients for which the rotation would wait. */
  readonly clients: Omit<GenerationClients, 'generation'>;
  /** One sentence for each step. */
  readonly steps: readonly string[];
}

export const tlsTasks: Permissions<TlsTasks> = {
  // The release of the lock resumes what this task has suspended.
  chooseMemberToReconfigure: [...lockAccess, 'describeGroup', 'sendCommand', 'suspendProcesses', 'resumeProcesses'],
  reconfigureMember: commandAccess,
  checkTlsMigration: [],
  planTlsMigration: ['readClientCertificates', 'readRecord', 'describeGroup', 'sendCommand', 'describeMigrations'],
  beginTlsMigration: lockAccess,
  chooseTransport: [...lockAccess, 'describeGroup', 'sendCommand'],
  finishTlsMigration: lockAccess,
  checkAuthorityRotation: [],
  planAuthorityRotation: [
    'readClientCertificates',
    'readRecord',
    'describeGroup',
    'sendCommand',
    'describeAuthorityRotations',
    'describeStack',
  ],
};
