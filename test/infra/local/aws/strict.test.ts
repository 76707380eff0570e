/** The strict mode, as clients meet it. test/jest/setup.ts switches it on. */
import { AutoScaling } from '@aws-sdk/client-auto-scaling';
import { CloudWatchLogs } from '@aws-sdk/client-cloudwatch-logs';
import { DynamoDB, paginateScan } from '@aws-sdk/client-dynamodb';
import { EC2, paginateDescribeInstanceTypeOfferings } from '@aws-sdk/client-ec2';
import { Lambda } from '@aws-sdk/client-lambda';
import { Route53 } from '@aws-sdk/client-route-53';
import { paginateListObjectsV2, S3 } from '@aws-sdk/client-s3';
import { paginateListExecutions, SFN } from '@aws-sdk/client-sfn';
import { SSM } from '@aws-sdk/client-ssm';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { clientRecords, metricRecord } from '#model/reports/metrics.ts';
import { stubVariable, unstubVariables } from '../../../environment.ts';
import { requireFailureAfterTest } from '../../../jest/expectedFailure.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { takeViolations } from '../../../strictAws.ts';
import { localAwsFor } from './localAwsFor.ts';
import { createTable } from './tables.ts';
import { errorOf, TestAws } from './testAws.ts';

const aws = localAwsFor('all');
const logs = () => new CloudWatchLogs(aws.client());
const ec2 = () => new EC2(aws.client());
const s3 = () => new S3({ ...aws.client(), forcePathStyle: true });
const database = () => new DynamoDB(aws.client());
const [Bucket, TableName] = ['bucket', 'table'];
const place = { logGroupName: 'metrics', logStreamName: 'i-1' };
const put = (message: string, timestamp = Date.now()) =>
  logs().putLogEvents({ ...place, logEvents: [{ timestamp, message }] });

beforeAll(async () => {
  aws.localAws.services.logs.createLogGroup(place.logGroupName);
  await logs().createLogStream(place);
  await s3().createBucket({ Bucket });
  await createTable(database(), TableName, 'item');
});

describe('a request is refused and recorded', () => {
  const part = { Bucket, Key: 'a', UploadId: '1', Body: 'a' };
  const record = { Name: 'a.', Type: 'A', TTL: -1 } as const;
  test.each<[violation: string, code: string, send: () => Promise<unknown>]>([
    ['timestamp is 1.5; allowed: an integer', 'InvalidParameterException', () => put('a line', 1.5)],
    ['message is ""; allowed: a length of at least 1', 'InvalidParameterException', () => put('')],
    // @ts-expect-error: invalid on purpose
    ['message must be a string', 'SerializationException', () => put(1)],
    ['the pattern [^:*]*', 'InvalidParameterException', () => logs().createLogStream({ ...place, logStreamName: ':' })],
    [
      'MaxResults is 101; allowed: at most 100',
      'InvalidParameterValue',
      () => ec2().describeInstanceTypes({ MaxResults: 101 }),
    ],
    // @ts-expect-error: invalid on purpose
    ["'yes' is not true or false", 'SerializationException', () => ec2().describeVpcs({ DryRun: 'yes' })],
    [
      'input.DesiredCapacity is missing',
      'ValidationError',
      () => new AutoScaling(aws.client()).setDesiredCapacity({ AutoScalingGroupName: 'a', DesiredCapacity: undefined }),
    ],
    [
      'InvocationType is "Later"; allowed: Event,',
      'ValidationException',
      // @ts-expect-error: invalid on purpose
      () => new Lambda(aws.client()).invoke({ FunctionName: 'a', InvocationType: 'Later' }),
    ],
    [
      'Changes[0].ResourceRecordSet.TTL is -1',
      'InvalidInput',
      () =>
        new Route53(aws.client()).changeResourceRecordSets({
          HostedZoneId: 'Z1',
          ChangeBatch: { Changes: [{ Action: 'UPSERT', ResourceRecordSet: record }] },
        }),
    ],
    ['dynamodb Scan: input.Limit is 0', 'ValidationException', () => database().scan({ TableName, Limit: 0 })],
    [
      's3 UploadPart: input.PartNumber is "1.5"',
      'InvalidArgument',
      () => s3().uploadPart({ ...part, PartNumber: 1.5 }),
    ],
    [
      's3 PutObject: input.ObjectLockMode is "STRICT"',
      'InvalidArgument',
      // @ts-expect-error: invalid on purpose
      () => s3().putObject({ Bucket, Key: 'a', Body: 'a', ObjectLockMode: 'STRICT' }),
    ],
  ])('%s', async (violation, code, send) => {
    expect(await errorOf(send())).toBe(code);
    expect(takeViolations()).toEqual([expect.stringContaining(violation)]);
  });
});

test('a test fails if it ignores the refusal', async () => {
  requireFailureAfterTest('AWS would not accept this');
  await put('a line', 1.5).catch(() => {});
});

describe('a response is recorded', () => {
  test.each([
    ['output.Status is "Undeliverable"; allowed: Pending', { Status: 'Undeliverable' }],
    ['output.ResponseCode is "-1"; allowed: an integer', { ResponseCode: '-1' }],
  ])('%s', async (violation, output) => {
    jest.spyOn(aws.localAws.services.ssm.operations, 'GetCommandInvocation').mockReturnValueOnce(output);
    await new SSM(aws.client()).getCommandInvocation({ CommandId: '0'.repeat(36), InstanceId: 'i-00000001' });
    expect(takeViolations()).toEqual([expect.stringContaining(violation)]);
  });

  test('if it lacks a required field', async () => {
    jest.spyOn(aws.localAws.services.states.operations, 'StopExecution').mockReturnValueOnce({});
    await new SFN(aws.client()).stopExecution({ executionArn: 'a' });
    expect(takeViolations()).toEqual([expect.stringContaining('output.stopDate is missing')]);
  });
});

describe('a metric line', () => {
  const about = { cluster: 'etcd', member: 'i-1', atMs: 1_798_319_190_408 };
  const valid = metricRecord({ Voters: 3 }, about);

  test('of the agent is accepted', async () => {
    const clients = clientRecords([], about);
    for (const line of [valid, metricRecord({}, { ...about, member: null }), ...clients])
      await put(JSON.stringify(line));
    expect(takeViolations()).toEqual([]);
  });

  test.each([
    ['_aws.Timestamp', JSON.stringify(metricRecord({ Voters: 3 }, { ...about, atMs: 1.5 }))],
    ['Voters is null', JSON.stringify(metricRecord({ Voters: Number.NaN }, about))],
    ['Member is undefined', JSON.stringify({ ...valid, Member: undefined })],
    ['Metrics.0.Unit', JSON.stringify(valid).replace('"Count"', '"Members"')],
    ['the line', `metrics: ${JSON.stringify(valid)}`],
  ])('is stored, and recorded for %s', async (violation, line) => {
    await put(line);
    expect(takeViolations()).toEqual([expect.stringContaining(violation)]);
  });
});

describe('a list', () => {
  async function lengths<Page>(pages: AsyncIterable<Page>, itemsOf: (page: Page) => unknown[] | undefined) {
    const found: number[] = [];
    for await (const page of pages) found.push(itemsOf(page)?.length ?? 0);
    return found;
  }
  const Filters = [{ Name: 'instance-type', Values: ['t3.micro', 't3.small', 't4g.micro'] }];

  test('of EC2 begins with an empty page, and its token only fits the same request', async () => {
    const pages = paginateDescribeInstanceTypeOfferings({ client: ec2() }, { Filters });
    expect(await lengths(pages, (page) => page.InstanceTypeOfferings)).toEqual([0, 5, 4]);
    const { NextToken } = await ec2().describeInstanceTypeOfferings({ Filters });
    expect(await errorOf(ec2().describeInstanceTypeOfferings({ NextToken }))).toBe('InvalidNextToken');
  });

  test('of Step Functions continues with the pages of the service', async () => {
    const client = new SFN(aws.client());
    const definition = JSON.stringify({ StartAt: 'End', States: { End: { Type: 'Succeed' } } });
    const roleArn = 'arn:aws:iam::123456789012:role/states';
    const { stateMachineArn } = await client.createStateMachine({ name: 'brief', definition, roleArn });
    for (const name of ['a', 'b', 'c']) await client.startExecution({ stateMachineArn, name });
    const pages = paginateListExecutions({ client, pageSize: 2 }, { stateMachineArn });
    expect(await lengths(pages, (page) => page.executions)).toEqual([0, 2, 1]);
  });

  test('of S3 begins with an empty page, or with one item if it has markers', async () => {
    for (const Key of ['a', 'b', 'c']) {
      await s3().putObject({ Bucket, Key, Body: Key });
      await s3().createMultipartUpload({ Bucket, Key });
    }
    const pages = paginateListObjectsV2({ client: s3() }, { Bucket, StartAfter: 'a' });
    expect(await lengths(pages, (page) => page.Contents)).toEqual([0, 2]);
    const [first, rest] = [[{ Key: 'a' }], [{ Key: 'b' }, { Key: 'c' }]];
    const more = { IsTruncated: true, NextKeyMarker: 'a' };
    expect(await s3().listObjectVersions({ Bucket })).toMatchObject({ ...more, Versions: first });
    expect(await s3().listObjectVersions({ Bucket, KeyMarker: 'a' })).toMatchObject({ Versions: rest });
    expect(await s3().listMultipartUploads({ Bucket })).toMatchObject({ ...more, Uploads: first });
    expect(await s3().listMultipartUploads({ Bucket, KeyMarker: 'a' })).toMatchObject({ Uploads: rest });
  });

  test('of DynamoDB and of Route 53 begins with one item', async () => {
    for (const S of ['a', 'b', 'c']) await database().putItem({ TableName, Item: { item: { S } } });
    expect(await lengths(paginateScan({ client: database() }, { TableName }), (page) => page.Items)).toEqual([1, 2]);
    const { id } = aws.localAws.services.route53.zones.create({ name: 'a.internal', callerReference: 'a', vpcs: [] });
    const page = await new Route53(aws.client()).listResourceRecordSets({ HostedZoneId: id });
    expect(page).toMatchObject({ IsTruncated: true, ResourceRecordSets: [{ Type: 'NS' }], NextRecordType: 'SOA' });
  });
});

test('outside of tests, nothing is checked and lists are whole', async () => {
  stubVariable('LOCAL_AWS_VIOLATIONS', undefined);
  stubVariable('LOCAL_AWS_SMALL_PAGES', undefined);
  const usual = await new TestAws().open().finally(unstubVariables);
  onTestFinished(() => usual.close());
  const { InstanceTypes, NextToken } = await new EC2(usual.client()).describeInstanceTypes({ MaxResults: 101 });
  expect([InstanceTypes?.length !== 0, NextToken]).toEqual([true, undefined]);
});
