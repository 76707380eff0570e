/** Combines the problems that the agents report, for `etcd-appliance status` and the page. Pure. */
import { listFailedTestProblems, type RestoreTestItem } from '#model/data/backups.ts';
import type { Problem } from '#model/reports/problems.ts';
import { mayAdviseRecovery, type RecoveryVerdict } from '#model/rules/assessment.ts';
import { findLockOut } from '#model/rules/lockedOut.ts';
import type { Description } from '../../../../agent/protocol.ts';
import { assessCluster, toSeenCluster } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import { withoutConsequences } from './causes.ts';
import { ofLargeLogs } from './largeLog.ts';

/** Returns the problems that the agents report, in the order of urgency. */
export function problemsOfAgents(descriptions: readonly Description[]): readonly Problem[] {
  const reports = descriptions.map((description) => ({ instanceId: description.instanceId, description, problem: '' }));
  return withoutConsequences(reportedBy(descriptions, assessCluster(toSeenCluster(reports)).judgeRecovery()), []);
}

/** Returns each reported problem once. */
export function reportedBy(descriptions: readonly Description[], recovery: RecoveryVerdict): readonly Problem[] {
  // An agent that is cut off from the others has an outdated member list.
  const reported = once(
    descriptions.flatMap(({ instanceId, problems }) => problems.map((problem) => ({ instanceId, ...problem }))),
  ).filter(({ heading }) => heading !== 'quorum-permanently-lost' || mayAdviseRecovery(recovery));
  const rejected = findLockOut(descriptions);
  return [...(rejected === null ? [] : [rejected]), ...ofLargeLogs(descriptions, recovery), ...reported];
}

/**
 * Replaces the leader's report of a failed restore test with the record, which has it sooner, and also without a leader.
 * @param test undefined: the record could not be read
 */
export function withRestoreTest(reported: readonly Problem[], test?: RestoreTestItem | null): readonly Problem[] {
  if (test === undefined) return reported;
  const others = reported.filter(({ heading }) => heading !== 'restore-test-failed' && heading !== 'copy-incomplete');
  return [...others, ...listFailedTestProblems(test)];
}

/** Combines problems: if several members have the same fault, one text contains all of them and the earliest time. */
export function once(found: readonly Found[]): Problem[] {
  // Several agents may report the same text about one member.
  const different = found.filter(({ text }, index) => found.findIndex((one) => one.text === text) === index);
  const faultOf = ({ instanceId, text }: Found) => text.replaceAll(instanceId, '').replaceAll(isoTime, '');
  return [...Map.groupBy(different, faultOf).values()].map((same) => {
    const [{ instanceId, text, heading }] = same.toSorted((a, b) => timesIn(a).localeCompare(timesIn(b))) as [Found];
    const instances = same.map((one) => one.instanceId).join(', ');
    return { text: text.replaceAll(instanceId, instances), heading };
  });
}

export type Found = Problem & { readonly instanceId: string };
const isoTime = /\d{4}-\d\d-\d\dT[\d:.]+Z/g;

function timesIn({ text }: Problem): string {
  return text.match(isoTime)?.join() ?? '';
}
