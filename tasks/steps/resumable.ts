/** The tasks that the upgrade, the rotation and the region change share. */

import { failState, finishState } from '../aws/executions.ts';
import { describeMembers } from '../cluster/queryAgents.ts';
import type { Handler } from '../operations.ts';
import { awaitHealth } from './awaitHealth.ts';
import { takeLock } from './underLock.ts';

export { checkStrength, findLoss } from '../halts/continueAfterLoss.ts';

/** Gives the holder a token for its new plan. It has its own name, because `takeLock` is refused after a redrive. */
export const takeLockAgain: Handler<'takeLockAgain'> = (input) => takeLock(input);

/**
 * Waits until every voter is healthy, and returns them with their releases.
 * @throws Fault as awaitHealth
 */
export const awaitHealthyCluster: Handler<'awaitHealthyCluster'> = async (input) => {
  const { members } = await awaitHealth(input, describeMembers, (reports) => reports);
  return { members };
};

/** Fails its state, or finishes it after a redrive. Lambda would wrap the cause of a thrown error in JSON. */
export const halt: Handler<'halt'> = async ({ taskToken, error, cause, redrives, knownRedrives }) => {
  const resumes = redrives > knownRedrives;
  await (resumes ? finishState(taskToken) : failState(taskToken, error, cause));
  return { resumes };
};
