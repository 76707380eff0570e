/** Reads and writes items of the cluster record. */

import { GetItemCommand, PutItemCommand, paginateQuery, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { marshall, unmarshall } from '@aws-sdk/util-dynamodb';
import type { AuthorityItems, ItemName, Items } from '#model/record/items.ts';
import { freed } from '#model/rules/lockRules.ts';
import { listed } from '../../../tasks/aws/pages.ts';
import { eventually, type TestCluster } from './cluster.ts';

export async function itemOf<Name extends ItemName>(
  { localAws, outputs }: TestCluster,
  item: Name,
): Promise<Items[Name] | null> {
  const Key = marshall({ cluster: outputs.ClusterName, item });
  const command = new GetItemCommand({ TableName: outputs.TableName, Key, ConsistentRead: true });
  const { Item } = await localAws.services.dynamodbClient.send(command);
  return Item === undefined ? null : (unmarshall(Item) as Items[Name]);
}

type AnyItems = Items & AuthorityItems;
/** The type of the items whose name has this prefix. */
type ItemAt<Prefix> = Prefix extends keyof AnyItems ? AnyItems[Prefix] : Record<string, unknown>;

/**
 * Returns the items whose name has this prefix, oldest first.
 * @param partition defaults to that of the cluster
 */
export async function itemsOf<Prefix extends string>(
  { localAws, outputs }: TestCluster,
  prefix: Prefix,
  partition = outputs.ClusterName,
): Promise<readonly ItemAt<Prefix>[]> {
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
  return listed(pages, (page) => page.Items?.map((item) => unmarshall(item) as ItemAt<Prefix>));
}

/**
 * Replaces an item.
 * @param item with its keys `cluster` and `item`
 */
export async function putItem({ localAws, outputs }: TestCluster, item: object): Promise<void> {
  const Item = marshall(item, { removeUndefinedValues: true });
  await localAws.services.dynamodbClient.send(new PutItemCommand({ TableName: outputs.TableName, Item }));
}

/**
 * Sets one attribute of an item.
 * @param path of the attribute, such as `last.at`
 */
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

export const lockOf = (cluster: TestCluster) => itemOf(cluster, 'lock');
export const timingOf = (cluster: TestCluster) => itemOf(cluster, 'timing');
export const rotationOf = (cluster: TestCluster) => itemOf(cluster, 'rotation');
export const auditTrail = (cluster: TestCluster) => itemsOf(cluster, 'audit#');

/** Names the archive. It stays the same as long as its log has no gap. */
export const archiveIn = (cluster: TestCluster) =>
  eventually('the archive', async () => (await itemOf(cluster, 'archive'))?.id);

/** Clears the holder of the operation lock, as the runbook describes. */
export async function clearLock(cluster: TestCluster): Promise<void> {
  const lock = await lockOf(cluster);
  if (lock) await putItem(cluster, freed(lock));
}

/**
 * Returns how many members may be down at once during a region change. A long measured round trip changes the timing,
 * for which the members restart one by one.
 */
export async function missingForTiming(cluster: TestCluster): Promise<0 | 1> {
  return ((await timingOf(cluster))?.heartbeatIntervalMs ?? 100) > 100 ? 1 : 0;
}

/** Makes the leader begin another archive with its next part: no member's log has the entry that the record then names. */
export async function causeArchiveGap(cluster: TestCluster): Promise<void> {
  const before = await itemOf(cluster, 'archive');
  await setInRecord(cluster, 'archive', 'last.index', 1_000_000);
  await eventually('another archive', async () => (await itemOf(cluster, 'archive'))?.id !== before?.id);
}
