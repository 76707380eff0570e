/** Keys of the v3 API, and the lock keys of the v2 API. */
import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { type KeyRange, keysOf, putKey } from '../../../../agent/clients/etcd/etcdKeys.ts';
import { deleteV2KeyWith, readV2Key, readV2State, writeV2Key } from '../../../../agent/clients/etcd/etcdLockKeys.ts';
import { address, base64, httpReplies, type Reply } from './replies.ts';

const place = { address, version: '3.5.36' };
const pagesOf = (range: KeyRange) => Readable.from(keysOf(place, range)).toArray();
const range = (from: string, end: string, revision = 0) =>
  `GRPC /kv/range ${JSON.stringify({ key: base64(from), range_end: base64(end), limit: '100', revision: `${revision}` })}`;
const stored = (...keys: string[]) => keys.map((key) => ({ key: base64(key) }));

test('a prefix is read in pages at the revision of the first, each from after the last key', async () => {
  const pages = [stored('a/1', 'a/2'), stored('a/3'), stored('a/4')];
  const replies = pages.map((kvs, at) => ({ header: { revision: `${7 + at}` }, kvs, ...(at < 2 && { more: true }) }));
  const { requests } = httpReplies(...replies);
  expect(await pagesOf({ prefix: 'a/' })).toEqual(pages);
  expect(requests).toEqual([range('a/', 'a0'), range('a/2\0', 'a0', 7), range('a/3\0', 'a0', 7)]);
});

test.each([
  [{ prefix: '' }, range('\0', '\0')],
  [{ prefix: 'a' }, range('a', 'b')],
  [{ key: 'a' }, 'GRPC /kv/range {"key":"YQ=="}'],
])('%j is requested as in etcdctl, and may have no keys', async (keys, request) => {
  const { requests } = httpReplies({});
  expect([await pagesOf(keys), requests]).toEqual([[[]], [request]]);
});

test('a page may be longer than the usual 4 MiB', async () => {
  httpReplies({ kvs: [{ key: 'YQ==', value: 'A'.repeat(4_200_000) }] });
  expect((await pagesOf({ key: 'a' }))[0][0].value.length).toBe(4_200_000);
});

test('a key is written without its lease', async () => {
  const { requests } = httpReplies({}, {});
  await putKey(place, { key: 'YQ==', value: 'Yg==', lease: '5' });
  await putKey(place, { key: 'YQ==' });
  expect(requests).toEqual(['Yg==', ''].map((value) => `GRPC /kv/put {"key":"YQ==","value":"${value}"}`));
});

const calls = {
  read: () => readV2Key(address, '/lock'),
  write: () => writeV2Key(address, '/lock', 'a&b', false),
  create: () => writeV2Key(address, '/lock', 'a&b', true),
  delete: () => deleteV2KeyWith(address, '/lock', 'a&b'),
  range: () => pagesOf({ prefix: 'a' }),
  put: () => putKey(place, { key: 'YQ==' }),
};

test.each<[keyof typeof calls, Reply, string, unknown?]>([
  ['read', { node: { value: 'a' } }, 'GET /v2/keys/lock', 'a'],
  ['read', { node: {} }, 'GET /v2/keys/lock', ''],
  ['read', [404], 'GET /v2/keys/lock', null],
  ['write', {}, 'PUT /v2/keys/lock form value=a%26b'],
  ['create', [412], 'PUT /v2/keys/lock form value=a%26b&prevExist=false'],
  ['delete', [404], 'DELETE /v2/keys/lock?prevValue=a%26b'],
  ['delete', [412], 'DELETE /v2/keys/lock?prevValue=a%26b'],
])('the %s of a lock key succeeds with %j', async (name, reply, request, result = undefined) => {
  const { requests } = httpReplies(reply);
  expect(await calls[name]()).toEqual(result);
  expect(requests).toEqual([request]);
});

test.each(Object.entries(calls))('a rejected %s fails with the message of etcd', async (_, call) => {
  httpReplies([500, { message: 'Raft Internal Error' }]);
  await expect(call()).rejects.toThrow(/: [45]00 Raft Internal Error/);
});

test.each<[string, Reply, Reply]>([
  ['off', [404], [404]],
  ['open', {}, [404]],
  ['open', {}, { enabled: false }],
  ['withUsers', {}, { enabled: true }],
])('the v2 API is %s if its statistics return %j and its auth %j', async (state, stats, auth) => {
  const { requests } = httpReplies(stats, auth);
  expect([await readV2State(address), requests]).toEqual([state, ['GET /v2/stats/self', 'GET /v2/auth/enable']]);
});
