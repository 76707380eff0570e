/** Runs tasks against the local AWS. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { marshall } from '@aws-sdk/util-dynamodb';
import { type LocalAws, type LocalRegion, openLocalAws } from '../../infra/local/aws/localAws.ts';
import { clearAccountCaches } from '../../tasks/aws/clients.ts';
import { handler } from '../../tasks/deploy/index.ts';
import type { CustomResourceEvent } from '../../tasks/deploy/respond.ts';
import { savedEnvironment } from '../environment.ts';
import { newFolder } from '../folders.ts';
import { assemblyOf } from '../infra/local/aws/regions/assembly.ts';

export interface TasksAws {
  readonly localAws: LocalAws;
  close(): Promise<void>;
}

/** @param environment of the function, in addition to that of AWS. With `TABLE`, the stack `record` has that table. */
export async function openTasksAws(environment: Readonly<Record<string, string>> = {}): Promise<TasksAws> {
  const folder = newFolder();
  const localAws = await openLocalAws({ folder: join(folder, 'home'), resume: false });
  const restoreEnvironment = savedEnvironment();
  Object.assign(process.env, {
    AWS_ENDPOINT_URL: localAws.endpoint,
    AWS_REGION: localAws.context.region,
    AWS_ACCESS_KEY_ID: localAws.credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: localAws.credentials.secretAccessKey,
    ...environment,
  });
  clearAccountCaches();
  const { TABLE } = environment;
  if (TABLE !== undefined)
    await localAws.deploy(assemblyOf(folder, [{ name: 'record', resources: { Table: recordTable(TABLE) } }]));
  return {
    localAws,
    async close() {
      restoreEnvironment();
      await localAws.close();
    },
  };
}

/** The cluster record, as in the template. */
function recordTable(TableName: string) {
  const keys = { cluster: 'HASH', item: 'RANGE' };
  const KeySchema = Object.entries(keys).map(([AttributeName, KeyType]) => ({ AttributeName, KeyType }));
  const AttributeDefinitions = Object.keys(keys).map((AttributeName) => ({ AttributeName, AttributeType: 'S' }));
  return { Type: 'AWS::DynamoDB::Table', Properties: { TableName, KeySchema, AttributeDefinitions } };
}

/** Creates the members' group in a region. */
export function createGroup(
  { services, context }: Pick<LocalRegion, 'services' | 'context'>,
  desiredCapacity: number,
  zones = ['a'],
) {
  return services.autoscaling.createGroup({
    name: 'etcd-etcd',
    minSize: 0,
    maxSize: 6,
    desiredCapacity,
    subnets: zones.map((zone) => ({ zone: `${context.region}${zone}`, subnetId: `subnet-${zone}`, vpcId: 'vpc-1' })),
    launchTemplate: { id: 'lt-1', name: 'member', version: '1' },
    tags: {},
    suspendedProcesses: [{ name: 'Launch', reason: 'the tests need no agents' }],
  });
}

/** Writes an item into the `recordTable`. */
export function putItem({ localAws }: TasksAws, item: string, more: object) {
  const Item = marshall({ cluster: 'etcd', item, ...more }, { removeUndefinedValues: true });
  return localAws.services.dynamodbClient.send(new PutItemCommand({ TableName: 'etcd-etcd', Item }));
}

export interface Answer {
  readonly Status: string;
  readonly PhysicalResourceId: string;
  readonly Reason?: string;
}

/** Sends an event to a custom resource, as CloudFormation does, and returns its response. */
export type SendEvent = (
  event: Pick<CustomResourceEvent, 'RequestType' | 'ResourceProperties'> & Partial<CustomResourceEvent>,
) => Promise<Answer | undefined>;

export function openCustomResource(ResourceType: string): SendEvent {
  return async (event) => {
    let answer: Answer | undefined;
    const server = createServer(async (request, response) => {
      answer = (await json(request)) as Answer;
      response.end();
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    await handler({
      RequestId: 'request',
      ResponseURL: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
      StackId: 'arn:aws:cloudformation:eu-west-1:123456789012:stack/record/local',
      ResourceType,
      LogicalResourceId: 'Resource',
      ...event,
    });
    server.close();
    server.closeAllConnections();
    return answer;
  };
}
