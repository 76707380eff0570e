import { readGroup } from '../aws/group.ts';
import { retryTransientProblems } from '../cluster/queryAgents.ts';
import { findJoining } from './decide/regionMove.ts';

/**
 * Returns the id of the instance that Auto Scaling launches, so that the step can name it; empty if it takes too long.
 * The wait delays nothing, because the next state waits for that instance to boot.
 * @param known the members
 */
export function awaitLaunch(region: string, known: readonly string[]): Promise<string> {
  return retryTransientProblems(async () => {
    const instanceId = findJoining([await readGroup(region)], { region, known });
    return { answer: instanceId, passing: instanceId === '' ? ['no instance is launched yet'] : [] };
  });
}
