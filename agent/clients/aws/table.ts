/**
 * Reads and writes the items of the table, for the agent, the tasks and the commands. Each passes its own transport as
 * `send`, so this file imports no client of the SDK.
 */

import type { GetItemInput, GetItemOutput, PutItemInput } from '@aws-sdk/client-dynamodb';
import { marshall, unmarshall } from '@aws-sdk/util-dynamodb';

export interface ItemKey {
  readonly table: string;
  /** The partition: the cluster's name, or that of its certificate authority. */
  readonly cluster: string;
  readonly item: string;
}

export interface Condition {
  /** Names with `#`, values with `:`. */
  readonly text: string;
  readonly names?: Record<string, string>;
  readonly values?: object;
}

export const isAbsent: Condition = { text: 'attribute_not_exists(#item)', names: { '#item': 'item' } };

/** Returns the condition that these fields are as they were read, or that an item that was missing still is. */
export function isUnchanged<Item extends object>(
  before: Item | null,
  ...fields: readonly (keyof Item & string)[]
): Condition {
  if (before === null) return isAbsent;
  const present = fields.filter((field) => before[field] !== undefined);
  const checks = fields.map((one) => (present.includes(one) ? `#${one} = :${one}` : `attribute_not_exists(#${one})`));
  return {
    text: checks.join(' AND '),
    names: Object.fromEntries(fields.map((field) => [`#${field}`, field])),
    ...(present.length > 0 && { values: Object.fromEntries(present.map((field) => [`:${field}`, before[field]])) }),
  };
}

/** Returns null if the item does not exist. The read is consistent. */
export async function getItem<Item>(
  send: (input: GetItemInput) => Promise<GetItemOutput>,
  { table, ...key }: ItemKey,
): Promise<Item | null> {
  const { Item } = await send({ TableName: table, Key: marshall(key), ConsistentRead: true });
  return Item === undefined ? null : (unmarshall(Item) as Item);
}

/** Returns whether the item was written, which depends on the condition. */
export function putItem(
  send: (input: PutItemInput) => Promise<unknown>,
  { table, ...key }: ItemKey,
  fields: object,
  condition?: Condition,
): Promise<boolean> {
  const input = {
    TableName: table,
    // The fields can have the key of another item that was read.
    Item: marshall({ ...key, ...fields, ...key }, { removeUndefinedValues: true }),
    ...(condition && { ConditionExpression: condition.text }),
    ...(condition?.names && { ExpressionAttributeNames: condition.names }),
    ...(condition?.values && { ExpressionAttributeValues: marshall(condition.values) }),
  };
  return unlessConditionFails(send(input));
}

/** Returns whether a conditional write succeeded. It is false if the condition failed; all other errors are thrown. */
export async function unlessConditionFails(write: Promise<unknown>): Promise<boolean> {
  try {
    await write;
    return true;
  } catch (error) {
    // The SDK has AWS's error code as the name, and the agent's client as `code`.
    const { name, code } = error as NodeJS.ErrnoException;
    if ([name, code].includes('ConditionalCheckFailedException')) return false;
    throw error;
  }
}
