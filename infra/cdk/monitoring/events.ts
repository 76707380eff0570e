/** Sends changes of the membership, the version and the lock to EventBridge. */
import type { Stack } from 'aws-cdk-lib';
import type { Table } from 'aws-cdk-lib/aws-dynamodb';
import { FilterCriteria, FilterRule, StartingPosition } from 'aws-cdk-lib/aws-lambda';
import { eventSource } from '#model/record/audit.ts';
import { createFunction, type FunctionDefaults } from '../operations/functions.ts';
import { allowing, joined, onAnything } from '../operations/grants.ts';

/** The events come from the table's stream, so that neither an agent nor a task depends on EventBridge. */
export function createEvents(scope: Stack, cluster: string, table: Table, defaults: FunctionDefaults): void {
  const stream = table.tableStreamArn ?? '';
  const bus = scope.formatArn({ service: 'events', resource: 'event-bus', resourceName: 'default' });
  // The key has a value for each entry (Service Authorization Reference: Amazon EventBridge). `ForAllValues` alone would
  // also match a request without it.
  const conditions = {
    'ForAllValues:StringEquals': { 'events:source': [eventSource] },
    Null: { 'events:source': 'false' },
  };
  createFunction(scope, 'SendEvents', {
    ...defaults,
    handler: 'events/index.handler',
    description: `etcd ${cluster}: sends changes to EventBridge`,
    timeoutSeconds: 60,
    environment: {},
    grant: joined(
      allowing({ actions: ['events:PutEvents'], resources: [bus], conditions }),
      allowing({
        actions: ['dynamodb:DescribeStream', 'dynamodb:GetRecords', 'dynamodb:GetShardIterator'],
        resources: [stream],
      }),
      onAnything('This call does not support resource-level permissions.', 'dynamodb:ListStreams'),
    ),
  }).addEventSourceMapping('Audit', {
    eventSourceArn: stream,
    // LATEST can miss entries while the mapping is created (Lambda guide: polling and stream starting positions).
    startingPosition: StartingPosition.TRIM_HORIZON,
    // The limit of PutEvents.
    batchSize: 10,
    filters: [
      FilterCriteria.filter({ eventName: ['INSERT'], dynamodb: { NewImage: { event: { S: FilterRule.exists() } } } }),
    ],
  });
}
