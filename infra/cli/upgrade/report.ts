/** Creates the report of an upgrade, as printed by `--json`. Pure. */

import { getHeading } from '#model/reports/codes.ts';
import { type FaultFacts, faults, isFaultName } from '#model/reports/faults.ts';
import type { Hop, UpgradePlan } from '../../../tasks/upgrade/tasks.ts';
import type { Ended } from '../executions/follow.ts';
import { describeEnd } from '../operations/failure.ts';
import type { Advice } from '../shared/form.ts';
import { type MemberReport, setRelease } from './members.ts';
import { currentMember, type Outcome, type Progress } from './progress.ts';

export interface Report extends Advice {
  readonly execution: string;
  /** Status of the execution. */
  readonly status: string;
  readonly outcome: Outcome;
  readonly plan: UpgradePlan | null;
  /** Duration of the execution. */
  readonly tookMs: number;
  readonly members: readonly MemberReport[];
  /** Hops of this execution. */
  readonly hops: readonly HopReport[];
  /** Null if the upgrade succeeded. */
  readonly failure: Failure | null;
}

export interface HopReport {
  readonly kind: Hop['kind'];
  readonly from: string;
  readonly to: string;
  readonly number: number;
  readonly of: number;
  /** Null if the hop did not end. */
  readonly tookMs: number | null;
  /** `downMs`: time without etcd. Null if the instance was replaced. */
  readonly members: readonly { readonly member: string; readonly tookMs: number; readonly downMs: number | null }[];
}

export interface Failure extends Omit<FaultFacts, 'member'> {
  readonly error: string;
  readonly cause: string;
  /** Where it has halted, and why, in a few words. Absent in a refusal. */
  readonly finding?: string;
  /** Null if the failure does not concern a single member. */
  readonly member: string | null;
  /** Anchors of headings in docs/runbook.md. */
  readonly runbook: readonly string[];
  /** Whether the operation lock is still held, until an operator decides how to continue. */
  readonly lockKept: boolean;
}

export function reportOf(execution: string, progress: Progress, ended: Ended, tookMs: number): Report {
  const { plan, hops, locked } = progress;
  const { status } = ended;
  const succeeded = status === 'SUCCEEDED';
  const outcome = progress.outcome ?? (succeeded ? 'upgraded' : locked ? 'halted' : 'refused');
  return {
    execution,
    status,
    outcome,
    plan,
    tookMs,
    members: outcome === 'upgraded' ? setRelease(progress.members, plan?.to) : progress.members,
    hops: hops.map(({ kind, from, to, number, of, beganAtMs, endedAtMs, members }) => ({
      kind,
      from,
      to,
      number,
      of,
      tookMs: endedAtMs === null ? null : endedAtMs - beganAtMs,
      members: members.flatMap(({ member, newMember, beganAtMs: began, endedAtMs: at, downMs }) =>
        at === null ? [] : [{ member: newMember ?? member, tookMs: at - began, downMs }],
      ),
    })),
    failure: succeeded ? null : failureOf(progress, ended, outcome === 'halted'),
    ...(progress.warnings && { warnings: progress.warnings }),
    ...(progress.ways && { ways: progress.ways }),
  };
}

function failureOf(progress: Progress, ended: Ended, lockKept: boolean): Failure {
  const { status, error = status, ways, finding, member = null } = ended;
  // An execution of 2.0 has no code.
  const { code = isFaultName(error) ? faults[error].code : undefined } = ended;
  return {
    error,
    ...(code && { code }),
    cause: describeEnd(ended),
    ...(finding && { finding }),
    ...(ways && { ways }),
    member: currentMember(progress)?.member ?? member,
    runbook: [...new Set([...(code ? [getHeading(code)] : []), ...(lockKept ? ['upgrade-halted'] : [])])],
    lockKept,
  };
}
