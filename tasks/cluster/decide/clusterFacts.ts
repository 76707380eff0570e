/** The state of a cluster before an operation. Pure. */

import type { BootstrapRecord, LockRecord, UpgradeRecord } from '#model/record/record.ts';
import type { RotationRecord } from '#model/record/rotationRecord.ts';
import type { Survey } from '../../../agent/protocol.ts';
import type { GroupState } from '../../aws/group.ts';
import { findLeader, type MemberReport } from './memberReports.ts';

export interface MemberSurvey {
  readonly instanceId: string;
  /** Null if the agent did not answer. */
  readonly survey: Survey | null;
  /** Why the agent did not answer. */
  readonly problem: string;
  /** Times of the query and of its answer on the task's clock, in epoch milliseconds. */
  readonly askedAtMs: number;
  readonly answeredAtMs: number;
}

export interface ClusterFacts {
  readonly cluster: string;
  readonly bootstrap: BootstrapRecord | null;
  readonly lock: LockRecord | null;
  /** Whether the holder is an ended execution of the same state machine. */
  readonly holderEnded: boolean;
  readonly rotation: RotationRecord | null;
  readonly upgrade: UpgradeRecord | null;
  /** Groups of all regions, the home region first. */
  readonly groups: readonly GroupState[];
  readonly surveys: readonly MemberSurvey[];
}

export function toReports(surveys: readonly MemberSurvey[]): readonly MemberReport[] {
  return surveys.map(({ instanceId, survey, problem }) => ({
    instanceId,
    description: survey?.description ?? null,
    problem,
  }));
}

/** Returns the members in the order in which operations restart them: followers by name, then the leader. */
export function sortForRestart(
  surveys: readonly MemberSurvey[],
): readonly { readonly member: string; readonly version: string; readonly leads: boolean }[] {
  const leader = findLeader(toReports(surveys));
  return surveys
    .map(({ instanceId, survey }) => ({
      member: instanceId,
      version: survey?.description.etcd.version ?? '',
      leads: instanceId === leader,
    }))
    .sort((a, b) => Number(a.leads) - Number(b.leads) || (a.member < b.member ? -1 : 1));
}
