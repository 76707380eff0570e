/** Reads who the voters of the old cluster may be. Needs the permission `queryRecord`. */

import { readItem, readMembershipChanges } from '../../aws/record.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';
import type { MemberList } from '../../cluster/decide/silentVoters.ts';
import { readMemberLists } from '../../cluster/readRecordedMembers.ts';
import { listPossibleVoters, type MembershipFacts } from '../decide/recordedMembers.ts';

/** Returns each list of members that may be the last one, by the audit trail and by these instances. */
export async function readVoterLists(reports: readonly MemberReport[]): Promise<readonly MemberList[]> {
  return readMemberLists(reports, listPossibleVoters(await readMembershipFacts(reports)));
}

export async function readMembershipFacts(reports: readonly MemberReport[]): Promise<MembershipFacts> {
  const [changes, bootstrap, dormant, turn] = await Promise.all([
    readMembershipChanges(),
    readItem('bootstrap'),
    readItem('dormant'),
    readItem('membership'),
  ]);
  const listed = reports.flatMap(({ description }) => description?.member?.members ?? []);
  const voterIds = listed.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  return { changes, firstMembers: bootstrap?.members.map(({ name }) => name) ?? [], dormant, turn, voterIds };
}
