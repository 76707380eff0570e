import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { judgeRequest } from '../../../../tasks/certificates/decide/certificateRequest.ts';
import { forAll } from '../../../forAll.ts';

const nowMs = Date.UTC(2026, 11, 17, 12, 0, 0);
const identity = {
  accessKeyId: 'ASIA0123456789ABCDEF',
  sessionToken: 'IQoJb3JpZ2luX2Vj+/==',
  date: '20261217T120000Z',
  signature: '0'.repeat(64),
};
const good = { keys: { server: 's', client: 'c' }, identity };

describe('a request for certificates', () => {
  test('has keys by use, and a proof of identity', () => {
    expect(judgeRequest(good, nowMs)).toEqual(good);
    const longest = { keys: { peer: 'x'.repeat(1_000) }, identity };
    expect(judgeRequest(longest, nowMs)).toEqual(longest);
  });

  test.each<[string, unknown]>([
    ['no object', null],
    ['text', JSON.stringify(good)],
    ['a list', [good]],
    ['no fields', {}],
    ['no proof', { keys: good.keys }],
    ['no keys', { ...good, keys: {} }],
    ['a list of keys', { ...good, keys: ['s'] }],
    ['another use', { ...good, keys: { admin: 'x' } }],
    ['a use of the prototype', JSON.parse(JSON.stringify(good).replace('server', '__proto__'))],
    ['a key that is no text', { ...good, keys: { server: 1 } }],
    ['a key that is a list', { ...good, keys: { server: ['s'] } }],
    ['a key that is too long', { ...good, keys: { server: 'x'.repeat(1_001) } }],
    ['a lifetime', { ...good, days: 3650 }],
    ["an operator's request", { clientCertificate: { name: 'root' } }],
    ['a step of the authority', { authority: 'read' }],
  ])('is refused with %s', (_what, event) => {
    expect(judgeRequest(event, nowMs)).toEqual({ refused: 'malformed', why: expect.any(String) });
  });

  test.each<[string, object]>([
    ['a URL', { url: 'https://sts.attacker.example/' }],
    ['a host', { host: 'sts.attacker.example' }],
    ['a body', { body: 'Action=AssumeRole' }],
    ['headers', { headers: { accept: 'application/json' } }],
    ['a list of signed headers', { signedHeaders: 'host' }],
    ['another region', { region: 'us-east-1' }],
    ['a line break in the token', { sessionToken: 'x\r\naccept: application/json' }],
    ['a line break after the token', { sessionToken: 'x\n' }],
    ['two tokens', { sessionToken: ['x', 'y'] }],
    ['no token', { sessionToken: '' }],
    ['another scope in the access key', { accessKeyId: 'ASIA0123456789ABCDEF/20261217/us-east-1/iam' }],
    ['signed headers in the access key', { accessKeyId: 'ASIA0123456789ABCDEF, SignedHeaders=host' }],
    ['two signatures', { signature: `${'0'.repeat(64)}, Signature=${'1'.repeat(64)}` }],
    ['a date of another form', { date: '2026-12-17T12:00:00Z' }],
  ])('is refused if the proof of identity has %s', (_what, change) => {
    const judged = judgeRequest({ ...good, identity: { ...identity, ...change } }, nowMs);
    expect(judged).toEqual({ refused: 'malformed', why: expect.stringContaining("'identity'") });
  });

  test.each([
    [-61, 'notCurrent'],
    [-60, undefined],
    [60, undefined],
    [61, 'notCurrent'],
  ])('that was signed %i s from now: %s', (seconds, refused) => {
    const judged = judgeRequest(good, nowMs - seconds * 1000);
    expect('refused' in judged ? judged.refused : undefined).toBe(refused);
  });

  test('that was signed on a day that does not exist is not current', () => {
    const judged = judgeRequest({ ...good, identity: { ...identity, date: '20261317T120000Z' } }, nowMs);
    expect(judged).toMatchObject({ refused: 'notCurrent' });
  });

  test('is rejected with a short reason for any value', () => {
    const event = fc.oneof(fc.anything(), fc.record({ keys: fc.anything(), identity: fc.anything() }));
    forAll(event, (given) => {
      const judged = judgeRequest(given, nowMs);
      expect('refused' in judged && judged.why.length < 200).toBe(true);
    });
  });
});
