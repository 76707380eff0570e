/** Finds what an operator should know about a cluster that works. Warnings do not change the exit code. Pure. */

import { describeCloneAge, describeShortfalls, shortfallsReportedMs } from '#model/rules/restoredCluster.ts';
import type { StatusFacts, Warning } from '../facts.ts';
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
    // Only a local cluster has loopback addresses, and programs cannot resolve its names.
    if (group.instances.some(({ address }) => address?.startsWith('127.'))) return [];
    const text =
      'the members advertise only their addresses, so a client that follows the member list, such as Vault, fails after a rotation. Recommended: set "advertiseNames": true, which restarts the members one at a time';
    return [{ text, page }];
  }
  const lacking = group.instances.filter(({ agent }) => agent?.member && agent.advertisedName === undefined);
  if (lacking.length === 0) return [];
  const ids = lacking.map(({ instanceId }) => instanceId).join(', ');
  return [{ text: `advertiseNames is set, but no lasting name is advertised yet by ${ids}`, page }];
}
