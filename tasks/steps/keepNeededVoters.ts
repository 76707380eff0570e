/** Keeps the clean-up of an operation from terminating a voter that the quorum needs. */

import { Fault } from '#model/reports/faults.ts';
import { readGroups } from '../aws/group.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { mayQuorumNeed } from '../cluster/decide/neededVoters.ts';
import { describeMembers, retryTransientProblems } from '../cluster/queryAgents.ts';

/** Together, they outlast an election, and leave the task half of its time. */
const retryForMs = 5_000;
const queryTimeoutMs = 20_000;

/** @throws Fault `UnsafeToStop` if the quorum may need one of the instances */
export async function requireDispensable(instanceIds: readonly string[], execution: string): Promise<void> {
  if (instanceIds.length === 0) return;
  const needed = await retryTransientProblems(async () => {
    const reports = await describeMembers(stayingIds(await readGroups()), execution, queryTimeoutMs);
    const passing = instanceIds.filter((instanceId) => mayQuorumNeed(instanceId, reports));
    return { answer: passing, passing };
  }, retryForMs);
  if (needed.length > 0)
    throw new Fault('UnsafeToStop', `no instance was terminated, because the quorum may need ${needed.join(', ')}`);
}

/** Returns the result of a clean-up; null if requireDispensable has stopped it. */
export function unlessVoterIsNeeded<Result>(cleanUp: Promise<Result>): Promise<Result | null> {
  return cleanUp.catch((error: unknown) => {
    if (error instanceof Fault && error.name === 'UnsafeToStop') return null;
    throw error;
  });
}
