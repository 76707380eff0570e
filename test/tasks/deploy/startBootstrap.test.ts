/** When a deployment starts ClusterBootstrap, against the local AWS. */
import { randomUUID } from 'node:crypto';
import { CreateStateMachineCommand, paginateListExecutions, SFNClient } from '@aws-sdk/client-sfn';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { listed } from '../../../tasks/aws/pages.ts';
import type { CustomResourceEvent } from '../../../tasks/deploy/respond.ts';
import { openCustomResource, openTasksAws, putItem, type TasksAws } from '../localTasks.ts';

let aws: TasksAws;
const sendEvent = openCustomResource('Custom::FirstBootstrap');
beforeAll(async () => {
  aws = await openTasksAws({ CLUSTER: 'etcd', TABLE: 'etcd-etcd', REGIONS: 'eu-west-1' });
});
afterAll(() => aws.close());

test.each<[CustomResourceEvent['RequestType'], string | undefined, string]>([
  ['Create', undefined, 'new execution'],
  ['Update', undefined, 'new execution'],
  ['Update', '2026-01-01T00:00:00Z', 'first execution'],
  ['Delete', undefined, 'first execution'],
])('%s of a cluster that was created at %s: %s', async (RequestType, createdAt, execution) => {
  await putItem(aws, 'bootstrap', { createdAt });
  const client = new SFNClient({});
  const definition = JSON.stringify({ StartAt: 'End', States: { End: { Type: 'Succeed' } } });
  const roleArn = 'arn:aws:iam::123456789012:role/states';
  const machine = new CreateStateMachineCommand({ name: randomUUID(), definition, roleArn });
  const { stateMachineArn: StateMachineArn = '' } = await client.send(machine);
  const ResourceProperties = { StateMachineArn, Cluster: 'etcd' };
  const answer = await sendEvent({ RequestType, PhysicalResourceId: 'first execution', ResourceProperties });
  const pages = paginateListExecutions({ client }, { stateMachineArn: StateMachineArn });
  const executions = await listed(pages, (page) => page.executions);
  expect(executions).toHaveLength(execution === 'new execution' ? 1 : 0);
  const ExecutionArn = executions[0]?.executionArn ?? 'first execution';
  expect(answer).toMatchObject({ Status: 'SUCCESS', PhysicalResourceId: ExecutionArn, Data: { ExecutionArn } });
});
