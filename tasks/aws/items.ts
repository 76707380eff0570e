/** The SDK as the transport of the table's client: for tasks, the operator's commands and the local page. */
import { type DynamoDBClient, GetItemCommand, PutItemCommand } from '@aws-sdk/client-dynamodb';
import type { ItemName, Items } from '#model/record/items.ts';
import { type Condition, getItem, type ItemKey, putItem } from '../../agent/clients/aws/table.ts';

export const getWith = <Item>(client: DynamoDBClient, key: ItemKey): Promise<Item | null> =>
  getItem((input) => client.send(new GetItemCommand(input)), key);

export const putWith = (
  client: DynamoDBClient,
  key: ItemKey,
  fields: object,
  condition?: Condition,
): Promise<boolean> => putItem((input) => client.send(new PutItemCommand(input)), key, fields, condition);

/** Reads an item of any cluster. Returns null if it does not exist. */
export function readItemOf<Name extends ItemName>(
  client: DynamoDBClient,
  table: string,
  cluster: string,
  item: Name,
): Promise<Items[Name] | null> {
  return getWith(client, { table, cluster, item });
}
