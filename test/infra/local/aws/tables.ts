import { type DynamoDB, waitUntilTableExists } from '@aws-sdk/client-dynamodb';

/**
 * Creates a table and waits until it is active. Before that, DynamoDB rejects reads and writes.
 * @param keys the partition key, and optionally the sort key
 */
export async function createTable(client: DynamoDB, TableName: string, ...keys: readonly string[]): Promise<void> {
  await client.createTable({
    TableName,
    KeySchema: keys.map((AttributeName, index) => ({ AttributeName, KeyType: index === 0 ? 'HASH' : 'RANGE' })),
    AttributeDefinitions: keys.map((AttributeName) => ({ AttributeName, AttributeType: 'S' })),
    BillingMode: 'PAY_PER_REQUEST',
  });
  await waitUntilTableExists({ client, maxWaitTime: 600, minDelay: 0.01, maxDelay: 1 }, { TableName });
}
