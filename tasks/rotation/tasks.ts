/** The tasks of RotateInstances. */

import type { Replacement } from '#model/record/rotationRecord.ts';
import type { RecordedMember } from '../bootstrap/tasks.ts';
import { lockAccess, type Permissions, watchAccess } from '../permissions.ts';
import type { AgentTask, Caught, LockHolder, RedriveInput } from '../sharedTasks.ts';

export interface RotationTasks {
  checkRotation: { input: { execution: string; request: unknown }; output: CheckedRotation };
  checkRotationRedrive: { input: RedriveInput<CheckedRotation>; output: CheckedRotation };
  planRotation: { input: { execution: string; request: CheckedRotation }; output: RotationPlan };
  beginRotation: { input: BeginRotationInput; output: { instances: readonly string[] } };
  chooseInstance: { input: LockHolder; output: NextInstance };
  addInstance: { input: LockHolder; output: { desiredCapacity: number } };
  awaitNewMember: AgentTask<{ old: string; observer: string; known: readonly string[] }>;
  awaitNewMemberHealth: AgentTask<{ newMember: RecordedMember }>;
  terminateInstance: { input: LockHolder & { old: string; newMember: string }; output: LeavingMember };
  awaitMemberGone: AgentTask<{ leaving: LeavingMember }>;
  recordReplacement: { input: LockHolder; output: { replaced: number; remaining: number } };
  /** An upgrade also sends its `failure` (tasks/upgrade/membership.ts). */
  restoreGroup: { input: LockHolder & { failure?: Caught }; output: RotationReport };
  judgeCluster: { input: { execution: string }; output: { verdict: 'clear' | 'unclear'; reason: string } };
}

export interface CheckedRotation {
  readonly reason: string;
  readonly instances: 'all' | readonly string[];
  readonly pauseBetweenMembersSeconds: number;
  readonly dryRun: boolean;
  /** ISO 8601. No member is begun after it. */
  readonly until?: string | undefined;
  /** Whether the first new member of each region tries the newest image. */
  readonly newImage?: boolean | undefined;
  /** As in the record. */
  readonly isRollback?: true;
}

export interface BeginRotationInput extends LockHolder {
  request: CheckedRotation;
  /** From the plan. */
  resumedFrom: string | null;
}

/** The plan, which is the output of a dry run. */
export interface RotationPlan {
  /** Expected order. The leader may change, so it is determined again before each replacement. */
  readonly order: readonly { readonly instanceId: string; readonly zone: string; readonly leads: boolean }[];
  /** The most instances that are also replaced, to balance the zones. */
  readonly extraReplacements?: number;
  /** Instances that the resumed rotation has replaced. */
  readonly alreadyReplaced: readonly string[];
  /** Start of the resumed rotation in ISO 8601. Null for a new rotation. */
  readonly resumedFrom: string | null;
  /** One sentence for each step. */
  readonly steps: readonly string[];
  readonly warnings?: readonly string[];
}

export interface NextInstance {
  /** `leave`: the instance is terminating already. */
  readonly step: 'replace' | 'leave' | 'done';
  readonly old: string;
  /** Instance id of a member that stays. */
  readonly observer: string;
  /** Members before the new instance was launched. */
  readonly known: readonly string[];
  /** Number of instances to replace, including `old`. */
  readonly remaining: number;
  /** Position of `old` in the rotation, from 1. */
  readonly number: number;
}

/** The leaving member, and a member that can observe this. */
export interface LeavingMember {
  readonly old: string;
  readonly observer: string;
}

/** Result of a rotation. */
export interface RotationReport {
  readonly cluster: string;
  readonly reason: string;
  /** ISO 8601 */
  readonly beganAt: string;
  /** ISO 8601 */
  readonly endedAt: string;
  readonly replaced: readonly Replacement[];
  /** With `until`: the instances that were not replaced. */
  readonly remaining?: readonly string[];
  /** Absent if there are none. */
  readonly warnings?: readonly string[];
}

/** Tasks of the states that replace instances. RollingUpgrade uses them as well (workflows/parts/replaceInstances.ts). */
export const replacementTasks: Permissions<
  Omit<RotationTasks, 'checkRotation' | 'checkRotationRedrive' | 'planRotation' | 'judgeCluster'>
> = {
  beginRotation: [...lockAccess, 'describeGroup', 'suspendProcesses', 'resumeProcesses'],
  // In several regions, it also restores one region's group before it suspends that of the next.
  chooseInstance: [
    ...lockAccess,
    'describeGroup',
    'sendCommand',
    'suspendProcesses',
    'resumeProcesses',
    'setCapacity',
    'terminateInstances',
  ],
  addInstance: [...lockAccess, 'describeGroup', 'setCapacity', 'terminateInstances'],
  awaitNewMember: watchAccess,
  awaitNewMemberHealth: watchAccess,
  terminateInstance: [...lockAccess, 'describeGroup', 'describeInstances', 'terminateInstances'],
  awaitMemberGone: watchAccess,
  recordReplacement: lockAccess,
  restoreGroup: [...lockAccess, 'describeGroup', 'sendCommand', 'setCapacity', 'terminateInstances', 'resumeProcesses'],
};

export const rotationTasks: Permissions<RotationTasks> = {
  ...replacementTasks,
  // With `newImage`, which only RotateInstances has.
  beginRotation: [...replacementTasks.beginRotation, 'setCapacity', 'terminateInstances'],
  addInstance: [...replacementTasks.addInstance, 'suspendProcesses', 'resumeProcesses', 'readImages', 'changeImage'],
  terminateInstance: [...replacementTasks.terminateInstance, 'readImages', 'changeImage'],
  checkRotation: ['describeMaintenances'],
  checkRotationRedrive: ['readRecord'],
  planRotation: ['readClientCertificates', 'readRecord', 'describeGroup', 'sendCommand', 'describeRotations'],
  judgeCluster: ['readRecord', 'describeGroup', 'sendCommand'],
};
