/** Queries an agent through Run Command. */
import { isTooOld, oldestUpdatable } from '#model/record/agentRelease.ts';
import type { Description } from '../../../../agent/protocol.ts';
import { queryAgent } from '../../../../tasks/aws/runCommand.ts';
import { type Outputs, output } from '../../shared/outputs.ts';

/** Needs the variables of `useForTasks`. Throws `InstanceNotReachable` or `CommandFailed`. */
export async function describeAgent(instanceId: string, outputs: Outputs, timeoutMs?: number): Promise<Description> {
  const { outcome } = (await queryAgent(instanceId, output(outputs, 'QueryDocumentName'), timeoutMs)).entry;
  if (outcome.status !== 'succeeded')
    throw new Error(outcome.status === 'failed' ? outcome.cause : `the agent of ${instanceId} has not answered yet`);
  const description = outcome.result as Description;
  if (isTooOld(description.agentVersion))
    throw new Error(
      `its agent has release ${description.agentVersion}, and this command reads none before ${oldestUpdatable}: use the command of the agent's release (docs/updating.md#older-releases)`,
    );
  return description;
}
