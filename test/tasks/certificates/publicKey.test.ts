/** Only P-256 keys in OpenSSL's encoding are certified. */
import { createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { parsePublicKey } from '../../../tasks/certificates/publicKey.ts';
import { forAll } from '../../forAll.ts';
import { createTestAuthority } from './testAuthority.ts';

const pemOf = (key: KeyObject) => key.export({ type: 'spki', format: 'pem' }).toString();
const own = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const der = own.publicKey.export({ type: 'spki', format: 'der' });
const refused = { refused: 'wrongKey', why: 'the key for peer is not the PEM of a public P-256 key' };
const judged = (pem: string) => parsePublicKey(pem, 'the key for peer');

test('a public key on P-256 is returned as DER', () => {
  expect(judged(pemOf(own.publicKey))).toEqual(der);
});

test('a compressed point is returned as OpenSSL writes it', () => {
  const [x, last = 0] = [der.subarray(27, 59), der.at(-1)];
  const prefix = Buffer.from('3039301306072a8648ce3d020106082a8648ce3d030107032200', 'hex');
  const compressed = Buffer.concat([prefix, Buffer.from([2 + (last % 2)]), x]);
  const key = createPublicKey({ key: compressed, format: 'der', type: 'spki' });
  expect(judged(pemOf(key))).toEqual(der);
});

describe('is refused:', () => {
  const pem = pemOf(own.publicKey);
  test.each([
    ['nothing', ''],
    ['a private key', own.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString()],
    ['P-384', pemOf(generateKeyPairSync('ec', { namedCurve: 'P-384' }).publicKey)],
    ['secp256k1', pemOf(generateKeyPairSync('ec', { namedCurve: 'secp256k1' }).publicKey)],
    ['Ed25519', pemOf(generateKeyPairSync('ed25519').publicKey)],
    ['RSA', pemOf(generateKeyPairSync('rsa', { modulusLength: 2048 }).publicKey)],
    ['two keys', `${pem}${pem}`],
    ['text before the key', `x\n${pem}`],
    ['a point that is not on the curve', pem.replace(/.(?=.{4}\n-----END)/, (sign) => (sign === 'A' ? 'B' : 'A'))],
  ])('%s', (_what, given) => expect(judged(given)).toEqual(refused));

  test('a certificate', async () => {
    expect(judged((await createTestAuthority()).certificate)).toEqual(refused);
  });

  test('anything else', () => {
    forAll(fc.string(), (given) => expect(judged(given)).toEqual(refused));
    const base64 = fc.uint8Array({ maxLength: 100 }).map((bytes) => Buffer.from(bytes).toString('base64'));
    forAll(base64, (inside) =>
      expect(judged(`-----BEGIN PUBLIC KEY-----\n${inside}\n-----END PUBLIC KEY-----\n`)).toEqual(refused),
    );
  });
});
