/** Counters of the certificate signer in the cluster record. */
import { DynamoDBClient, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { marshall } from '@aws-sdk/util-dynamodb';
import type { ItemName } from '#model/record/items.ts';
import { unlessConditionFails } from '../../agent/clients/aws/table.ts';
import { inOwnRegion } from './clients.ts';
import { environment } from './environment.ts';

const client = inOwnRegion(() => new DynamoDBClient({}));

/**
 * Counts a certificate request of an instance. Returns false if the instance has reached the maximum for this hour.
 * @param hour ISO 8601
 */
export async function countRequest(instanceId: string, hour: string, most: number): Promise<boolean> {
  const key = keyOf(`certificates#${instanceId}`);
  const names = { '#hour': 'hour', '#requests': 'requests' };
  const another = new UpdateItemCommand({
    ...key,
    UpdateExpression: 'SET #requests = #requests + :one',
    ConditionExpression: '#hour = :hour AND #requests < :most',
    ExpressionAttributeNames: names,
    ExpressionAttributeValues: marshall({ ':one': 1, ':hour': hour, ':most': most }),
  });
  if (await unlessConditionFails(client().send(another))) return true;
  const first = new UpdateItemCommand({
    ...key,
    UpdateExpression: 'SET #hour = :hour, #requests = :one',
    ConditionExpression: 'attribute_not_exists(#hour) OR #hour <> :hour',
    ExpressionAttributeNames: names,
    ExpressionAttributeValues: marshall({ ':one': 1, ':hour': hour }),
  });
  return unlessConditionFails(client().send(first));
}

export interface Refusal {
  readonly code: string;
  readonly why: string;
  /** ARN of the caller, or the identity that it claimed. */
  readonly who: string;
  /** ISO 8601 */
  readonly at: string;
}

/**
 * Counts a refused request. There is one item for each reason and hour.
 * @param hour ISO 8601
 */
export async function countRefusal({ code, why, who, at }: Refusal, hour: string): Promise<void> {
  await client().send(
    new UpdateItemCommand({
      ...keyOf(`audit#${hour}#certificate-refused-${code}`),
      UpdateExpression: 'SET #at = :hour, #who = :who, #what = :what, #why = :why, #lastAt = :at ADD #refusals :one',
      ExpressionAttributeNames: {
        '#at': 'at',
        '#who': 'who',
        '#what': 'what',
        '#why': 'why',
        '#lastAt': 'lastAt',
        '#refusals': 'refusals',
      },
      ExpressionAttributeValues: marshall({
        ':hour': hour,
        ':who': who,
        ':what': `refused certificates: ${code}`,
        ':why': why,
        ':at': at,
        ':one': 1,
      }),
    }),
  );
}

function keyOf(item: ItemName) {
  return { TableName: environment('TABLE'), Key: marshall({ cluster: environment('CLUSTER'), item }) };
}
