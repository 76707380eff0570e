/** Finds what an operator should know about a cluster that works. Warnings do not change the exit code. Pure. */

import { describeCloneAge, describeShortfalls, shortfallsReportedMs } from '#model/rules/restoredCluster.ts';
import { announceRestarts } from './adoption.ts';
import { warnOfGaps } from './archiveGaps.ts';
import { authWarnings } from './authWarnings.ts';
import { warnOfAuthorityRotation } from './clients.ts';
import { warnOfCrashes } from './crashWarnings.ts';
import { warnOfOversize } from './databases.ts';
import { warnOfStrandedNames } from './dns.ts';
import type { StatusFacts, Warning } from './facts.ts';
import { warnOfHosts } from './hosts.ts';
import { warnOfInterventions } from './interventions.ts';
import { warnOfLargeLog } from './largeLog.ts';
import { warnOfLinks } from './links.ts';
import { warnOfGivenUpRegions } from './lostRegions.ts';
import { warnOfLoss } from './lostUnderLock.ts';
import { warnOfSlowMembers } from './sickMembers.ts';
import { warnOfSize } from './sizeWarnings.ts';
import { warnOfLayout } from './survival.ts';

export function warningsOf(facts: StatusFacts): readonly Warning[] {
  return [
    ...warnOfLinks(facts),
    ...warnOfLayout(facts),
    ...warnOfGivenUpRegions(facts),
    ...warnOfHosts(facts),
    ...warnOfLoss(facts),
    ...warnOfStrandedNames(facts),
    ...warnOfInterventions(facts),
    ...warnOfCrashes(facts),
    ...warnOfLargeLog(facts),
    ...warnOfOversize(facts),
    ...authWarnings(facts),
    ...warnOfAuthorityRotation(facts),
    ...warnOfSlowMembers(facts),
    ...announceRestarts(facts),
    ...ofLastStart(facts),
    ...warnOfGaps(facts),
    ...ofMemberList(facts),
    ...warnOfSize(facts),
  ];
}

/** The agent that has restored the data reports it as a problem, but only until it restarts or its member is replaced. */
function ofLastStart({ dormant, group, at }: StatusFacts): readonly Warning[] {
  if (dormant?.resumedAt === undefined || Date.parse(at) - Date.parse(dormant.resumedAt) > shortfallsReportedMs)
    return [];
  const reported = group.instances.flatMap(({ agent }) => agent?.problems.map(({ text }) => text) ?? []);
  const age = describeCloneAge(dormant.data);
  const shortfalls = describeShortfalls(dormant)
    .filter((text) => !reported.includes(text))
    .map((text) => ({
      text: `after the start at ${dormant.resumedAt}, ${text}`,
      page: 'docs/archive.md#when-a-restore-has-succeeded',
    }));
  return age === null ? shortfalls : [{ text: age, page: 'docs/backup-and-restore.md#clone-a-cluster' }, ...shortfalls];
}

function ofMemberList({ advertiseNames, bootstrap, group }: StatusFacts): readonly Warning[] {
  if (advertiseNames === undefined || bootstrap?.createdAt === undefined) return [];
  const page = 'docs/addresses.md#clients-that-follow-the-member-list';
  if (!advertiseNames) {
    const text =
      'the members advertise only their addresses, so a client that follows the member list, such as Vault, fails after a rotation. Recommended: set "advertiseNames": true, which restarts the members one at a time';
    return [{ text, page }];
  }
  const lacking = group.instances.filter(({ agent }) => agent?.member && agent.advertisedName === undefined);
  if (lacking.length === 0) return [];
  const ids = lacking.map(({ instanceId }) => instanceId).join(', ');
  return [{ text: `advertiseNames is set, but no lasting name is advertised yet by ${ids}`, page }];
}
