/** The requests that the agent sends to AWS, and how it reads the responses. */
import { text } from 'node:stream/consumers';
import aws4 from 'aws4';
import { expect, test } from 'vitest';
import { proofHeaders } from '#etcd/callerIdentity.ts';
import type { Aws } from '../../../../agent/clients/aws/aws.ts';
import type { Answer } from '../../host/builtins.ts';
import { awsAnswering, credentials, type Sent, xml } from './wire.ts';

const functionArn = 'arn:aws:lambda:us-west-2:123456789012:function:signer';
const calls = {
  dynamodb: (aws: Aws) => aws.call('dynamodb', 'DynamoDB_20120810.GetItem', { a: 'é' }),
  logs: (aws: Aws) => aws.call('logs', 'Logs_20140328.PutLogEvents', {}, 700),
  ec2: (aws: Aws) => aws.query('ec2', 'us-east-2', 'DescribeInstances', { 'Filter.1.Name': 'tag:a&b' }),
  list: (aws: Aws) => aws.route53('GET', 'hostedzone/Z1/rrset?name=a.'),
  change: (aws: Aws) => aws.route53('POST', 'hostedzone/Z1/rrset', '<c/>'),
  lambda: (aws: Aws) => aws.invoke(functionArn, { a: 1 }, 800),
  s3: (aws: Aws) => aws.object('bucket', 'a/key', 900).then((content) => content && text(content)),
};
type Call = keyof typeof calls;
const form = 'application/x-www-form-urlencoded; charset=utf-8';

/** Signs the request again as AWS does. @param scope `REGION/SERVICE` */
function authorizationOf({ line, headers, body }: Pick<Sent, 'line' | 'headers' | 'body'>, scope: string) {
  const [[method = '', url = ''], [region = '', service = '']] = [line.split(' '), scope.split('/')];
  const { host, pathname, search } = new URL(url);
  const request = { method, host, path: pathname + search, region, service, body, headers: { ...headers, host } };
  return aws4.sign(request, credentials).headers?.Authorization;
}

const json = [200, '{"b":2}'] as const;
const inXml = [200, xml('r/b', '2')] as const;
const rrset = 'https://route53.amazonaws.com/2013-04-01/hostedzone/Z1/rrset';
const invocations = 'https://lambda.us-west-2.amazonaws.com/2015-03-31/functions/signer/invocations';
const filter = 'Action=DescribeInstances&Version=2016-11-15&Filter.1.Name=tag%3Aa%26b';

test.each<[Call, string, string, string, number, string?, string?]>([
  [
    'dynamodb',
    'eu-west-1/dynamodb',
    'POST https://dynamodb.eu-west-1.amazonaws.com/',
    '{"a":"é"}',
    5_000,
    'application/x-amz-json-1.0',
    'DynamoDB_20120810.GetItem',
  ],
  [
    'logs',
    'eu-west-1/logs',
    'POST https://logs.eu-west-1.amazonaws.com/',
    '{}',
    700,
    'application/x-amz-json-1.1',
    'Logs_20140328.PutLogEvents',
  ],
  ['ec2', 'us-east-2/ec2', 'POST https://ec2.us-east-2.amazonaws.com/', filter, 5_000, form],
  ['list', 'us-east-1/route53', `GET ${rrset}?name=a.`, '', 5_000],
  ['change', 'us-east-1/route53', `POST ${rrset}`, '<c/>', 5_000, 'text/xml'],
  ['lambda', 'us-west-2/lambda', `POST ${invocations}`, '{"a":1}', 800, 'application/json'],
  ['s3', 'eu-west-1/s3', 'GET https://bucket.s3.eu-west-1.amazonaws.com/a/key', '', 900],
])('the request %s is signed for %s and sent as %s', async (call, scope, line, body, timeoutMs, type, target) => {
  const isXml = ['ec2', 'list', 'change'].includes(call);
  const { aws, sent } = awsAnswering([isXml ? inXml : json]);
  expect(await calls[call](aws)).toEqual(call === 's3' ? json[1] : { b: isXml ? ['2'] : 2 });
  expect(sent).toMatchObject([{ line, body, timeoutMs }]);
  expect(sent[0]?.headers).toEqual({
    host: line.split('/')[2],
    'content-type': type,
    'content-length': body === '' ? undefined : String(Buffer.byteLength(body)),
    'x-amz-target': target,
    'x-amz-date': '19700101T000000Z',
    'x-amz-security-token': 'session',
    'x-amz-content-sha256': call === 's3' ? expect.stringMatching(/^e3b0c442/) : undefined,
    authorization: authorizationOf(sent[0] as Sent, scope),
  });
});

test('each service gets the version of its API', async () => {
  const { aws, sent } = awsAnswering([[200]]);
  for (const service of ['autoscaling', 'cloudformation', 'elasticloadbalancing'] as const)
    await aws.query(service, 'eu-west-1', 'A', {});
  for (const service of ['states', 'secretsmanager'] as const) expect(await aws.call(service, 'A', {})).toEqual({});
  expect(sent.map(({ body, headers }) => body.split('Version=')[1] ?? headers['content-type'])).toEqual([
    ...['2011-01-01', '2010-05-15', '2015-12-01'],
    ...['application/x-amz-json-1.0', 'application/x-amz-json-1.1'],
  ]);
});

test('a custom endpoint gets all requests, with the bucket in the path', async () => {
  const { aws, sent } = awsAnswering([[200]], 'http://local:4566');
  for (const call of Object.values(calls)) await call(aws);
  expect(sent.filter(({ line }) => !line.includes(' http://local:4566/'))).toEqual([]);
  expect(sent.at(-1)).toMatchObject({ line: 'GET http://local:4566/bucket/a/key', headers: { host: 'local:4566' } });
});

test('a proof of identity is a signature for STS that covers the keys, and is not sent', async () => {
  const { aws, sent } = awsAnswering([]);
  const proof = proofHeaders(await aws.proveIdentity('ab12'), 'eu-west-1');
  const [line, body] = ['POST https://sts.eu-west-1.amazonaws.com/', 'Action=GetCallerIdentity&Version=2011-06-15'];
  const headers = { ...proof, 'content-type': form, 'x-etcd-appliance-keys': 'ab12' };
  expect([proof.authorization, sent]).toEqual([authorizationOf({ line, headers, body }, 'eu-west-1/sts'), []]);
});

const [early, late] = ['19700101T000000Z', '19700101T010000Z'];

test.each<[Call, number, number, string[]]>([
  ['dynamodb', 400, 1, [early, late]],
  ['ec2', 403, 1, [early, late]],
  ['s3', 403, 1, [early, late]],
  ['dynamodb', 200, 1, [early]],
  ['dynamodb', 400, 0, [early]],
  ['s3', 200, 1, [early]],
  ['s3', 403, 0, [early]],
])(
  '%s is signed again once only if it is rejected and the clock was wrong: %i, %i h',
  async (call, status, hours, dates) => {
    const date = new Date(hours * 3_600_000).toUTCString();
    const { aws, sent } = awsAnswering([[status, '', { date }], [200]]);
    const succeeded = await calls[call](aws).then(
      (result) => result !== null,
      () => false,
    );
    expect(sent.map(({ headers }) => headers['x-amz-date'])).toEqual(dates);
    expect([succeeded, aws.nowMs()]).toEqual([hours === 1, hours * 3_600_000]);
    expect(new Set(sent.map(({ timeoutMs }) => timeoutMs)).size).toBe(1);
  },
);

const s3Fails = (status: number, code: string) =>
  calls.s3(awsAnswering([[status, xml('Error', xml('Code', code))]]).aws);

test('an object does not exist if S3 returns 404 or AccessDenied, but invalid credentials are an error', async () => {
  expect([await s3Fails(404, 'NoSuchKey'), await s3Fails(403, 'AccessDenied')]).toEqual([null, null]);
  await expect(s3Fails(403, 'InvalidAccessKeyId')).rejects.toThrow('s3://bucket/a/key: InvalidAccessKeyId');
});

const error = xml('Code', 'Busy') + xml('Message', 'why');
const long = `<${'x'.repeat(400)}`;
const operations: Partial<Record<Call, string>> = {
  dynamodb: 'dynamodb GetItem: ',
  ec2: 'ec2 DescribeInstances: ',
  lambda: 'lambda Invoke signer: ',
  s3: 's3://bucket/a/key: ',
};

test.each<[Call, string, string, Answer]>([
  ['dynamodb', 'Busy', 'why', [400, '{"__type":"com.amazonaws.dynamodb.v20120810#Busy","message":"why"}']],
  ['dynamodb', 'Busy', 'why', [400, '{"__type":"Busy","Message":"why"}']],
  ['dynamodb', 'HTTP 502', 'Bad Gateway', [502, 'Bad Gateway']],
  ['dynamodb', 'HTTP 500', `{"a":"${long}`.slice(0, 300), [500, `{"a":"${long}"}`]],
  ['lambda', 'Busy', 'why', [429, '{"__type":"Other","message":"why"}', { 'x-amzn-errortype': 'Busy:http://a/' }]],
  [
    'lambda',
    'Busy',
    'why',
    [200, '{"errorType":"Busy","errorMessage":"why"}', { 'x-amz-function-error': 'Unhandled' }],
  ],
  ['ec2', 'Busy', 'why', [503, xml('Response/Errors/Error', error)]],
  ['ec2', 'HTTP 300', '<r/>', [300, '<r/>']],
  ['ec2', 'HTTP 500', xml('r', 'x'.repeat(400)).slice(0, 300), [500, xml('r', 'x'.repeat(400))]],
  ['ec2', 'HTTP 502', long.slice(0, 300), [502, long]],
  ['list', 'Busy', 'why', [400, xml('ErrorResponse/Error', error)]],
  ['change', 'InvalidChangeBatch', 'why', [400, xml('InvalidChangeBatch/Messages/Message', 'why')]],
  ['s3', 'Busy', 'why', [503, xml('Error', error)]],
])('a rejected request %s throws the code %s, and is not retried (%#)', async (call, code, why, answer) => {
  const { aws, sent } = awsAnswering([answer]);
  const message = `${operations[call] ?? ''}${code}: ${why}`;
  await expect(calls[call](aws)).rejects.toMatchObject({ name: 'AwsCallError', code, message });
  expect(sent).toHaveLength(1);
});

test.each<[Call, string]>([
  ['dynamodb', 'dynamodb GetItem: POST https://dynamodb.eu-west-1.amazonaws.com/: reset'],
  ['change', `POST ${rrset}: reset`],
])('a request %s without a response is no error of AWS, and is not retried', async (call, message) => {
  const { aws, sent } = awsAnswering([new Error('reset')]);
  await expect(calls[call](aws)).rejects.toMatchObject({ name: 'Error', message });
  expect(sent).toHaveLength(1);
});

test.each<Call>(['dynamodb', 'lambda'])('a response of %s that is not JSON is an error, not an empty result', (call) =>
  expect(calls[call](awsAnswering([[200, '{"Item":{']]).aws)).rejects.toThrow(/: the response is not JSON$/),
);

test('a truncated XML response is an error, not a shorter list', async () => {
  await expect(calls.ec2(awsAnswering([[200, '<r><item>1</item>']]).aws)).rejects.toThrow('Unclosed root tag');
});
