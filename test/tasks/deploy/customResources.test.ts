/** Custom resources that depend on the record of a cluster, against the local AWS. */
import { expect, jest, test } from '@jest/globals';
import { type StackStatus, saveStack } from '../../../infra/local/aws/cloudformation/stacks.ts';
import { at, deny, item, localAws, lock, record, useLocalCluster } from '../localCluster.ts';
import { openCustomResource, type SendEvent } from '../localTasks.ts';

useLocalCluster();

const send = async (type: string, event: Parameters<SendEvent>[0]) => openCustomResource(`Custom::${type}`)(event);
const authority = (keyArn: string) => ({
  certificates: { cluster: 'etcd/authority', certificates: [{ generation: 1, keyArn }] },
});

test('a deployment keeps the key of the trusted authority, and fails if it would remove that key', async () => {
  await record(authority('former'));
  const deployed = (RequestType: 'Create' | 'Update' | 'Delete', Generation: string, more = {}) =>
    send('AuthorityKeys', { RequestType, ResourceProperties: { Keys: 'first,second', Generation }, ...more });
  expect(await deployed('Create', '2')).toMatchObject({ Status: 'SUCCESS', Data: { Keys: 'former,second' } });
  const failed = { Status: 'FAILED', Reason: expect.stringContaining('would remove the key of generation 1') };
  expect(await deployed('Create', '3')).toMatchObject({ ...failed, PhysicalResourceId: 'failed-request' });
  const existing = { PhysicalResourceId: 'keys' };
  expect(await deployed('Update', '3', existing)).toMatchObject({ ...failed, ...existing });
  expect(await deployed('Delete', '3')).toMatchObject({ Status: 'SUCCESS' });
});

test('the settings stay when the stack is deleted, for the members that are terminating', async () => {
  await record({ settings: { members: 3 } });
  const answer = await send('ClusterSettings', { RequestType: 'Delete', ResourceProperties: {} });
  expect([answer?.Status, (await item('settings'))?.members]).toEqual(['SUCCESS', 3]);
});

/** @returns whether the trusted key and the unused key stay */
async function keysAfterDeletion(status: StackStatus, prepare = () => {}): Promise<readonly boolean[]> {
  const { keys } = localAws.services.kms;
  const arns = [keys.create().arn, keys.create().arn] as const;
  await record({ ...authority(arns[0]), bootstrap: { createdAt: at(0) }, lock, dormant: { token: 3 } });
  saveStack(localAws.context, 'record', { status });
  prepare();
  const answer = await send('AgentRelease', {
    RequestType: 'Delete',
    ResourceProperties: { AuthorityKeys: arns.join() },
  });
  expect(answer?.Status).toBe('SUCCESS');
  return arns.map((arn) => keys.find(arn).deletedAt === undefined);
}

test('the deletion of a created cluster is recorded, frees the lock and deletes only the unused key', async () => {
  expect(await keysAfterDeletion('DELETE_IN_PROGRESS')).toEqual([true, false]);
  expect([(await item('deletion'))?.dormantToken, (await item('lock'))?.holder]).toEqual([3, undefined]);
});

test('an update that replaces the agent is no deletion of the cluster', async () => {
  expect(await keysAfterDeletion('UPDATE_IN_PROGRESS')).toEqual([true, true]);
  expect([await item('deletion'), (await item('lock'))?.holder]).toEqual([undefined, lock.holder]);
});

test('a record that cannot be read keeps all keys, and does not stop the deletion', async () => {
  jest.spyOn(console, 'warn').mockImplementation(() => {});
  expect(await keysAfterDeletion('DELETE_IN_PROGRESS', () => deny('dynamodb'))).toEqual([true, true]);
});
