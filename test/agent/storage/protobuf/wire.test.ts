import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { decode, encode, type Message } from '#storage/protobuf/wire.ts';
import { forAll } from '../../../forAll.ts';

const inner: Message = { id: { number: 1, kind: 'integer' }, name: { number: 2, kind: 'string' } };
const message: Message = {
  count: { number: 1, kind: 'integer' },
  on: { number: 2, kind: 'bool' },
  text: { number: 3, kind: 'string' },
  bytes: { number: 4, kind: 'bytes' },
  what: { number: 5, kind: 'enum', names: ['NONE', 'SOME', 'ALL'] },
  one: { number: 16, kind: 'message', of: inner },
  many: { number: 2_047, kind: 'message', of: inner, repeated: true },
  words: { number: 2_048, kind: 'string', repeated: true },
};

const id = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map(String);
const innerValue = fc.record({ id, name: fc.string({ unit: 'grapheme' }) });
const value = fc.record(
  {
    count: id,
    on: fc.boolean(),
    text: fc.string({ unit: 'grapheme' }),
    bytes: fc.uint8Array().map((bytes) => Buffer.from(bytes).toString('base64')),
    what: fc.constantFrom('NONE', 'SOME', 'ALL'),
    one: innerValue,
    many: fc.array(innerValue, { minLength: 1, maxLength: 3 }),
    words: fc.array(fc.string(), { minLength: 1, maxLength: 3 }),
  },
  { requiredKeys: [] },
);

describe('a message', () => {
  test('is decoded as it was encoded', () => {
    forAll(value, (given) => expect(decode(message, encode(message, given))).toEqual(given));
  });

  test('is decoded by a reader that knows only some of its fields', () => {
    const some: Message = { text: { number: 3, kind: 'string' } };
    forAll(value, (given) =>
      expect(decode(some, encode(message, given))).toEqual(given.text === undefined ? {} : { text: given.text }),
    );
  });

  test('of random bytes is decoded or causes a RangeError', () => {
    forAll(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      try {
        decode(message, Buffer.from(bytes));
      } catch (error) {
        expect(error).toBeInstanceOf(RangeError);
      }
    });
  });

  test('has the encoding of the specification', () => {
    // protobuf.dev: Encoding, "A Simple Message" and "Length-Delimited Records".
    expect(encode(message, { count: '150' }).toString('hex')).toBe('089601');
    expect(encode({ b: { number: 2, kind: 'string' } }, { b: 'testing' }).toString('hex')).toBe('120774657374696e67');
    expect(decode(message, Buffer.from('08ffffffffffffffffff01', 'hex'))).toEqual({ count: String(2n ** 64n - 1n) });
  });

  test('is decoded past fields of fixed length, and keeps the number of an unknown enum value', () => {
    const bytes = Buffer.from(`31${'ff'.repeat(8)}35${'ff'.repeat(4)}28091000`, 'hex');
    expect(decode(message, bytes)).toEqual({ what: 9, on: false });
  });

  test.each([
    ['1a0261', 'the message is truncated'],
    [`08${'ff'.repeat(10)}01`, 'a number of the message has no end'],
    ['0b', 'the message has a field of the wire type 3'],
  ])('of the bytes %s is rejected: %s', (hex, error) => {
    expect(() => decode(message, Buffer.from(hex, 'hex'))).toThrow(error);
  });

  test('with an unknown field is rejected', () => {
    expect(() => encode(message, { other: 1 })).toThrow('the message has no field other');
  });
});
