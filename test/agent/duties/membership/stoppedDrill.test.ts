/** The leader's agent frees the lock that a stopped drill has left. */
import { marshall } from '@aws-sdk/util-dynamodb';
import { expect, jest, test } from '@jest/globals';
import type { LockRecord } from '#model/record/record.ts';
import { createHousekeeping } from '../../../../agent/duties/membership/housekeeping.ts';
import { table, useLocalTable } from '../../clients/aws/localTable.ts';
import { contextWith } from '../context.ts';

const { recordOf, openClient } = useLocalTable();
const nowMs = 3_600_000;
const free: LockRecord = { cluster: 'etcd', item: 'lock', token: 7 };
const ofUpgrade: LockRecord = { ...free, holder: 'arn', leaseUntilMs: 1 };
const ofDrill: LockRecord = { ...ofUpgrade, isDrill: true };
const justLapsed: LockRecord = { ...ofDrill, leaseUntilMs: nowMs - 1_000 };

test.each<[string, LockRecord, LockRecord, LockRecord]>([
  ['a stopped drill is freed, and keeps its token', ofDrill, ofDrill, free],
  ['a drill that is late stays', justLapsed, justLapsed, justLapsed],
  ['a drill that has renewed it since the read stays', ofDrill, justLapsed, justLapsed],
  ['a later holder stays', ofDrill, { ...ofUpgrade, token: 8 }, { ...ofUpgrade, token: 8 }],
  ['another operation stays', ofUpgrade, ofUpgrade, ofUpgrade],
])('the lock of %s', async (_, read, stored, expected) => {
  await openClient().putItem({ TableName: table, Item: marshall(stored) });
  const record = recordOf('etcd');
  const audit = jest.fn(async () => {});
  const context = contextWith({
    record: { ...record, audit, lock: async () => read },
    readClusterView: async () => ({ state: null, reason: 'not needed' }),
    clock: { awsMs: () => nowMs },
  });
  await createHousekeeping(context).round();
  expect(await record.read('lock')).toEqual(expected);
  expect(audit).toHaveBeenCalledTimes(expected === free ? 1 : 0);
});
