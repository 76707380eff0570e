/** Checks the member list before old instances are terminated: the phase in the record does not prove that they left. */

import type { OldCluster } from '#model/record/adoption.ts';
import type { Wording } from '#model/reports/findings.ts';
import { readGroups } from '../aws/group.ts';
import { readItem } from '../aws/record.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { describeMembers, retryTransientProblems } from '../cluster/queryAgents.ts';
import { describeStillListed } from './decide/oldGroup.ts';

/**
 * Returns why old instances may still be members.
 * @throws Error if the record or the group cannot be read
 */
export function oldMemberProblems(execution: string, old: OldCluster): Promise<readonly Wording[]> {
  return retryTransientProblems(async () => {
    const problems = describeStillListed(await readListedOldMembers(execution, old));
    return { answer: problems, passing: problems };
  });
}

async function readListedOldMembers(execution: string, old: OldCluster) {
  const instanceIds = stayingIds(await readGroups());
  const lists = (await describeMembers(instanceIds, execution)).flatMap(({ description }) =>
    description?.member && (description.answersReads || description.health.verdict === 'healthy')
      ? [description.member.members]
      : [],
  );
  if (lists.length === 0) return null;
  // A member without a name has never run. The old group can have replaced an instance after the preflight.
  const others = [...new Map(lists.flat().map((one) => [one.id, one])).values()].filter(
    ({ name }) => name !== '' && !instanceIds.includes(name),
  );
  const isOld = async (name: string) =>
    old.members.some((one) => one.name === name) || (await readItem(`started#${name}`)) === null;
  const areOld = await Promise.all(others.map(({ name }) => isOld(name)));
  return others.filter((_, index) => areOld[index]);
}
