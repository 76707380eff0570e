/** Decides whether Maintenance may abandon a patch that has halted. Pure. */

import type { FaultName } from '#model/reports/faults.ts';
import { joinFindings } from '#model/reports/findings.ts';
import { whyReleaseHasFailed } from '../../cluster/decide/fullStrength.ts';
import { healthProblems, type MemberReport } from '../../cluster/decide/memberReports.ts';
import { getRelease, type Releases, selectMembers } from '../../upgrade/decide/rollback.ts';

export interface HaltedPatch {
  readonly patch: Releases;
  /** Start of the upgrade, in ISO 8601. */
  readonly beganAt: string;
  readonly reports: readonly MemberReport[];
  /** Why the application's alarms are not known to be quiet. */
  readonly alarmProblems: readonly string[];
  /** With which the upgrade has halted. Empty if an earlier Maintenance has started it. */
  readonly error: string;
}

/** Maintenance abandons a `harmless` patch, takes one back that `crashes`, and leaves an `unproven` one to the operator. */
export type PatchVerdict =
  { readonly verdict: 'harmless' } | { readonly verdict: 'crashes' | 'unproven'; readonly why: string };

/** After these, the agent has restored the old release, or the new instance was terminated: no report shows the crash. */
const failedStarts: readonly string[] = ['MemberNotUpgraded', 'MemberCrashLooping'] satisfies FaultName[];

/** An etcd that runs for a minute between its crashes is healthy meanwhile. A single crash can be chance. */
function hasCrashedAgainSince(time: string, { description }: MemberReport): boolean {
  const crashes = description?.recentCrashes?.etcd;
  return crashes != null && crashes.count > 1 && crashes.last.atMs > Date.parse(time);
}

export function judgeHaltedPatch({ patch, beganAt, reports, alarmProblems, error }: HaltedPatch): PatchVerdict {
  const crash = whyReleaseHasFailed(reports, patch);
  if (crash !== null) return { verdict: 'crashes', why: crash.text };
  // Also if no member has the patch now: every further attempt would take a member down again.
  if (failedStarts.includes(error)) return { verdict: 'crashes', why: `etcd ${patch.to} failed to start on a member` };
  // A member whose agent does not answer may have the patch.
  const patched = selectMembers(reports).filter((one) => one.description === null || getRelease(one) === patch.to);
  if (patched.length === 0) return { verdict: 'harmless' };
  const unsteady = patched.find((member) => hasCrashedAgainSince(beganAt, member));
  if (unsteady !== undefined)
    return { verdict: 'crashes', why: `etcd ${patch.to} has crashed on ${unsteady.instanceId}` };
  const problems = [...healthProblems(patched), ...alarmProblems];
  if (problems.length > 0) return { verdict: 'unproven', why: joinFindings(problems).text };
  // An alarm can have fired and ended meanwhile.
  if (error === ('AlarmNotReadable' satisfies FaultName))
    return { verdict: 'unproven', why: 'the alarms could not be read during a bake time' };
  return { verdict: 'harmless' };
}
