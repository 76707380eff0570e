/**
 * Deletes the stack during a rotation or without a quorum. No deletion may wait for the timeout of a
 * lifecycle hook, or for the rotation.
 */
import { DeleteTableCommand, UpdateTableCommand } from '@aws-sdk/client-dynamodb';
import { StartExecutionCommand } from '@aws-sdk/client-sfn';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { LocalAws } from '../../../infra/local/aws/localAws.ts';
import { deployCluster, type Prepared } from '../../../infra/local/start/deploy.ts';
import { tableStays } from '../../infra/local/aws/tables.ts';
import { openSeparateAws, type SeparateAws } from '../support/separateAws.ts';

const stack = 'etcd-etcd';
let own: SeparateAws;
let localAws: LocalAws;
let prepared: Prepared;
beforeAll(async () => {
  own = await openSeparateAws();
  ({ localAws, prepared } = own);
});
afterAll(() => own?.close());

/** Deletes the retained table and bucket, as an operator does. */
async function deleteRetained(): Promise<void> {
  const { dynamodbClient, s3 } = localAws.services;
  await dynamodbClient.send(new UpdateTableCommand({ TableName: stack, DeletionProtectionEnabled: false }));
  await dynamodbClient.send(new DeleteTableCommand({ TableName: stack }));
  expect(await tableStays(dynamodbClient, stack)).toBe(false);
  const { name = '' } = s3.store.buckets().find((bucket) => bucket.name.startsWith(stack)) ?? {};
  for (const { key } of s3.store.list(name, '', '', 1_000)) s3.store.delete(name, key);
  s3.store.deleteBucket(name);
}

test.each([true, false])('a deletion (with a quorum: %s) does not wait for a lifecycle hook', async (hasQuorum) => {
  expect(await own.firstEnd(await deployCluster(localAws, prepared))).toEqual({ status: 'SUCCEEDED' });
  const [first, second, survivor] = await localAws.instances();
  if (hasQuorum) {
    const stateMachineArn = `arn:aws:states:eu-west-1:123456789012:stateMachine:${stack}-RotateInstances`;
    const input = JSON.stringify({ reason: 'a test' });
    await own.states.send(new StartExecutionCommand({ stateMachineArn, input }));
  } else {
    localAws.services.autoscaling.updateGroup(stack, {
      suspendedProcesses: [{ name: 'Launch', reason: 'a test' }],
    });
    for (const one of [first, second]) await localAws.services.ec2.lose(one?.instanceId ?? '');
  }
  await localAws.destroyStack(stack);
  expect(await localAws.instances()).toEqual([]);
  expect(own.log()).not.toContain('deadline passed');
  const { name = '' } = localAws.services.s3.store.buckets().find((bucket) => bucket.name.startsWith(stack)) ?? {};
  const keys = localAws.services.s3.store.list(name, '', '', 1_000).map(({ key }) => key);
  // Without a quorum, several members may upload their data, so each has an object of its own.
  const file = hasQuorum ? 'member-\\d' : `kept-${survivor?.instanceId}`;
  expect(keys).toContainEqual(expect.stringMatching(`^data/.*/${file}\\.tar\\.gz$`));
  if (hasQuorum) expect(keys).toContainEqual(expect.stringMatching(/^base\/.*\.json$/));
  await deleteRetained();
});
