/** Reads what decide/hopConditions.ts needs beside the members' surveys, for both strategies. */

import { Fault } from '#model/reports/faults.ts';
import { isOlderMinor } from '#model/versions/versions.ts';
import { readGroups } from '../aws/group.ts';
import { readItem } from '../aws/record.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { retryTransientProblems, surveyMembers } from '../cluster/queryAgents.ts';
import type { Handler } from '../operations.ts';
import { handler as chooseInstance } from '../rotation/chooseInstance.ts';
import type { SurveyCheck } from '../steps/awaitNextMember.ts';
import { plainHop } from './decide/hop.ts';
import { checkHopConditions } from './decide/hopConditions.ts';
import type { Hop } from './tasks.ts';
import { refuseLateV2Clients } from './v2Clients.ts';

export async function readHopCheck(hop: Hop): Promise<SurveyCheck> {
  const [bootstrap, upgrade] = await Promise.all([readItem('bootstrap'), readItem('upgrade')]);
  const unused = { cluster: '', lock: null, holderEnded: false, rotation: null, groups: [], releases: [] };
  return (surveys) => checkHopConditions({ ...unused, bootstrap, upgrade, surveys }, hop);
}

/** Leaves the task the time for its own queries. */
const queryTimeoutMs = 10_000;

/**
 * `chooseInstance` of an upgrade.
 * @throws Fault as checkHopConditions, refuseLateV2Clients and chooseInstance
 */
export const checkAndChooseInstance: Handler<'chooseInstance'> = async (input) => {
  const upgrade = await readItem('upgrade');
  const { from = '', to = '', back } = upgrade?.current ?? {};
  if (upgrade === null || back || !isOlderMinor(from, to)) return chooseInstance(input);
  await refuseLateV2Clients(upgrade, input.execution);
  const check = await readHopCheck(plainHop('minor', from, to));
  const unknown = await retryTransientProblems(async () => {
    const passing = check(await surveyMembers(stayingIds(await readGroups()), input.execution, queryTimeoutMs));
    return { answer: passing, passing };
  }, queryTimeoutMs);
  if (unknown.length > 0)
    throw new Fault('MemberNotHealthy', `the upgrade stopped before the next instance: ${unknown.join('; ')}`);
  return chooseInstance(input);
};
