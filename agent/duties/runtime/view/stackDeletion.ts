/**
 * Detects that the cluster is being deleted with its stack. A desired capacity of 0 alone is not a deletion: the data
 * is kept then. It asks CloudFormation, because a mark in the record could remain after a failed deletion.
 */

import { describeError } from '../../../host/errors.ts';
import type { AgentBasics } from '../basics.ts';
import { getWantedCapacity, listRegions, readGroupIfExists } from './regionViews.ts';

/**
 * States of the home region's stack. The second region's stack may be deleted later. A creation that is rolled back has
 * no cluster to keep.
 */
const deletingStates = ['DELETE_IN_PROGRESS', 'DELETE_COMPLETE', 'ROLLBACK_IN_PROGRESS'];

/** CloudFormation allows only a few requests per second for an account. */
const askEveryMs = 3_000;

/**
 * Reads the state each time, so that nothing outlives a failed deletion. Without an answer, the stack counts as not
 * deleted: members leave one by one, and the data is kept.
 */
export function createStackDeletion({
  identity,
  record,
  instancesIn,
  aws,
  log,
  clock,
}: AgentBasics): () => Promise<boolean> {
  let last = { deleted: false, untilMs: Number.NEGATIVE_INFINITY };

  async function isDeleted(): Promise<boolean> {
    const settings = await record.read('settings');
    if (settings === null) return false;
    for (const region of listRegions(settings, identity.region)) {
      if (getWantedCapacity(await readGroupIfExists(instancesIn(region), settings.groupName)) > 0) return false;
    }
    const pages = await aws.pages('cloudformation', 'DescribeStacks', { StackName: settings.stackId });
    return pages
      .flatMap(({ Stacks = [] }) => Stacks)
      .some(({ StackStatus = '' }) => deletingStates.includes(StackStatus));
  }

  return async () => {
    if (clock.monotonicMs() < last.untilMs) return last.deleted;
    const deleted = await isDeleted().catch((error: Error) => {
      log('cannot determine whether the stack is being deleted', { error: describeError(error) }, 'warn');
      return false;
    });
    last = { deleted, untilMs: clock.monotonicMs() + askEveryMs };
    return deleted;
  };
}
