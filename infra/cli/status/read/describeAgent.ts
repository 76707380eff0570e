/** Queries an agent through Run Command. */
import type { Description } from '../../../../agent/protocol.ts';
import { queryAgent } from '../../../../tasks/aws/runCommand.ts';
import { type Outputs, output } from '../../shared/outputs.ts';

/** Needs the variables of `useForTasks`. Throws `InstanceNotReachable` or `CommandFailed`. */
export async function describeAgent(instanceId: string, outputs: Outputs, timeoutMs?: number): Promise<Description> {
  const { outcome } = (await queryAgent(instanceId, output(outputs, 'QueryDocumentName'), timeoutMs)).entry;
  if (outcome.status === 'succeeded') return outcome.result as Description;
  throw new Error(outcome.status === 'failed' ? outcome.cause : `the agent of ${instanceId} has not answered yet`);
}
