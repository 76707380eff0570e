/** An agent's record in the local DynamoDB, which evaluates conditions and limits the size of an item. */
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll } from '@jest/globals';
import { type Aws, createAws } from '../../../../agent/clients/aws/aws.ts';
import type { Metadata } from '../../../../agent/clients/aws/metadata.ts';
import { type ClusterRecord, createRecord } from '../../../../agent/clients/aws/record.ts';
import { type LocalAws, openLocalAws } from '../../../../infra/local/aws/localAws.ts';
import { newFolder } from '../../../folders.ts';
import { createTable } from '../../../infra/local/aws/tables.ts';
import { partly } from '../../../partly.ts';

const region = 'eu-west-1';
export const table = 'record';

/** Registers the hooks of a test file. Tests stay apart by the names of their clusters. */
export function useLocalTable() {
  let localAws: LocalAws;
  const openClient = () => new DynamoDB({ region, endpoint: localAws.endpoint, credentials: localAws.credentials });
  beforeAll(async () => {
    localAws = await openLocalAws({ folder: newFolder() });
    await createTable(openClient(), table, 'cluster', 'item');
  });
  afterAll(() => localAws.close());

  function connect(): Aws {
    const credentials = async () => ({ sessionToken: '', ...localAws.credentials });
    return createAws(partly<Metadata>({ credentials }), region, localAws.endpoint);
  }

  function recordOf(cluster: string, instanceId = 'i-a', aws = connect()): ClusterRecord {
    return createRecord(aws, partly({ cluster, table, instanceId }));
  }

  return { openClient, connect, recordOf };
}
