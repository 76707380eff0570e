/** Requests that the random tests with a real etcd do not send, and the digests of values. */
import { expect, test } from '@jest/globals';
import { decodeEntry } from '#storage/apply/decode.ts';
import { noLease, requestedRange } from '#storage/apply/requests.ts';
import { KeySpace } from '#storage/mvcc/keySpace.ts';
import { field } from '#storage/protobuf/wire.ts';
import { expectLabelled } from '../../../jest/expectations.ts';
import { encoded } from './namedEtcd.ts';

const encodeEntry = (...request: readonly Buffer[]) => encoded(0, 2, 7, Buffer.concat(request));

test('fields that only a newer client knows are skipped, of each wire type', () => {
  const fixed = Buffer.from([(14 << 3) | 1, ...Buffer.alloc(8, 255), (15 << 3) | 5, ...Buffer.alloc(4, 255)]);
  const put = Buffer.concat([fixed, field(90, 2n ** 63n), field(91, Buffer.alloc(200)), encoded('key', 'value', -2n)]);
  expect(decodeEntry(encodeEntry(field(4, put), field(100, encoded(2n ** 63n, 'ann', 300))))).toMatchObject({
    sender: { client: 'ann', authRevision: 300 },
    operation: { kind: 'put', key: 'key', value: Buffer.from('value'), lease: 'fffffffffffffffe' },
  });
});

test.each([0, 127, 128, 2 ** 49 - 1, 2 ** 49, Number.MAX_SAFE_INTEGER, -1])('the operand %d is read', (operand) => {
  const comparison = encoded(0, 2, 'key', null, null, operand);
  expect(decodeEntry(encodeEntry(field(6, encoded(comparison))))).toMatchObject({
    operation: { comparisons: [{ target: 'modified', operand }] },
  });
});

test('keys of the same length that follow each other stay apart, wherever they differ', () => {
  const keys = ['aaa', 'baa', 'bba', 'bbb', 'bbb', 'bb\xff', 'bb'];
  const decoded = keys.map((key) => decodeEntry(encodeEntry(field(4, encoded(key)))));
  expect(decoded).toMatchObject(keys.map((key) => ({ operation: { key } })));
});

test('a field that is longer than its message is refused, although the entry has more bytes', () => {
  const put = encoded('key', 'value').subarray(0, -1);
  expect(() => decodeEntry(encodeEntry(field(4, put), field(100, encoded(1, 'ann'))))).toThrow(/truncated/);
});

test.each([16, 17, 18, 255, 1_024, 1_025])('a value of %d bytes equals only itself', (length) => {
  const value = Buffer.alloc(length, 255);
  const keys = new KeySpace();
  keys.set('key', { created: 1, modified: 1, version: 1, valueBytes: length, lease: noLease }, value);
  const equals = (operand: Buffer) =>
    keys.holds({ ...requestedRange('key'), hasEnd: false, target: 'value', result: 'equal', operand });
  expect(equals(Buffer.from(value))).toBe(true);
  expect(equals(Buffer.concat([value, Buffer.alloc(1)]))).toBe(false);
  for (let at = 0; at < length; at++)
    expectLabelled(equals(Buffer.from(value).fill(254, at, at + 1)), `byte ${at}`).toBe(false);
});
