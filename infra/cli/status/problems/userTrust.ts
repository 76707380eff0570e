/** What the record says about etcd's users, in the status. Pure. */
import type { Problem } from '#model/reports/problems.ts';
import type { AuthState } from '#model/users/authRecord.ts';
import { listDifferences, listRecordedAuthProblems, summarizeDifferences } from '#model/users/differences.ts';
import { describeNearLimits } from '#model/users/userLimits.ts';
import type { UserTrust } from '../facts.ts';

export function userTrustOf(auth: AuthState): UserTrust {
  const inherited = auth.noted?.inherited ? listDifferences(auth.noted) : [];
  const nearLimits = describeNearLimits(auth.noted?.entries ?? []);
  return {
    problems: listRecordedAuthProblems(auth),
    inherited: inherited.length === 0 ? null : summarizeDifferences(inherited),
    ...(nearLimits.length > 0 && { nearLimits }),
  };
}

/** Adds the record's problems to those of the agents, since a new leader's agent reports none until its first check. */
export function withUserTrust(reported: readonly Problem[], trust: UserTrust | undefined): readonly Problem[] {
  const isReported = ({ heading }: Problem) => reported.some((one) => one.heading === heading);
  return [...reported, ...(trust?.problems ?? []).filter((problem) => !isReported(problem))];
}
