import { isUnderWay } from '#model/record/adoption.ts';
import { stopExecutions } from '../aws/executions.ts';
import { readItem } from '../aws/record.ts';
import { isBeingDeleted, stackStatus } from '../aws/stacks.ts';
import { emptyGroup } from './emptyGroup.ts';
import type { CustomResourceEvent, Outcome } from './respond.ts';

/**
 * Custom resource that stops running operations before their state machines are deleted with the stack. Step Functions
 * deletes a state machine only after the next transition of each execution, and an operation may pause for a day (API
 * reference: DeleteStateMachine). It then ends the instances, so that the stack is still complete if that fails.
 * @throws Error during an adoption: the old cluster needs the new members for its quorum, and its names point to them;
 * and as `emptyGroup`
 */
export async function handler(event: CustomResourceEvent): Promise<Outcome> {
  const { StateMachineArns = '' } = event.ResourceProperties;
  const outcome = { physicalId: 'running-operations' };
  // An update can also delete this resource. Operations then continue.
  if (event.RequestType !== 'Delete' || !isBeingDeleted(await stackStatus(event.StackId))) return outcome;
  if (isUnderWay(await readItem('adoption')))
    throw new Error(
      'an adoption is under way: roll it back or complete it (docs/runbook.md#adoption-halted). Then scale the cluster to zero, and delete the stack again only when status shows that no disk is needed (docs/deleting.md#if-the-deletion-fails)',
    );
  for (const arn of StateMachineArns.split(',')) await stopExecutions(arn, 'the stack of the cluster is being deleted');
  await emptyGroup(event.StackId);
  return outcome;
}
