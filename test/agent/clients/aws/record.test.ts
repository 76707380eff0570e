import { expect, jest, test } from '@jest/globals';
import type { BackupRecord } from '#model/data/backups.ts';
import type { MembershipTurn } from '#model/record/record.ts';
import { AwsCallError } from '../../../../agent/clients/aws/awsErrors.ts';
import type { Identity } from '../../../../agent/clients/aws/identity.ts';
import { type ClusterRecord, createRecord } from '../../../../agent/clients/aws/record.ts';
import { partly } from '../../../partly.ts';
import { awsWith } from './awsWith.ts';

const identity = partly<Identity>({ cluster: 'etcd', table: 'table', instanceId: 'i-1' });

test('the agent reads the lock with a consistent read, since a stale copy could report it as free', async () => {
  const call = jest.fn(async () => ({}));
  await createRecord(awsWith(call), identity).read('lock');
  expect(call.mock.calls).toMatchObject([['dynamodb', 'GetItem', { ConsistentRead: true }]]);
});

test('the record lists a relieved member for ten minutes, next to other ones', async () => {
  const { record, clock } = inMemory();
  expect(await record.relievedMembers()).toEqual([]);
  await record.relieve('i-a');
  clock.nowMs = 300_000;
  await record.relieve('i-b');
  expect(await record.relievedMembers()).toEqual(['i-a', 'i-b']);
  clock.nowMs = 600_000;
  expect(await record.relievedMembers()).toEqual(['i-b']);
});

interface Request {
  readonly Key?: { item: { S: string } };
  readonly Item?: { item: { S: string } };
  readonly ConditionExpression?: string;
  readonly ExpressionAttributeValues?: Record<string, object>;
}

/** The record of i-1 in a table that evaluates no conditions. It notes them with their values, as text. */
function inMemory(failure?: string) {
  const [items, conditions, clock] = [new Map<string, object>(), [] as string[], { nowMs: 0 }];
  async function call(_service: string, _target: string, { Key, Item, ...condition }: Request) {
    if (failure !== undefined) throw new AwsCallError(failure, 'rejected');
    if (Item === undefined) return { Item: items.get(Key?.item.S ?? '') };
    items.set(Item.item.S, Item);
    const value = (name: string) => Object.values(condition.ExpressionAttributeValues?.[name] ?? {}).join();
    conditions.push(condition.ConditionExpression?.replace(/:\w+/g, value) ?? '');
    return {};
  }
  const aws = awsWith(call, () => clock.nowMs);
  return { record: createRecord(aws, identity), items, conditions, clock };
}

test('the notes about the end of a log and about leaving count for a minute', async () => {
  const { record, clock } = inMemory();
  const noted = async () => [(await record.readLog('i-1')) !== null, await record.isLeaving('i-1')];
  expect(await noted()).toEqual([false, false]);
  clock.nowMs = 1_000;
  await Promise.all([record.writeLog(partly({})), record.noteLeaving()]);
  clock.nowMs = 60_999;
  expect(await noted()).toEqual([true, true]);
  clock.nowMs = 61_000;
  expect(await noted()).toEqual([false, false]);
});

const absent = 'attribute_not_exists(#item)';
const read = { token: 4 };

test.each<[string, (record: ClusterRecord) => Promise<boolean>]>([
  [absent, (record) => record.replaceDormant(null, partly({}))],
  ['#token = 4', (record) => record.replaceBackup(partly<BackupRecord>(read), partly({}))],
  [absent, (record) => record.replaceTurn(null, partly({}))],
  [
    '#token = 4 AND attribute_not_exists(#holder)',
    (record) => record.replaceTurn(partly<MembershipTurn>(read), partly({})),
  ],
  [
    '#token = 4 AND #holder = i-2',
    (record) => record.replaceTurn(partly<MembershipTurn>({ ...read, holder: 'i-2' }), partly({})),
  ],
  [`${absent} OR #claim = mine`, (record) => record.claimStart('i-1', 'mine', 'z')],
  [`${absent} OR #memberId = a1 OR #at < 1969-12-31T00:00:00.000Z`, (record) => record.claimDataReplacement('a1')],
])('a write returns whether its condition held, and throws other errors: %s (%#)', async (condition, write) => {
  const { record, conditions } = inMemory();
  expect([await write(record), conditions]).toEqual([true, [condition]]);
  expect(await write(inMemory('ConditionalCheckFailedException').record)).toBe(false);
  await expect(write(inMemory('ThrottlingException').record)).rejects.toThrow('ThrottlingException');
});

test('each replacement of an item increases its token', async () => {
  const { record } = inMemory();
  for (const token of [1, 2]) {
    await record.replaceDormant(await record.read('dormant'), partly({}));
    expect((await record.read('dormant'))?.token).toBe(token);
  }
});

test('each note has its own item, also two audit entries of the same millisecond', async () => {
  const { record, items } = inMemory();
  await Promise.all([record.writeRevisions(partly({})), record.noteDuties(), record.writeCopy(partly({}))]);
  await Promise.all([
    record.beginArchive(null, partly({})),
    record.writeData(partly({})),
    record.audit(partly({})),
    record.audit(partly({})),
  ]);
  const audit = expect.stringMatching(/^audit#1970-01-01T00:00:00.000Z#\w{8}$/);
  expect([...items.keys()]).toEqual(['revisions', 'duties', 'copy#i-1', 'archive', 'data', audit, audit]);
});

test('a conditional write names its table and attributes, and omits undefined fields', async () => {
  const call = jest.fn(async () => ({}));
  const record = createRecord(awsWith(call), identity);
  // @ts-expect-error the type allows no field that is undefined
  await record.replaceBackup(partly<BackupRecord>(read), partly({ last: { at: undefined } }));
  expect(call.mock.calls).toEqual([
    [
      'dynamodb',
      'PutItem',
      {
        TableName: 'table',
        Item: { cluster: { S: 'etcd' }, item: { S: 'backup' }, token: { N: '5' }, last: { M: {} } },
        ConditionExpression: '#token = :token',
        ExpressionAttributeNames: { '#token': 'token' },
        ExpressionAttributeValues: { ':token': { N: '4' } },
      },
      { once: true },
    ],
  ]);
});
