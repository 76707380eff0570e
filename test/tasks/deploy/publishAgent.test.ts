/**
 * What an update adds to the bucket and the deletion of a stack removes, with the tasks' SDK clients against the local
 * AWS.
 */
import { Readable } from 'node:stream';
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { marshall } from '@aws-sdk/util-dynamodb';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { type StackStatus, saveStack } from '../../../infra/local/aws/cloudformation/stacks.ts';
import { tableStays } from '../../infra/local/aws/tables.ts';
import type { TasksAws } from '../localTasks.ts';

const stored = jest.fn();
jest.unstable_mockModule('../../../tasks/steps/storeRelease.ts', () => ({ handler: stored }));
const { openCustomResource, openTasksAws, putItem } = await import('../localTasks.ts');

const Bucket = 'bucket-of-etcd';
let aws: TasksAws;
const sendEvent = openCustomResource('Custom::AgentRelease');
/** ARN of a key of the certificate authority. */
let AuthorityKeys: string;
beforeEach(async () => {
  aws = await openTasksAws({ CLUSTER: 'etcd', TABLE: 'etcd-etcd', REGIONS: 'eu-west-1' });
  AuthorityKeys = aws.localAws.services.kms.keys.create().arn;
  const authority = { cluster: 'etcd/authority', item: 'certificates', certificates: [{ keyArn: AuthorityKeys }] };
  await aws.localAws.services.dynamodbClient.send(
    new PutItemCommand({ TableName: 'etcd-etcd', Item: marshall(authority) }),
  );
  store().createBucket(Bucket);
  for (const key of ['agent/old.cjs', 'agent/new.cjs', 'releases/etcd.tar.gz']) await put(key);
});
afterEach(() => {
  jest.restoreAllMocks();
  return aws.close();
});

const store = () => aws.localAws.services.s3.store;
const put = (key: string) => aws.localAws.services.s3.store.put(Bucket, key, Readable.from('content'));

async function leftAfterDeletion(status: StackStatus) {
  saveStack(aws.localAws.context, 'record', { status });
  const ResourceProperties = { Bucket, Key: 'agent/new.cjs', AuthorityKeys };
  expect(await sendEvent({ RequestType: 'Delete', ResourceProperties })).toMatchObject({ Status: 'SUCCESS' });
  const objects = store().hasBucket(Bucket) ? store().list(Bucket, '', '', 10).length : null;
  const key = aws.localAws.services.kms.keys.find(AuthorityKeys).deletedAt === undefined;
  return { objects, table: await tableStays(aws.localAws.services.dynamodbClient, 'etcd-etcd'), key };
}

test('an update stores the running etcd release, and succeeds without GitHub', async () => {
  const warn = jest.spyOn(console, 'warn').mockImplementation(() => {});
  stored.mockRejectedValue(new Error('GitHub does not answer'));
  const ResourceProperties = { SourceBucket: Bucket, SourceKey: 'agent/old.cjs', Bucket, Key: 'agent/new.cjs' };
  for (const [item, content] of [
    ['lock', {}],
    ['bootstrap', { etcdVersion: '3.4.1' }],
    ['upgrade', { from: '3.4.2', done: [] }],
    ['upgrade', { from: '3.4.2', done: [{ to: '3.5.36' }, { to: '3.6.17' }] }],
  ] as const) {
    await putItem(aws, item, content);
    expect(await sendEvent({ RequestType: 'Update', ResourceProperties })).toMatchObject({ Status: 'SUCCESS' });
  }
  expect(stored.mock.calls).toEqual(['3.4.1', '3.4.2', '3.6.17'].map((version) => [{ version }]));
  expect(warn).toHaveBeenLastCalledWith(expect.stringContaining('GitHub does not answer'));
});

test('a cluster that was never created leaves nothing behind', async () => {
  await putItem(aws, 'bootstrap', { members: [] });
  expect(await leftAfterDeletion('DELETE_IN_PROGRESS')).toEqual({ objects: null, table: false, key: false });
});

test('CloudFormation deletes the bucket, the table and the key of a failed creation, so they are only emptied', async () => {
  expect(await leftAfterDeletion('ROLLBACK_IN_PROGRESS')).toEqual({ objects: 0, table: true, key: true });
});

test.each<[string, StackStatus, () => Promise<unknown>]>([
  ['a created cluster', 'DELETE_IN_PROGRESS', () => putItem(aws, 'bootstrap', { createdAt: '2026-01-01T00:00:00Z' })],
  ['a cluster with a backup', 'DELETE_IN_PROGRESS', () => put('backups/etcd-1/latest.tar.gz')],
  ['an update', 'UPDATE_COMPLETE', async () => {}],
  [
    'a cluster with an unreadable record',
    'DELETE_IN_PROGRESS',
    async () =>
      aws.localAws.services.disturbances.add({
        kind: 'error',
        service: 'dynamodb',
        operation: 'GetItem',
        code: 'AccessDeniedException',
        statusCode: 400,
      }),
  ],
])('%s keeps everything', async (_what, status, prepare) => {
  jest.spyOn(console, 'warn').mockImplementation(() => {});
  await prepare();
  const objects = store().list(Bucket, '', '', 10).length;
  expect(await leftAfterDeletion(status)).toEqual({ objects, table: true, key: true });
});
