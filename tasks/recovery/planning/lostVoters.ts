/** Reads how long the lost voters may have run after the last record of them. decide/unrecordedQuorum.ts judges that. */
import type { UnrecordedQuorum } from '#model/record/recoveryRecord.ts';
import { fallBackTo } from '../../../agent/host/errors.ts';
import { listInstances } from '../../aws/instances.ts';
import { listPresences, readActiveRegions } from '../../aws/record.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';
import { parseTransitionTime } from '../../cluster/decide/transitionTime.ts';
import { readMemberLists } from '../../cluster/readRecordedMembers.ts';
import { readMembershipFacts } from '../cluster/readVoters.ts';
import { listPossibleVoters, listVotersBeforeStart } from '../decide/recordedMembers.ts';
import { findUnrecordedQuorum, type LostVoter, type LostVoterFacts } from '../decide/unrecordedQuorum.ts';

interface Survivors extends Pick<LostVoterFacts, 'recordedUntilMs' | 'lastIndex' | 'lacksArchive'> {
  /** Whether the plan needs a confirmation already, as it does if `readLoss` could not query the table either. */
  readonly hasLoss: boolean;
  readonly reports: readonly MemberReport[];
  /** Names of the members that a halted recovery has stopped. */
  readonly stopped: readonly string[];
  readonly giveUpRegion: string | undefined;
}

/** @throws Error if the table cannot be queried, unless the plan has a loss anyway */
export async function readUnrecordedQuorum(survivors: Survivors): Promise<UnrecordedQuorum | null> {
  const { reports, stopped, giveUpRegion, hasLoss } = survivors;
  const reading = Promise.all([readMembershipFacts(reports), listPresences()]);
  const recorded = await (hasLoss ? reading.catch(fallBackTo(null)) : reading);
  if (recorded === null) return null;
  const [membership, notes] = recorded;
  const memberLists = await readMemberLists(reports, listPossibleVoters(membership));
  const lists = memberLists.map((list) => list.filter(({ isLearner }) => !isLearner).map(({ name }) => name));
  const known = [...stopped, ...reports.map(({ instanceId }) => instanceId), ...listVotersBeforeStart(membership)];
  const names = [...new Set(lists.flat())].filter((name) => name.startsWith('i-') && !known.includes(name));
  return findUnrecordedQuorum({ ...survivors, lists, notes, lost: await readEnds(names, giveUpRegion) });
}

/**
 * EC2 lists a terminated instance for about an hour (EC2 API: DescribeInstances). A voter whose end it does not tell may
 * have run until now, so waiting never lowers the reported loss.
 */
async function readEnds(names: readonly string[], giveUpRegion: string | undefined): Promise<readonly LostVoter[]> {
  if (names.length === 0) return [];
  const list = (region: string) => listInstances(region, { Filters: [{ Name: 'instance-id', Values: [...names] }] });
  const instances = (await Promise.all((await readActiveRegions(giveUpRegion)).map(list))).flat();
  return names.map((name) => {
    const instance = instances.find(({ InstanceId }) => InstanceId === name);
    const endedAt = parseTransitionTime(instance?.StateTransitionReason);
    return { name, endedMs: endedAt === null ? Infinity : Date.parse(endedAt) };
  });
}
