/** The item `auth` at any size: a reader gets one whole state, whichever writer crashes or hangs. */
import { randomBytes, randomUUID } from 'node:crypto';
import { marshall } from '@aws-sdk/util-dynamodb';
import { beforeEach, expect, test } from '@jest/globals';
import type { AuthState } from '#model/users/authRecord.ts';
import { nameAuthPart } from '#model/users/splitAuth.ts';
import type { ClusterRecord } from '../../../../agent/clients/aws/record.ts';
import { readItemOf } from '../../../../tasks/aws/items.ts';
import { awsWith } from './awsWith.ts';
import { table, useLocalTable } from './localTable.ts';

const { recordOf, connect, openClient } = useLocalTable();
let cluster: string;
beforeEach(() => {
  cluster = randomUUID();
});

/** Too large for an item, and two parts after compression. */
function createLargeState(revision: string): AuthState {
  const entries = [{ user: randomBytes(100_000).toString('base64') }, { role: 'r'.repeat(300_000) }];
  return { hasBeenOn: true, created: ['root', 'shop'], noted: { revision, entries, unaccepted: [] } };
}

async function write(state: AuthState, record = recordOf(cluster)): Promise<boolean> {
  return record.replaceAuth(await recordOf(cluster).readAuth(), state);
}

const readRevision = async (record = recordOf(cluster)) => (await record.readAuth())?.noted?.revision;

/** Returns a record that runs `act` before its call of this operation and number, counted from 1. */
function interruptAt(operation: 'GetItem' | 'PutItem', number: number, act: () => Promise<unknown>): ClusterRecord {
  const aws = connect();
  let calls = 0;
  async function call(_service: string, name: string, input: never): Promise<unknown> {
    if (name === operation && ++calls === number) await act();
    return aws.call('dynamodb', name as typeof operation, input);
  }
  return recordOf(cluster, 'i-b', awsWith(call));
}

const fail = () => Promise.reject(new Error('no answer'));

test('a state is one plain item as long as DynamoDB takes that, and again once it has shrunk', async () => {
  const withRoles = (length: number): AuthState => ({
    created: [],
    noted: { revision: '1', entries: Array(length).fill({ role: 'r'.repeat(91) }), unaccepted: [] },
  });
  const [fitting, larger] = [withRoles(4_090), withRoles(4_096)];
  const Item = marshall({ cluster, item: 'auth', ...larger });
  await expect(openClient().putItem({ TableName: table, Item })).rejects.toThrow('size');
  await write(larger);
  expect(await recordOf(cluster).readAuth()).toMatchObject({ ...larger });
  await write(fitting);
  expect(await readItemOf(openClient(), table, cluster, 'auth')).toEqual({
    cluster,
    item: 'auth',
    token: 2,
    ...fitting,
  });
});

test.each([1, 2, 3])(
  'a crash before write %i leaves the previous state, and the next agent continues',
  async (number) => {
    for (const [previous, next] of [
      [undefined, '1'],
      ['1', '2'],
      ['2', '3'],
    ] as const) {
      await expect(write(createLargeState('lost'), interruptAt('PutItem', number, fail))).rejects.toThrow('no answer');
      expect(await readRevision()).toBe(previous);
      expect([await write(createLargeState(next)), await readRevision()]).toEqual([true, next]);
    }
  },
);

test.each([1, 2, 3])('an agent that hangs before write %i does not damage what another one writes', async (number) => {
  for (const revisions of [['1'], ['2'], ['3', '4', '5']]) {
    const hung = interruptAt('PutItem', number, async () => {
      for (const revision of revisions) await write(createLargeState(revision));
    });
    expect([await write(createLargeState('stale'), hung), await readRevision()]).toEqual([false, revisions.at(-1)]);
  }
});

test('a reader whose parts are used again gets the newer state, and the table does not grow', async () => {
  await write(createLargeState('1'));
  const slow = interruptAt('GetItem', 3, async () => {
    for (const revision of ['2', '3']) await write(createLargeState(revision));
  });
  expect(await readRevision(slow)).toBe('3');
  expect(await readItemOf(openClient(), table, cluster, nameAuthPart(2, 0))).toBeNull();
});

test('unchanged parts are not written again, and a routine read takes one request', async () => {
  const state = createLargeState('1');
  await write(state);
  const reader = interruptAt('GetItem', 5, fail);
  await reader.readAuth();
  await write({ ...state, distrust: 'wasOff' }, interruptAt('PutItem', 2, fail));
  expect(await reader.readAuth()).toMatchObject({
    created: state.created,
    distrust: 'wasOff',
    noted: { revision: '1' },
  });
});

test('a part that cannot be read is an error; a deleted one keeps auth binding and ends the trust', async () => {
  const state = createLargeState('1');
  await write(state);
  await expect(interruptAt('GetItem', 2, fail).readAuth()).rejects.toThrow('no answer');
  await openClient().deleteItem({ TableName: table, Key: marshall({ cluster, item: nameAuthPart(0, 1) }) });
  expect(await recordOf(cluster).readAuth()).toMatchObject({
    hasBeenOn: true,
    noted: undefined,
    distrust: 'passwords',
  });
  await write(state);
  expect(await readRevision()).toBe('1');
});
