/** What clients of a real etcd see of RestoreKeys, also while its connection, its member or its agent fails. */
import { once } from 'node:events';
import { connect as connectHttp2, createServer as createHttp2Server } from 'node:http2';
import { type AddressInfo, connect, createServer } from 'node:net';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { describe, expect, test } from '@jest/globals';
import type { PutOptions } from '#model/data/restoredKeys.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { requireSuccess } from '../../../agent/clients/etcd/etcdAnswers.ts';
import { callEtcd, callGateway } from '../../../agent/clients/etcd/etcdCall.ts';
import { createEtcdClient } from '../../../agent/clients/etcd/etcdClient.ts';
import { keysOf, putKey, type StoredKey } from '../../../agent/clients/etcd/etcdKeys.ts';
import { putKeys } from '../../../agent/commands/putKeys.ts';
import { newFolder } from '../../folders.ts';
import { isAll } from '../../inAll.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { waitFor } from '../../jest/time.ts';
import { ownAddress } from '../../loopback.ts';
import { startEtcd } from '../etcdServer.ts';
import { contextWith, type Parts } from './fakeMember.ts';

const address = ownAddress(1);
const keyOf = (number: number) => btoa(`/app/${String(number).padStart(6, '0')}`);
const oldKeys = (count: number, value = 'old'): StoredKey[] =>
  Array.from({ length: count }, (_, at) => ({ key: keyOf(at), value: btoa(value) }));
const linesOf = (keys: readonly StoredKey[]) => keys.map((key) => `${JSON.stringify(key)},\n`);

async function startMember(version: string, flags: readonly string[] = []) {
  const [place, folder] = [{ address, version }, newFolder()];
  async function start() {
    const server = await startEtcd(version, address, folder, flags);
    const client = createEtcdClient({ ...place, timeoutMs: 30_000 });
    await waitFor(() => client.linearizableRead(), { timeout: 60_000, interval: 100 });
    return server;
  }
  let server = await start();
  onTestFinished(() => server.stop());
  const readAll = async (): Promise<StoredKey[]> =>
    (await Readable.from(keysOf(place, { prefix: '' })).toArray()).flat();
  return {
    readAll,
    readValues: async () => (await readAll()).map(({ key, value = '' }) => `${atob(key)}=${atob(value)}`),
    put: (number: number, value: string) => putKey(place, { key: keyOf(number), value: btoa(value) }),
    remove: (number: number) =>
      callEtcd({ ...place, path: '/kv/deleterange', body: { key: keyOf(number) }, timeoutMs: 30_000 }),
    call: async (path: string, body: object) =>
      requireSuccess(await callGateway({ ...place, path, body, timeoutMs: 30_000 }), path),
    async restart() {
      await server.kill();
      server = await start();
    },
  };
}

function restore(keys: readonly StoredKey[], options: PutOptions = {}, parts: Parts = {}) {
  const download = async () => Readable.from(linesOf(keys));
  return putKeys({ object: 'data/keys', ...options }, contextWith({ address, download, ...parts }));
}

/** Returns the sizes of the groups of neighbours that share a revision, if the revisions rise with the keys. */
function countByRevision(keys: readonly StoredKey[]): readonly number[] {
  const revisions = keys.map(({ mod_revision }) => Number(mod_revision));
  expect(revisions).toEqual(revisions.toSorted((one, other) => one - other));
  return [...Map.groupBy(revisions, (revision) => revision).values()].map(({ length }) => length);
}

/** Gets a function that passes the call on. The agent gets etcd's response only if it returns true. */
type Intercept = (send: () => Promise<void>) => Promise<boolean>;

/** Returns the address of a proxy for the member, which lets each function deal with one write in turn. */
async function startProxy(...intercepts: Intercept[]): Promise<string> {
  const grpc = createHttp2Server(async (request, response) => {
    const sent = await buffer(request);
    let answer = { body: Buffer.alloc(0), status: {} };
    async function send(): Promise<void> {
      const session = connectHttp2(`http://${address}:2379`).on('error', () => {});
      const headers = { ':method': 'POST', ':path': request.url, 'content-type': 'application/grpc', te: 'trailers' };
      const stream = session.request(headers);
      const status = {};
      for (const event of ['response', 'trailers'])
        stream.on(event, (given: object) =>
          Object.assign(status, Object.fromEntries(Object.entries(given).filter(([name]) => name.startsWith('grpc-')))),
        );
      answer = { body: await buffer(stream.end(sent)).finally(() => session.close()), status };
    }
    const intercept = (/KV\/(Txn|Put)/.test(request.url) && intercepts.shift()) || (() => send().then(() => true));
    const isAnswered = await intercept(send).catch(() => false);
    response.addTrailers(
      isAnswered ? answer.status : { 'grpc-status': '14', 'grpc-message': 'etcdserver: leader changed' },
    );
    response.end(isAnswered ? answer.body : Buffer.alloc(0));
  });
  const server = createServer((socket) => {
    onTestFinished(() => void socket.destroy());
    socket.on('error', () => {});
    socket.once('readable', () => {
      const first: Buffer = socket.read() ?? Buffer.alloc(0);
      socket.unshift(first);
      if (first.includes('PRI * HTTP/2')) grpc.emit('connection', socket);
      else socket.pipe(connect(2379, address).on('error', () => socket.destroy())).pipe(socket);
    });
  });
  await once(server.listen(0, address), 'listening');
  onTestFinished(() => void server.close());
  return `${address}:${(server.address() as AddressInfo).port}`;
}

const passOn: Intercept = (send) => send().then(() => true);
const version = latestPatch('3.6');

describe.each(isAll ? ['3.4.15', latestPatch('3.5'), version, latestPatch('3.7')] : [version])('etcd %s', (release) => {
  test('5,000 keys return in one revision, except those that a client has just created', async () => {
    const member = await startMember(release);
    const through = await startProxy(async (send) => {
      for (const number of [0, 2_500, 4_999]) await member.put(number, 'new');
      return passOn(send);
    });
    const result = await restore(oldKeys(5_000), { onlyMissing: true }, { address: through });
    expect(result).toMatchObject({ written: 4_997, kept: 3, transactions: 1 });
    expect(result.differing).toEqual(['/app/000000', '/app/002500', '/app/004999']);
    const keys = await member.readAll();
    expect(countByRevision(keys.filter(({ value }) => value === btoa('old')))).toEqual([4_997]);
    expect(keys).toHaveLength(5_000);
  });

  test.each([
    ['--max-request-bytes=65536', oldKeys(200, 'x'.repeat(1_000)), 4],
    ['--max-request-bytes=4000000', oldKeys(30, 'x'.repeat(100_000)), 1],
    ['--max-txn-ops=16', oldKeys(100), 2],
  ])('with %s, the keys return in their order, in as few transactions as fit', async (flag, keys, transactions) => {
    const member = await startMember(release, [flag]);
    expect(await restore(keys, { onlyMissing: true })).toMatchObject({ written: keys.length, transactions });
    expect(countByRevision(await member.readAll())).toHaveLength(transactions);
  });
});

test('without nested transactions, a key that a client has just created stays too', async () => {
  const member = await startMember('3.0.17');
  const through = await startProxy((send) => member.put(5, 'new').then(() => passOn(send)));
  const result = await restore(oldKeys(200), { onlyMissing: true }, { address: through });
  expect(result).toMatchObject({ written: 199, kept: 1, transactions: 2 });
  expect(await member.readValues()).toContain('/app/000005=new');
});

test('a value is restored that just fits into a request', async () => {
  const member = await startMember(version, ['--max-request-bytes=65536']);
  const keys = oldKeys(2, 'x'.repeat(65_480));
  expect(await restore(keys)).toMatchObject({ written: 2, transactions: 2 });
  expect(await member.readAll()).toMatchObject(keys);
});

const defaultLimit = 1.5 * 1024 ** 2;
/** Returns a key of this length that follows the one with the number 1. */
const longKey = (bytes: number) => btoa('/app/000001/'.padEnd(bytes, 'k'));
const longValue = (bytes: number) => btoa('x'.repeat(bytes));
const around = (large: StoredKey) => oldKeys(4).toSpliced(2, 0, large);

describe('one large key', () => {
  test.each([
    ['a value at the limit', [], { key: longKey(12), value: longValue(defaultLimit - 40) }],
    ['a key that a comparison doubles', [], { key: longKey(800_000) }],
    ['a value at a raised limit', ['--max-request-bytes=4000000'], { key: longKey(12), value: longValue(3_999_960) }],
  ])('%s, which a client has written, is named by the plan and the result of an undo', async (_, flags, large) => {
    const member = await startMember(version, flags);
    await putKey({ address, version }, large);
    await callEtcd({ address, version, path: '/kv/deleterange', body: { key: large.key }, timeoutMs: 30_000 });
    const skipped = { created: 4, tooLarge: 1, tooLargeKeys: [expect.stringMatching(/^\/app\/000001\//)] };
    expect(await restore(around(large), { onlyMissing: true, dryRun: true })).toMatchObject(skipped);
    expect(await restore(around(large), { onlyMissing: true })).toMatchObject({ ...skipped, transactions: 1 });
    expect(await member.readAll()).toMatchObject(oldKeys(4));
    // A plain put has no comparison.
    expect(await restore(around(large))).toMatchObject({ written: 1, unchanged: 4 });
  });

  test.each([
    ['value', { key: longKey(12), value: longValue(1_000_000) }],
    ['key, which cannot even be read,', { key: longKey(1_000_000) }],
  ])('a %s above a lowered limit blocks no other key', async (_, large) => {
    const member = await startMember(version, ['--max-request-bytes=65536']);
    expect(await restore(around(large))).toMatchObject({ written: 4, tooLarge: 1 });
    expect(await member.readAll()).toMatchObject(oldKeys(4));
  });

  test.each([{}, { onlyMissing: true }])('with %j, each size around the limit is written or named', async (options) => {
    const member = await startMember(version, ['--max-request-bytes=65536']);
    const keys = oldKeys(100).map(({ key }, at) => ({ key, value: longValue(65_536 - at) }));
    const { tooLargeKeys = [], written } = await restore(keys, options);
    const returned = (await member.readAll()).map(({ key }) => atob(key));
    expect([...tooLargeKeys, ...returned]).toEqual(keys.map(({ key }) => atob(key)));
    expect([written, written > 30]).toEqual([returned.length, true]);
  });

  test('an agent that resumes the command still names a key that etcd has rejected', async () => {
    const member = await startMember(version, ['--max-request-bytes=65536', '--max-txn-ops=16']);
    // Only the header that etcd adds makes it too large.
    const keys = oldKeys(100).with(0, { key: keyOf(0), value: longValue(65_504) });
    const { promise: hasHung, resolve } = Promise.withResolvers<void>();
    const through = await startProxy(passOn, passOn, passOn, () => new Promise(() => resolve()));
    const clock = { monotonicMs: () => performance.now(), sleep: () => new Promise<void>(() => {}) };
    void restore(keys, {}, { address: through, clock });
    await hasHung;
    expect(await restore(keys)).toMatchObject({ kept: 0, tooLargeKeys: ['/app/000000'] });
    expect(await member.readAll()).toMatchObject(keys.slice(1));
  });
});

test('a lease blocks no other key where etcd cannot tell whether it exists', async () => {
  await startMember('3.0.17');
  const keys = oldKeys(3).with(1, { key: keyOf(1), lease: '1' });
  expect(await restore(keys, { withLeases: true })).toMatchObject({ written: 2, skipped: 1 });
});

test('a lease that has just ended holds back only its own key', async () => {
  const member = await startMember(version);
  for (const ID of [1, -2]) await member.call('/lease/grant', { ID, TTL: 3_600 });
  const keys = oldKeys(3).map((key, at) => ({ ...key, ...[{ lease: '1' }, { lease: '-2' }][at] }));
  const through = await startProxy((send) => member.call('/lease/revoke', { ID: 1 }).then(() => passOn(send)));
  const result = await restore(keys, { withLeases: true }, { address: through });
  expect(result).toMatchObject({ written: 2, skipped: 1, transactions: 1 });
  expect(await member.readAll()).toMatchObject(keys.slice(1));
});

describe.each([{}, { onlyMissing: true }])('with the options %j', (options) => {
  test.each([
    ['was applied', true, ['/app/000000=new', '/app/000002=old']],
    ['was dropped', false, ['/app/000000=new', '/app/000001=old', '/app/000002=old']],
  ])('a transaction without a response, which %s, undoes no later write', async (_, isApplied, expected) => {
    const member = await startMember(version);
    const through = await startProxy(async (send) => {
      if (isApplied) await send();
      await member.put(0, 'new');
      await member.remove(1);
      return false;
    });
    const result = await restore(oldKeys(3), options, { address: through });
    expect(await member.readValues()).toEqual(expected);
    expect(result).toMatchObject({ written: isApplied ? 3 : 2, transactions: 1 });
  });
});

test('the first try overwrites a key that changes all the time', async () => {
  const member = await startMember(version);
  const through = await startProxy((send) => member.put(0, 'wrong').then(() => passOn(send)));
  await restore(oldKeys(1), {}, { address: through });
  expect(await member.readValues()).toEqual(['/app/000000=old']);
});

test('a restore outlasts a crash of its member, during which the download ends', async () => {
  const member = await startMember(version, ['--max-txn-ops=16']);
  const keys = oldKeys(300);
  let downloads = 0;
  let restarted = Promise.resolve();
  function* crashHalfway() {
    yield* linesOf(keys.slice(0, 150));
    restarted = member.restart();
    throw new Error('aborted');
  }
  const download = async () => Readable.from(++downloads === 2 ? crashHalfway() : linesOf(keys), { highWaterMark: 1 });
  const result = await restore(keys, {}, { download }).finally(() => restarted);
  expect(result).toMatchObject({ written: 300, transactions: 5 });
  expect(await member.readAll()).toMatchObject(keys);
});

test('an agent that resumes the command undoes no write since the first one', async () => {
  const member = await startMember(version, ['--max-txn-ops=16']);
  const keys = oldKeys(100);
  const { promise: hasHung, resolve } = Promise.withResolvers<void>();
  const through = await startProxy(passOn, () => new Promise(() => resolve()));
  // The first agent makes no further step, as after its end.
  const clock = { monotonicMs: () => performance.now(), sleep: () => new Promise<void>(() => {}) };
  void restore(keys, {}, { address: through, clock });
  await hasHung;
  await member.put(0, 'new');
  await member.remove(1);
  expect(await restore(keys)).toMatchObject({ kept: 2, transactions: 2 });
  expect(await member.readAll()).toMatchObject([{ value: btoa('new') }, ...keys.slice(2)]);
});
