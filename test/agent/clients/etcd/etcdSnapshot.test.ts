import { createHash } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { countOpenSnapshots, openSnapshot } from '../../../../agent/clients/etcd/etcdSnapshot.ts';
import { message } from '../../../protobuf.ts';
import { address, frame, grpcReplies, streamed } from './replies.ts';

const hash = createHash('sha256').update('database').digest();
const chunk = (blob: string | Buffer, left: number | null = null) => frame(message([null, left, Buffer.from(blob)]));
const [first, second] = [chunk('databas', 1), chunk('e')];

async function read() {
  const { bytes, content } = await openSnapshot(address, '3.3.27', 700);
  return [bytes, await text(content)];
}

test.each([
  ['a message for the hash', [first, second, chunk(hash)]],
  [
    'the hash across two messages',
    [first, chunk(Buffer.from([0x65, ...hash.subarray(0, 9)])), chunk(hash.subarray(9))],
  ],
])('a snapshot with %s is the database without its hash', async (_, chunks) => {
  grpcReplies(streamed(0, ...chunks));
  expect(await read()).toEqual([8, 'database']);
});

test.each([
  ['etcd sent an empty snapshot', []],
  ['the snapshot lacks 1 of 8 bytes', [first]],
  ['the SHA-256 of the snapshot differs', [first, second]],
  ['the SHA-256 of the snapshot differs', [first, chunk('E'), chunk(hash)]],
])('a snapshot fails with: %s', async (error, chunks) => {
  grpcReplies(streamed(0, ...chunks));
  await expect(read()).rejects.toThrow(error);
});

test('a snapshot counts as open from its request until it is read, or has failed', async () => {
  grpcReplies(streamed(0, first, second, chunk(hash)));
  const reading = read();
  expect(countOpenSnapshots()).toBe(1);
  await reading;
  grpcReplies(streamed(0));
  await expect(read()).rejects.toThrow();
  expect(countOpenSnapshots()).toBe(0);
});

test('a snapshot that etcd interrupts fails', async () => {
  grpcReplies(streamed(14, first));
  await expect(read()).rejects.toMatchObject({ status: 14 });
});

test('a reader that stops early closes the connection, so that etcd ends its transaction', async () => {
  const { sessions } = grpcReplies(streamed(0, first, second, chunk(hash)));
  for await (const _ of (await openSnapshot(address, '3.3.27', 700)).content) break;
  expect(sessions).toMatchObject([{ destroyed: true }]);
});
