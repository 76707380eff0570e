/** Reads and writes items of the cluster record. */
import { GetItemCommand, PutItemCommand, paginateQuery, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { marshall, unmarshall } from '@aws-sdk/util-dynamodb';
import type { ArchiveRecord } from '#etcd/formats/archive.ts';
import type { AuditRecord } from '#etcd/record/audit.ts';
import type { LockRecord, TimingRecord } from '#etcd/record/record.ts';
import type { RotationRecord } from '#etcd/record/rotationRecord.ts';
import { listed } from '../../tasks/shared/aws/pages.ts';
import { eventually, type TestCluster } from './cluster.ts';

export async function itemOf<Item>({ localAws, outputs }: TestCluster, item: string): Promise<Item | null> {
  const Key = marshall({ cluster: outputs.ClusterName, item });
  const command = new GetItemCommand({ TableName: outputs.TableName, Key, ConsistentRead: true });
  const { Item } = await localAws.services.dynamodbClient.send(command);
  return Item === undefined ? null : (unmarshall(Item) as Item);
}

/** Returns the items whose name has this prefix, oldest first. @param partition defaults to that of the cluster */
export async function itemsOf(
  { localAws, outputs }: TestCluster,
  prefix: string,
  partition = outputs.ClusterName,
): Promise<readonly Record<string, unknown>[]> {
  const pages = paginateQuery(
    { client: localAws.services.dynamodbClient },
    {
      TableName: outputs.TableName,
      ConsistentRead: true,
      KeyConditionExpression: '#cluster = :cluster AND begins_with(#item, :prefix)',
      ExpressionAttributeNames: { '#cluster': 'cluster', '#item': 'item' },
      ExpressionAttributeValues: marshall({ ':cluster': partition, ':prefix': prefix }),
    },
  );
  return listed(pages, (page) => page.Items?.map((item) => unmarshall(item)));
}

/** Replaces an item. @param item with its keys `cluster` and `item` */
export async function putItem({ localAws, outputs }: TestCluster, item: object): Promise<void> {
  const Item = marshall(item, { removeUndefinedValues: true });
  await localAws.services.dynamodbClient.send(new PutItemCommand({ TableName: outputs.TableName, Item }));
}

/** Sets one attribute of an item. @param path of the attribute, such as `last.at` */
export async function setInRecord(
  { localAws, outputs }: TestCluster,
  item: string,
  path: string,
  value: unknown,
): Promise<void> {
  const names = path.split('.').map((name, index) => [`#name${index}`, name] as const);
  await localAws.services.dynamodbClient.send(
    new UpdateItemCommand({
      TableName: outputs.TableName,
      Key: marshall({ cluster: outputs.ClusterName, item }),
      UpdateExpression: `SET ${names.map(([name]) => name).join('.')} = :value`,
      ExpressionAttributeNames: Object.fromEntries(names),
      ExpressionAttributeValues: marshall({ ':value': value }),
    }),
  );
}

export const lockOf = (cluster: TestCluster) => itemOf<LockRecord>(cluster, 'lock');
export const timingOf = (cluster: TestCluster) => itemOf<TimingRecord>(cluster, 'timing');
export const rotationOf = (cluster: TestCluster) => itemOf<RotationRecord>(cluster, 'rotation');
export const auditTrail = async (cluster: TestCluster) =>
  (await itemsOf(cluster, 'audit#')) as unknown as readonly AuditRecord[];

/** Names the archive. It stays the same as long as its log has no gap. */
export const archiveIn = (cluster: TestCluster) =>
  eventually('the archive', async () => (await itemOf<ArchiveRecord>(cluster, 'archive'))?.id);

/** Clears the holder of the operation lock, as the runbook describes. */
export async function clearLock(cluster: TestCluster): Promise<void> {
  const { cluster: name, item, token } = (await lockOf(cluster)) ?? {};
  await putItem(cluster, { cluster: name, item, token });
}

/**
 * Returns how many members may be down at once during a region change. A long measured round trip changes the timing,
 * for which the members restart one by one.
 */
export async function missingForTiming(cluster: TestCluster): Promise<0 | 1> {
  return ((await timingOf(cluster))?.heartbeatIntervalMs ?? 100) > 100 ? 1 : 0;
}
