/** The exact requests of an upload, with their pauses and timeouts. */
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import type { Aws } from '../../../../agent/clients/aws/aws.ts';
import { type Answer, finished } from '../../host/builtins.ts';
import { awsAnswering, xml } from './wire.ts';

const hash = (text: string, as: 'hex' | 'base64' = 'base64') => createHash('sha256').update(text).digest(as);
const source = (...chunks: string[]) => Readable.from(chunks.map((chunk) => Buffer.from(chunk)));
const put = (aws: Aws, content: Readable, timeoutMs = 100_000, lockedUntil?: string) =>
  finished(aws.putObject('b', 'k', content, { revision: '12' }, timeoutMs, lockedUntil));
const stored: Answer = [200, xml('r', xml('UploadId', 'a+b'), xml('ETag', 'e')), { etag: '"e"' }];
const endpoint = 'http://s3';
const inParts = (...answers: Answer[]) => awsAnswering(answers, endpoint, { partBytes: 4, pausesMs: [1_000] });

test.each([undefined, '2030-01-01T00:00:00Z'])('small content is one request, locked until %s', async (until) => {
  const { aws, sent } = inParts(stored);
  expect(await put(aws, source('a', 'bc'), 100_000, until)).toEqual({ bytes: 3, sha256: hash('abc', 'hex') });
  expect(sent).toMatchObject([{ line: 'PUT http://s3/b/k', body: 'abc', timeoutMs: 60_000 }]);
  expect(Object.fromEntries(Object.entries(sent[0]?.headers ?? {}).filter(([name]) => name.startsWith('x-')))).toEqual({
    'x-amz-meta-revision': '12',
    'x-amz-checksum-sha256': hash('abc'),
    'x-amz-sdk-checksum-algorithm': 'SHA256',
    'x-amz-content-sha256': 'UNSIGNED-PAYLOAD',
    'x-amz-date': '19700101T000000Z',
    'x-amz-security-token': 'session',
    'x-amz-object-lock-mode': until && 'COMPLIANCE',
    'x-amz-object-lock-retain-until-date': until,
  });
});

test.each([
  [['abcd'], ['abcd']],
  [
    ['a', 'b', 'cdefghi'],
    ['abcd', 'efgh', 'i'],
  ],
])('the chunks %j are uploaded as the parts %j', async (chunks, parts) => {
  const { aws, sent } = inParts(stored);
  const whole = chunks.join('');
  expect(await put(aws, source(...chunks), 100_000, 'then')).toEqual({
    bytes: whole.length,
    sha256: hash(whole, 'hex'),
  });
  const listed = parts.map((part, index) =>
    xml('Part', xml('PartNumber', `${index + 1}`), xml('ETag', '&#34;e&#34;'), xml('ChecksumSHA256', hash(part))),
  );
  const root = 'CompleteMultipartUpload';
  expect(sent.map(({ line, body }) => [line, body])).toEqual([
    ['POST http://s3/b/k?uploads=', ''],
    ...parts.map((part, index) => [`PUT http://s3/b/k?partNumber=${index + 1}&uploadId=a%2Bb`, part]),
    [
      'POST http://s3/b/k?uploadId=a%2Bb',
      `<${root} xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${listed.join('')}</${root}>`,
    ],
  ]);
  expect(sent[0]?.headers).toMatchObject({
    'x-amz-checksum-algorithm': 'SHA256',
    'x-amz-object-lock-retain-until-date': 'then',
  });
});

test('a part has 8 MiB', async () => {
  const { aws, sent } = awsAnswering([stored], endpoint);
  await put(aws, Readable.from([Buffer.alloc(8_388_609)]));
  expect(sent.slice(1, -1).map(({ body }) => body.length)).toEqual([8_388_608, 1]);
});

const retried = [0, 1_000, 3_000, 7_000];

test.each<[string, Answer, number[]]>([
  ['reset', new Error('reset'), retried],
  ['HTTP 500', [500], retried],
  ...['InternalError', 'RequestTimeout', 'ServiceUnavailable', 'SlowDown'].map((code): [string, Answer, number[]] => [
    code,
    [200, xml('Error/Code', code)],
    retried,
  ]),
  ['HTTP 499', [499], [0]],
  ['HTTP 300', [300, '', { etag: 'e' }], [0]],
  ['HTTP 200', [200], [0]],
])('an upload is retried after 1, 2 and 4 s only if the error can pass: %s', async (message, answer, times) => {
  const { aws, sent } = awsAnswering([answer], endpoint);
  await expect(put(aws, source('a'))).rejects.toThrow(new RegExp(`^s3 PutObject k: .*${message}`));
  expect(sent.map(({ atMs }) => atMs)).toEqual(times);
});

test('all requests share the deadline, the abort has 30 s of its own, and the source is closed', async () => {
  const { aws, sent } = inParts([500], stored, [500], [204]);
  const content = source('abcd', 'efgh', 'ijkl');
  await expect(put(aws, content, 2_000)).rejects.toThrow('s3 UploadPart 1 k: the upload was not done within 2000 ms');
  expect(sent.map(({ line, timeoutMs }) => [line.replace('http://s3/b/k?', ''), timeoutMs])).toEqual([
    ['POST uploads=', 2_000],
    ['POST uploads=', 1_000],
    ['PUT partNumber=1&uploadId=a%2Bb', 1_000],
    ['DELETE uploadId=a%2Bb', 30_000],
  ]);
  expect(content.destroyed).toBe(true);
});
