import { createHash } from 'node:crypto';
import { isBootstrapFinished } from '#model/rules/bootstrap.ts';
import { startExecution } from '../aws/executions.ts';
import { isDeleted, readItem } from '../aws/record.ts';
import type { CustomResourceEvent, Outcome } from './respond.ts';

/**
 * Custom resource that starts ClusterBootstrap after the Auto Scaling group exists, and does not wait for it. The
 * execution's name is derived from the request, so that a repeated event starts only one execution. An update starts it
 * again if it has never finished, or if the cluster has not returned after the deletion of its stack.
 */
export async function handler(event: CustomResourceEvent): Promise<Outcome> {
  const { StateMachineArn = '', Cluster = '' } = event.ResourceProperties;
  const starts =
    event.RequestType === 'Create' ||
    (event.RequestType === 'Update' && ((await isUnfinished()) || (await isDeleted())));
  if (!starts) {
    const physicalId = event.PhysicalResourceId ?? 'none';
    return { physicalId, data: { ExecutionArn: physicalId } };
  }
  const name = `deployment-${createHash('sha256').update(event.RequestId).digest('hex').slice(0, 12)}`;
  const executionArn = await startExecution(StateMachineArn, name, { cluster: Cluster });
  return { physicalId: executionArn, data: { ExecutionArn: executionArn } };
}

/** If the record cannot be read, the bootstrap counts as finished. */
function isUnfinished(): Promise<boolean> {
  return readItem('bootstrap').then(
    (bootstrap) => !isBootstrapFinished(bootstrap),
    () => false,
  );
}
