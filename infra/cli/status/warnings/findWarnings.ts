/** Finds what an operator should know about a cluster that works. Warnings do not change the exit code. Pure. */

import { describeCloneAge, describeShortfalls, shortfallsReportedMs } from '#model/rules/restoredCluster.ts';
import { type StatusFacts, toWarning, type Warning } from '../facts.ts';
import { announceRestarts } from '../problems/adoption.ts';
import { warnOfLinks } from '../problems/brokenLinks.ts';
import { warnOfAuthorityRotation } from '../problems/clientCertificates.ts';
import { warnOfOversize } from '../problems/databases.ts';
import { warnOfStrandedNames } from '../problems/dnsRecords.ts';
import { warnOfHosts } from '../problems/hosts.ts';
import { warnOfLargeLog } from '../problems/largeLog.ts';
import { warnOfGivenUpRegions } from '../problems/lostRegions.ts';
import { warnOfLoss } from '../problems/lostUnderLock.ts';
import { warnOfSlowMembers } from '../problems/sickMembers.ts';
import { warnOfV2Api } from '../problems/v2Api.ts';
import { warnOfGaps } from './archiveGaps.ts';
import { authWarnings } from './authWarnings.ts';
import { warnOfCrashes } from './crashWarnings.ts';
import { warnOfInterventions } from './interventions.ts';
import { warnOfSize } from './sizeWarnings.ts';
import { warnOfLayout } from './survivedLosses.ts';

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
    ...warnOfV2Api(facts),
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
  const reported = group.instances.flatMap(({ agent }) => agent?.problems.map(({ heading }) => heading) ?? []);
  const age = describeCloneAge(dormant.data);
  const unreported = (dormant.shortfalls ?? []).filter(({ heading }) => !reported.includes(heading));
  const shortfalls = describeShortfalls({ ...dormant, shortfalls: unreported }).map((text) =>
    toWarning('last-restore-incomplete', `after the start at ${dormant.resumedAt}, ${text}`),
  );
  return age === null ? shortfalls : [toWarning('clone-has-older-data', age), ...shortfalls];
}

function ofMemberList({ advertiseNames, bootstrap, group }: StatusFacts): readonly Warning[] {
  if (advertiseNames === undefined || bootstrap?.createdAt === undefined) return [];
  if (!advertiseNames) {
    // Only a local cluster has loopback addresses, and programs cannot resolve its names.
    if (group.instances.some(({ address }) => address?.startsWith('127.'))) return [];
    const text =
      'the members advertise only their addresses, so a client that follows the member list, such as Vault, fails after a rotation. Recommended: set "advertiseNames": true, which restarts the members one at a time';
    return [toWarning('names-not-advertised', text)];
  }
  const lacking = group.instances.filter(({ agent }) => agent?.member && agent.advertisedName === undefined);
  if (lacking.length === 0) return [];
  const ids = lacking.map(({ instanceId }) => instanceId).join(', ');
  return [toWarning('names-not-advertised', `advertiseNames is set, but no DNS name is advertised yet by ${ids}`)];
}
