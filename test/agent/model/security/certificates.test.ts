import { expect, test } from '@jest/globals';
import { extractProof } from '#model/security/callerIdentity.ts';
import { isRenewalDue, notRenewedProblem } from '#model/security/certificates.ts';

const validity = { notBeforeMs: 100_000, notAfterMs: 200_000 };

test('a certificate is renewed from half of its lifetime on', () =>
  expect([149_999, 150_000].map((nowMs) => isRenewalDue(validity, nowMs))).toEqual([false, true]));

const end = '1970-01-01T00:03:20.000Z';
const ends = `the certificates of i-1 expire at ${end}, and from then on it refuses clients and members`;
const ended = `i-1 refuses new connections of clients and members: its certificates expired at ${end}`;
const untried = 'the agent has not tried since its start, and does so within a minute';
test.each([
  ['is not reported with 40 % of the lifetime left', 160_000, 'denied', null],
  ['is reported with less', 160_001, 'denied', `${ends}. They were not renewed: denied`],
  ['is not reported before an attempt has failed', 199_999, null, null],
  ['is reported with its effect after the end', 200_000, 'denied', `${ended}. They were not renewed: denied`],
  ['is reported after the end even without an attempt', 200_000, null, `${ended}. They were not renewed: ${untried}`],
])('a missing renewal %s', (_rule, nowMs, failure, text) => {
  const code = text?.startsWith(ended) ? 'certificatesEnded' : 'other';
  const problem = text && {
    text,
    heading: 'certificates-not-renewed',
    code,
    member: 'i-1',
    since: end,
    cause: failure ?? expect.any(String),
  };
  expect(notRenewedProblem({ name: 'i-1', validity, nowMs, failure })).toEqual(problem);
});

const headers = {
  'x-amz-date': '20260131T235959Z',
  'x-amz-security-token': 'token',
  authorization: 'AWS4-HMAC-SHA256 Credential=ASIA1/20260131/r/sts/aws4_request, SignedHeaders=host, Signature=ab12',
};

test('a proof of identity has the values of the signed request', () => {
  const proof = { accessKeyId: 'ASIA1', sessionToken: 'token', date: '20260131T235959Z', signature: 'ab12' };
  expect(extractProof(headers)).toEqual(proof);
});

test.each(Object.keys(headers))('a request without %s is no proof of identity', (name) =>
  expect(() => extractProof({ ...headers, [name]: '' })).toThrow('not those of a role session'),
);
