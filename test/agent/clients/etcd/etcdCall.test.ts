/** Calls of the v3 API. */
import { describe, expect, test } from '@jest/globals';
import { commonNames } from '#model/security/certificates.ts';
import { callEtcd } from '../../../../agent/clients/etcd/etcdCall.ts';
import { createEtcdClient } from '../../../../agent/clients/etcd/etcdClient.ts';
import { readHash } from '../../../../agent/clients/etcd/etcdHash.ts';
import { presentToEtcd } from '../../../../agent/clients/etcd/etcdHttp.ts';
import { addAgentUser, authenticate, deleteAgentUser } from '../../../../agent/clients/etcd/etcdUsers.ts';
import { deadlines } from '../../../fakes/time.ts';
import { message } from '../../../protobuf.ts';
import { address, frame, grpcReplies, httpReplies, identity, type Reply } from './replies.ts';

const target = { address, version: '3.5.36' };
const call = { ...target, path: '/kv/range', body: {}, timeoutMs: 60_000 };
const empty = Buffer.alloc(0);
const sent = (...texts: string[]) => frame(message(texts.map((text) => Buffer.from(text))));

test('a rejection by gRPC is a response in the format of the gateway, and a lost connection is an error', async () => {
  grpcReplies([7, 'denied'], (stream) => stream.destroy(new Error('reset')));
  const once = () => callEtcd({ ...call, newConnection: true });
  expect(await once()).toEqual({ status: 400, headers: {}, body: '{"code":7,"message":"denied"}' });
  await expect(once()).rejects.toThrow('http://10.0.0.1:2379/etcdserverpb.KV/Range: reset');
});

test('a client with credentials sends its token, or shows its own certificate, on a shared connection', async () => {
  const { calls, sessions } = grpcReplies(empty, empty, empty);
  presentToEtcd(identity);
  for (const credentials of [{ token: 't' }, { identity: { ...identity, certificate: 'ROOT' } }, { token: 'u' }])
    await createEtcdClient({ ...call, credentials }).probeAsRoot();
  expect(calls.map(({ headers }) => headers.token)).toEqual(['t', undefined, 'u']);
  expect(sessions).toMatchObject([{ options: { cert: 'CERTIFICATE' } }, { options: { cert: 'ROOT' } }]);
});

test('the probe of a new client opens a connection only for its read', async () => {
  const { sessions } = grpcReplies(empty, empty);
  await createEtcdClient({ ...call, newConnection: true }).probe('m');
  expect(sessions).toMatchObject([{ destroyed: true }, { destroyed: false }]);
});

test('a member without TLS is called in plain while that is allowed, also on a shared connection', async () => {
  const { sessions, connecting } = grpcReplies(empty);
  connecting.outcome = (session) =>
    sessions.length === 1 ? session.destroy(new Error('wrong version number')) : session.emit('connect');
  presentToEtcd(identity, true);
  expect(await callEtcd(call)).toMatchObject({ status: 200 });
  expect(sessions.map(({ url }) => url)).toEqual(['https://10.0.0.1:2379', 'http://10.0.0.1:2379']);
});

test.each<[string, Reply[], boolean]>([
  ['the gateway rejects the certificate', [[400, 'CommonName of client sending a request against gateway']], true],
  ['the gateway answers', [{}], false],
  [
    'the gateway is blocked, and a login fails',
    [new Error('no answer'), [400, 'etcdserver: authentication failed']],
    true,
  ],
  [
    'the gateway is blocked, and auth is off',
    [new Error('no answer'), [400, 'etcdserver: authentication is not enabled']],
    false,
  ],
])('with a certificate, the state of auth is known if %s', async (_, replies, isEnabled) => {
  httpReplies(...replies);
  presentToEtcd(identity);
  expect(await createEtcdClient(call).authEnabled()).toBe(isEnabled);
});

test.each([
  [[null, 5, 6], { hash: 5, compactRevision: 6 }],
  [[null, 5, 2n ** 64n - 1n], { hash: 5, compactRevision: -1 }],
  [[], { hash: 0, compactRevision: 0 }],
])('a hash is read with its compact revision, which is signed (%#)', async (fields, hash) => {
  const [{ calls }, { requestedMs }] = [
    grpcReplies(message(fields), message([]), [11, 'future revision']),
    deadlines(),
  ];
  expect([await readHash(target, 8, 700), calls[0]?.body, requestedMs()]).toEqual([hash, frame(message([8])), [700]]);
  await expect(readHash(target, 9, 700)).rejects.toThrow(/^\/maintenance\/hashkv: 400 .*future revision/);
});

describe('the user of the agents', () => {
  const name = commonNames.client;
  function add() {
    let count = 0;
    return addAgentUser(target, async () => ({ token: `t${++count}` }));
  }

  test('gets a random password and the role root, with a new token for each change, also if it exists', async () => {
    const { calls } = grpcReplies([9, 'etcdserver: user name already exists'], empty, empty, empty);
    await add();
    await add();
    const passwords = [0, 2].map((at) => String(calls[at]?.body).slice(-48));
    expect(calls.slice(0, 2).map(({ headers, body }) => [headers[':path'], headers.token, body])).toEqual([
      ['/etcdserverpb.Auth/UserAdd', 't1', sent(name, passwords[0] ?? '')],
      ['/etcdserverpb.Auth/UserGrantRole', 't2', sent(name, 'root')],
    ]);
    expect(new Set(passwords).size).toBe(2);
  });

  test('is not added if etcd rejects the user or the role', async () => {
    grpcReplies([7, 'first'], empty, [9, 'second']);
    for (const why of ['first', 'second']) await expect(add()).rejects.toThrow(`the user ${name}: 400 ${why}`);
  });

  test('is deleted also if it does not exist, and other rejections are errors', async () => {
    const { calls } = grpcReplies([9, 'etcdserver: user name not found'], [14, 'no leader']);
    await deleteAgentUser(target, { token: 't' });
    expect(calls).toMatchObject([
      { headers: { ':path': '/etcdserverpb.Auth/UserDelete', token: 't' }, body: sent(name) },
    ]);
    await expect(deleteAgentUser(target, { token: 't' })).rejects.toThrow('400 no leader');
  });
});

test('a password is exchanged for a token, and an error names only the user', async () => {
  const { calls } = grpcReplies(message([null, Buffer.from('t')]), [3, 'failed']);
  expect([await authenticate(target, 'root', 'secret'), calls[0]?.body]).toEqual(['t', sent('root', 'secret')]);
  await expect(authenticate(target, 'root', 'wrong')).rejects.toThrow(/^the user root: 400 failed$/);
});
