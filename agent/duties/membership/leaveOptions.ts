import type { ReasonCode } from '#etcd/reports/reasons.ts';
import type { LeaveStep } from '#etcd/rules/leaveStep.ts';
import type { AgentParts } from '../agentParts.ts';
import type { Dormancy } from '../archive/goDormant.ts';
import type { Draining } from '../dns/clusterDns.ts';
import type { MemberNotes } from '../process/memberNotes.ts';
import type { ClusterState } from '../view/clusterView.ts';
import type { FindOthers } from '../view/otherMembers.ts';

export interface LeaveOptions extends Omit<AgentParts, 'instancesIn'>, Pick<Draining, 'drainTarget'> {
  readonly others: FindOthers;
  readonly notes: Pick<MemberNotes, 'voters' | 'hasStoppedToLeave' | 'noteStoppedToLeave'>;
  /**
   * Takes this member out of the DNS records.
   * @returns milliseconds until clients no longer use it
   */
  readonly drain?: (seen: ClusterState) => Promise<number>;
  /**
   * Whether the cluster's stack is being deleted. Members then leave without a quorum, and their data is not stored for
   * a later start.
   */
  readonly isDeleted: () => Promise<boolean>;
  /** Called once before the last members leave, if their data is not stored for a later start. */
  readonly makeLastBackup: () => Promise<void>;
  readonly dormancy: Dormancy;
  /** Stops etcd permanently and uploads a copy of its data. @returns the key @throws Error; etcd runs again */
  readonly storeCopy: () => Promise<string>;
}

export type Step = Pick<LeaveStep, 'action' | 'reason'> & { readonly code?: ReasonCode };
