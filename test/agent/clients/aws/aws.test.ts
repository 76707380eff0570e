/** What the agent adds to the SDK: deadlines, one clock, its errors, and which calls are retried. */

import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { describe, expect, jest, test } from '@jest/globals';
import aws4 from 'aws4';
import { type CallFailure, classifyFailedCall } from '#model/reports/failedCalls.ts';
import { identityRequest, proofHeaders } from '#model/security/callerIdentity.ts';
import { type Aws, createAws } from '../../../../agent/clients/aws/aws.ts';
import { createHostedZone } from '../../../../agent/clients/aws/hostedZone.ts';
import { createRecord } from '../../../../agent/clients/aws/record.ts';
import { stubVariable, unstubVariables } from '../../../environment.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { partly } from '../../../partly.ts';
import { credentials, hangUp, mockAws, type Received, type Reply, xml } from './mockAws.ts';

const recordOf = (aws: Aws) => createRecord(aws, partly({ cluster: 'etcd', table: 'table' }));
const functionArn = 'arn:aws:lambda:us-west-2:123456789012:function:signer';
const recordSet = { name: 'a.zone.', type: 'A', ttlSeconds: 1, values: ['10.0.0.1'], routing: 'simple' } as const;
const calls = {
  read: (aws: Aws) => recordOf(aws).read('lock'),
  write: (aws: Aws) => recordOf(aws).noteDuties(),
  replace: (aws: Aws) => recordOf(aws).replaceTurn(null, { token: 1 }),
  ec2: (aws: Aws) => aws.pages('ec2', 'DescribeInstances', {}),
  change: (aws: Aws) => createHostedZone(aws).change('Z1', [{ action: 'CREATE', recordSet }], ''),
  lambda: (aws: Aws) => aws.invoke(functionArn, { a: 1 }, 60_000),
  s3: (aws: Aws) => aws.object('bucket', 'a/key', 60_000).then((content) => content && text(content)),
};
type Call = keyof typeof calls;
const empty: Reply = [200, '{}'];
const refusal = (code: string) => xml('Code', code) + xml('Message', 'why');

/** The jitter of the SDK's pauses becomes 0. */
function withoutPauses(): void {
  const random = jest.spyOn(Math, 'random').mockReturnValue(0);
  onTestFinished(() => random.mockRestore());
}

describe('retries', () => {
  const throttled: Reply = [400, '{"__type":"ThrottlingException","message":"why"}'];

  test.each<Call>(['read', 'write'])('a %s succeeds after a broken connection and throttling', async (call) => {
    withoutPauses();
    const { aws, received } = await mockAws([hangUp, throttled, empty]);
    await calls[call](aws);
    expect(received).toHaveLength(3);
  });

  const ofEc2 = (status: number, code: string): Reply => [status, xml('Response/Errors/Error', refusal(code))];

  test.each<[CallFailure, Call, Reply]>([
    ['throttled', 'ec2', ofEc2(503, 'RequestLimitExceeded')],
    ['throttled', 'read', [400, '{"__type":"ProvisionedThroughputExceededException"}']],
    ['throttled', 'read', [429, 'slow down']],
    ['unreachable', 'ec2', ofEc2(503, 'Unavailable')],
    ['unreachable', 'read', [502, 'Bad Gateway']],
    ['unreachable', 'read', hangUp],
    ['denied', 'ec2', ofEc2(403, 'UnauthorizedOperation')],
    ['noCredentials', 'ec2', ofEc2(401, 'AuthFailure')],
    ['other', 'ec2', ofEc2(400, 'InvalidParameterValue')],
  ])('a call that keeps failing counts as %s (%#)', async (expected, call, reply) => {
    withoutPauses();
    expect(await calls[call]((await mockAws([reply])).aws).catch(classifyFailedCall)).toBe(expected);
  });

  test('a call whose time runs out after throttling counts as throttled', async () => {
    withoutPauses();
    const { aws } = await mockAws([throttled, () => {}]);
    expect(await calls.read(aws).catch(classifyFailedCall)).toBe('throttled');
  });

  test('a call for which the metadata service has no credentials says so', async () => {
    const { aws, metadata } = await mockAws([empty]);
    metadata.credentials = () => Promise.reject(Object.assign(new Error('timed out'), { code: 'ETIMEDOUT' }));
    expect(await calls.read(aws).catch(classifyFailedCall)).toBe('noCredentials');
  });

  test.each<[Call, Reply]>([
    ['replace', hangUp],
    ['replace', [500, '{"__type":"InternalServerError"}']],
    ['change', hangUp],
  ])(
    'the conditional write %s is sent once, so that its own effect does not count as a lost race',
    async (call, reply) => {
      const lost: Reply = [400, '{"__type":"ConditionalCheckFailedException"}'];
      const { aws, received } = await mockAws([reply, lost]);
      await expect(calls[call](aws)).rejects.toThrow();
      expect(received).toHaveLength(1);
    },
  );
});

describe('the deadline', () => {
  const half: Reply = (response) => response.writeHead(200).write('{"Item":');
  const read = (aws: Aws) => aws.call('dynamodb', 'GetItem', { TableName: 'table', Key: {} }, { timeoutMs: 200 });
  const late = { code: 'NoAnswer', message: 'dynamodb GetItem: no answer within 200 ms' };

  test.each<[string, Reply]>([
    ['no response', () => {}],
    ['half a response', half],
  ])('ends a call with %s', async (_what, reply) => {
    await expect(read((await mockAws([reply])).aws)).rejects.toMatchObject(late);
  });

  test('ends a call that waits for credentials', async () => {
    const { aws, metadata } = await mockAws([empty]);
    metadata.credentials = () => new Promise(() => {});
    await expect(read(aws)).rejects.toMatchObject(late);
  });

  test('ends a download whose body stalls, with a code that blames the connection and not the data', async () => {
    const { aws } = await mockAws([half]);
    const download = aws.object('bucket', 'key', 1_000).then((content) => content && text(content));
    await expect(download).rejects.toMatchObject({ code: expect.stringMatching(/ECONNRESET|NoAnswer/) });
  });

  test('ends a list that has no last page', async () => {
    const now = jest.spyOn(performance, 'now');
    onTestFinished(() => now.mockRestore());
    const { aws } = await mockAws([
      (response) => {
        now.mockReturnValue(performance.now() + 4_000);
        response.end(xml('r/nextToken', 'again'));
      },
    ]);
    await expect(calls.ec2(aws)).rejects.toThrow('the list has not ended within');
  });
});

describe('a machine whose clock is an hour behind', () => {
  const awsMs = Date.now() + 3_600_000;
  const signedMs = ({ headers }: Received) =>
    Date.parse(String(headers['x-amz-date']).replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:'));
  const checkingTime: Reply = (response, request) => {
    const isRight = Math.abs(signedMs(request) - awsMs) < 300_000;
    response.writeHead(isRight ? 200 : 400, { date: new Date(awsMs).toUTCString() });
    response.end(isRight ? '{}' : '{"__type":"InvalidSignatureException"}');
  };

  test("takes AWS's time from one rejected request, for all services and for its time stamps", async () => {
    const { aws, received } = await mockAws([checkingTime]);
    expect([await calls.read(aws), await calls.replace(aws), await calls.s3(aws)]).toEqual([null, true, '{}']);
    expect(received).toHaveLength(4);
    expect(Math.abs(aws.nowMs() - awsMs)).toBeLessThan(300_000);
  });
});

test('each request has the current credentials of the instance', async () => {
  const { aws, received, metadata } = await mockAws([empty]);
  await calls.read(aws);
  metadata.credentials = async () => ({ ...credentials, sessionToken: 'renewed' });
  await calls.read(aws);
  expect(received.map(({ headers }) => headers['x-amz-security-token'])).toEqual(['session', 'renewed']);
});

test('calls and large uploads use the proxy in HTTPS_PROXY', async () => {
  withoutPauses();
  const [proxy, target] = [await mockAws([]), await mockAws([])];
  const seen = new Set<string>();
  proxy.server.on('connect', ({ url }, socket) => {
    seen.add(`tunnel to ${url}`);
    socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
  });
  target.server.on('connection', () => seen.add('direct'));
  for (const name of ['HTTPS_PROXY', 'https_proxy']) stubVariable(name, `http://${proxy.host}`);
  for (const name of ['NO_PROXY', 'no_proxy']) stubVariable(name, '');
  onTestFinished(() => void unstubVariables());
  const aws = createAws(target.metadata, 'eu-west-1', `https://${target.host}`);
  await expect(calls.read(aws)).rejects.toThrow('403');
  await expect(aws.putObject('bucket', 'k', Readable.from([Buffer.alloc(3e6)]), {}, 60_000)).rejects.toThrow('403');
  expect([...seen]).toEqual([`tunnel to ${target.host}`]);
});

test('a function is invoked in its own region', async () => {
  const { aws, received } = await mockAws([[200, '{"b":2}']]);
  expect(await calls.lambda(aws)).toEqual({ b: 2 });
  const headers = { authorization: expect.stringContaining('/us-west-2/lambda/') };
  expect(received).toMatchObject([{ path: '/2015-03-31/functions/signer/invocations', body: '{"a":1}', headers }]);
});

test('a proof of identity is a signature for STS that covers the keys, and is not sent', async () => {
  const { aws, received, host } = await mockAws([]);
  const { authorization, ...proof } = proofHeaders(await aws.proveIdentity('ab12'), 'eu-west-1');
  const request = identityRequest('ab12');
  const headers = { ...request.headers, ...proof };
  const expected = aws4.sign({ ...request, host, region: 'eu-west-1', headers }, credentials).headers?.Authorization;
  expect([authorization, received]).toEqual([expected, []]);
});

test('an object does not exist if S3 returns 404 or AccessDenied, but invalid credentials are an error', async () => {
  const failing = async (status: number, code: string) =>
    calls.s3((await mockAws([[status, xml('Error', refusal(code))]])).aws);
  expect([await failing(404, 'NoSuchKey'), await failing(403, 'AccessDenied')]).toEqual([null, null]);
  await expect(failing(403, 'InvalidAccessKeyId')).rejects.toThrow('s3 GetObject a/key: InvalidAccessKeyId');
});

describe('an upload', () => {
  const stored: Reply = [200, xml('r', xml('UploadId', 'id'), xml('ETag', 'e')), { etag: 'e' }];
  const until = '2030-01-01T00:00:00Z';
  const put = (aws: Aws, content: string) =>
    aws.putObject('bucket', 'k', Readable.from([Buffer.from(content)]), { revision: '12' }, 60_000, until);
  const about = {
    'x-amz-meta-revision': '12',
    'x-amz-object-lock-mode': 'COMPLIANCE',
    'x-amz-object-lock-retain-until-date': until,
  };
  const sumOf = (content: string) => createHash('sha256').update(content).digest('base64');
  const sent = (body: string) => ({
    body,
    headers: { 'x-amz-checksum-sha256': sumOf(body), 'x-amz-sdk-checksum-algorithm': 'SHA256' },
  });

  test('of small content is one request with its lock and checksum', async () => {
    const { aws, received } = await mockAws([stored], 4);
    await put(aws, 'abc');
    expect(received).toMatchObject([{ body: 'abc', headers: { ...about, ...sent('abc').headers } }]);
  });

  test.each([[['abcd']], [['abcd', 'efgh', 'i']]])('in the parts %j has its lock, and each checksum', async (parts) => {
    const { aws, received } = await mockAws([stored], 4);
    await put(aws, parts.join(''));
    expect(received).toMatchObject([
      { headers: { ...about, 'x-amz-checksum-algorithm': 'SHA256' } },
      ...parts.map(sent),
      { body: expect.stringContaining(xml('ChecksumSHA256', sumOf('abcd'))) },
    ]);
  });

  test('that S3 does not confirm has failed', async () => {
    await expect(put((await mockAws([[200]])).aws, 'a')).rejects.toThrow('S3 did not confirm the upload of k');
  });
});

test.each<[Call, string, Reply]>([
  ['read', 'dynamodb GetItem: Busy: why', [400, '{"__type":"com.amazonaws.dynamodb.v20120810#Busy","message":"why"}']],
  ['read', 'dynamodb GetItem: HTTP 407: ', [407, 'Proxy Authentication Required']],
  ['lambda', 'lambda Invoke: Busy: why', [400, '{"message":"why"}', { 'x-amzn-errortype': 'Busy:http://a/' }]],
  [
    'lambda',
    'lambda Invoke signer: Busy: why',
    [200, '{"errorType":"Busy","errorMessage":"why"}', { 'x-amz-function-error': 'Unhandled' }],
  ],
  ['ec2', 'ec2 DescribeInstances: Busy: why', [400, xml('Response/Errors/Error', refusal('Busy'))]],
  ['change', ': InvalidChangeBatch: why', [400, xml('ErrorResponse/Error', refusal('InvalidChangeBatch'))]],
  ['change', ': InvalidChangeBatch: why', [400, xml('InvalidChangeBatch/Messages/Message', 'why')]],
])('a rejected call %s throws "%s" (%#)', async (call, message, reply) => {
  const expected = { name: 'AwsCallError', message: expect.stringContaining(message) };
  const error = await calls[call]((await mockAws([reply])).aws).catch((thrown) => thrown);
  expect([error, classifyFailedCall(error)]).toMatchObject([expected, 'other']);
});

test.each<[Call, string]>([
  ['read', '{"Item":{"secret'],
  ['read', 'secret'],
  ['lambda', '{"secret'],
  ['ec2', '<r><reservationSet><item>secret</item>'],
])('a damaged response to %s is no empty result, and is not quoted (%#)', async (call, body) => {
  const failure = { name: 'NoAnswer', message: expect.not.stringContaining('secret') };
  await expect(calls[call]((await mockAws([[200, body]])).aws)).rejects.toMatchObject(failure);
});
