import { createHash } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { presentToEtcd } from '../../../../agent/clients/etcd/etcdHttp.ts';
import { snapshotOf } from '../../../../agent/clients/etcd/etcdSnapshot.ts';
import { message } from '../../../protobuf.ts';
import { deadlines } from '../../host/builtins.ts';
import { address, frame, grpcReplies, httpReplies, identity, type Reply, streamed } from './wire.ts';

const hash = createHash('sha256').update('database').digest();
const line = (blob: string | Buffer, remaining_bytes?: string) =>
  `${JSON.stringify({ result: { remaining_bytes, blob: Buffer.from(blob).toString('base64') } })}\n`;
const [first, second] = [line('databas', '1'), line('e')];
const refused: Reply = [400, { error: 'etcdserver: user name is empty' }];

async function read() {
  const { bytes, content } = await snapshotOf(address, '3.3.27', 700);
  return [bytes, await text(content)];
}

test.each([
  ['one line in each chunk', [first, second, line(hash)]],
  ['lines across chunks', [...`${first}\n${second}${line(hash)}`.trim()]],
  ['the hash across two lines', [first, line(Buffer.from([0x65, ...hash.subarray(0, 9)])), line(hash.subarray(9))]],
])('a snapshot with %s is the database without its hash', async (_, chunks) => {
  const [{ requests }, { requestedMs }] = [httpReplies([200, chunks]), deadlines()];
  expect(await read()).toEqual([8, 'database']);
  expect([requests, requestedMs()]).toEqual([['POST /v3beta/maintenance/snapshot json {}'], [700]]);
});

test.each<[string, Reply]>([
  ['etcd sent an empty snapshot', [200, '']],
  ['the snapshot lacks 1 of 8 bytes', [200, first]],
  ['the SHA-256 of the snapshot differs', [200, [first, second]]],
  ['the SHA-256 of the snapshot differs', [200, [first, line('E'), line(hash)]]],
  ['the snapshot was interrupted: {"code":14}', [200, [first, { error: { code: 14 } }]]],
  ['http://10.0.0.1:2379/v3beta/maintenance/snapshot answered 400 {"error":"etcdserver: user name', refused],
])('a snapshot fails with: %s', async (error, reply) => {
  httpReplies(reply);
  await expect(read()).rejects.toThrow(error);
});

test('a reader that stops early closes the response', async () => {
  const { responses } = httpReplies([200, [first, second, line(hash)]]);
  for await (const _ of (await snapshotOf(address, '3.3.27', 700)).content) break;
  expect(responses[0]?.destroyed).toBe(true);
});

test('with a certificate, a snapshot is read by gRPC only if auth rejects the gateway', async () => {
  httpReplies([503, 'no leader'], refused);
  const chunks = [message([null, 4, Buffer.from('data')]), message([null, null, Buffer.from('base')])];
  const { calls, sessions } = grpcReplies(streamed(0, ...[...chunks, message([null, null, hash])].map(frame)));
  presentToEtcd(identity);
  await expect(read()).rejects.toThrow('answered 503 no leader');
  expect(await read()).toEqual([8, 'database']);
  expect(calls).toMatchObject([{ headers: { ':path': '/etcdserverpb.Maintenance/Snapshot' } }]);
  expect(sessions).toMatchObject([{ url: 'https://10.0.0.1:2379', options: { cert: 'CERTIFICATE' } }]);
});
