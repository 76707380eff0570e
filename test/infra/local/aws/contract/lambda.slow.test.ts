/**
 * Functions: the fields that Step Functions and operators read, and errors, timeouts and crashes in Lambda's format.
 */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CloudWatchLogs, paginateFilterLogEvents } from '@aws-sdk/client-cloudwatch-logs';
import { IAM } from '@aws-sdk/client-iam';
import { Lambda } from '@aws-sdk/client-lambda';
import { expect, test } from '@jest/globals';
import { nestedJson } from '../../../../nestedJson.ts';
import { errorOf, eventually, whole } from '../testAws.ts';
import { describeTargets, type Target } from './target.ts';

const roleArn = 'arn:aws:iam::123456789012:role/contract';

describeTargets('Lambda', (target, isMoto) => {
  const FunctionArn = 'arn:aws:lambda:eu-west-1:123456789012:function:echo';
  const lambda = () => new Lambda(target.client);
  const invoke = async (FunctionName: string, payload: unknown) => {
    const Payload = Buffer.from(JSON.stringify(payload));
    const answer = await lambda().invoke({ FunctionName, Payload });
    const text = Buffer.from(answer.Payload ?? []).toString();
    return {
      status: answer.StatusCode,
      functionError: answer.FunctionError,
      payload: text === '' ? undefined : JSON.parse(text),
    };
  };

  // Must be first: once moto is configured to run without Docker, it returns a result for every function.
  test('rejects an unknown function, by name and by ARN', async () => {
    for (const absent of ['absent', FunctionArn.replace('echo', 'absent')])
      expect(await errorOf(invoke(absent, {}))).toBe('ResourceNotFoundException');
  });

  test('returns the result of the function, by name and by ARN', async () => {
    const handler = 'export const handler = async (event) => event';
    await (isMoto ? createInMoto(target, 'echo') : create(target, 'echo', handler));
    const payload = { text: 'ä', list: [1, null, { a: true }] };
    for (const FunctionName of ['echo', FunctionArn])
      expect(await invoke(FunctionName, payload)).toEqual({ status: 200, functionError: undefined, payload });
  });

  // moto runs no function without Docker.
  if (isMoto) return;

  test('runs the handler with its environment and reuses the process', async () => {
    const handler = `let calls = 0; export const handler = async (event, { functionName, getRemainingTimeInMillis }) => ({
      calls: ++calls, table: process.env.TABLE, region: process.env.AWS_REGION, endpoint: process.env.AWS_ENDPOINT_URL,
      functionName, left: getRemainingTimeInMillis() > 0 })`;
    create(target, 'task', handler);
    const { endpoint, region } = target.client;
    const payload = { calls: 1, table: 'records', region, endpoint, functionName: 'task', left: true };
    expect(await invoke('task', {})).toMatchObject({ payload });
    expect(await invoke('task', {})).toMatchObject({ payload: { calls: 2 } });
  });

  test('limits the request and the response to 6 MB', async () => {
    create(target, 'long', `export const handler = async (length) => 'x'.repeat(length)`);
    expect((await invoke('long', 6_000_000)).functionError).toBeUndefined();
    expect((await invoke('long', 6_300_000)).payload.errorType).toBe('Function.ResponseSizeTooLarge');
    expect(await errorOf(invoke('long', 'x'.repeat(6_300_000)))).toBe('RequestTooLargeException');
  });

  test('refuses a payload that is nested too deeply', async () => {
    create(target, 'flat', 'export const handler = async () => null');
    const Payload = Buffer.from(nestedJson.lists(20_000));
    expect(await errorOf(lambda().invoke({ FunctionName: 'flat', Payload }))).toBe('InvalidRequestContentException');
  });

  test('counts the memory of a child process, and the files in the temporary folder', async () => {
    const child = 'globalThis.kept = Buffer.alloc(150e6, 1); setTimeout(() => {}, 30_000)';
    const handler = `import { spawn } from 'node:child_process'; import { writeFileSync } from 'node:fs';
      export const handler = async (takes) => {
        if (takes === 'memory') spawn(process.execPath, ['-e', '${child}']);
        else writeFileSync(process.env.TMPDIR + '/data', Buffer.alloc(9e6, 1));
        await new Promise((resolve) => setTimeout(resolve, 30_000));
      }`;
    create(target, 'large', handler, 60);
    expect((await invoke('large', 'memory')).payload).toMatchObject({ errorType: 'Runtime.OutOfMemory' });
    expect((await invoke('large', 'storage')).payload.errorMessage).toContain('ENOSPC');
  });

  test('runs two concurrent invocations in two processes', async () => {
    create(
      target,
      'pid',
      'export const handler = async () => { await new Promise((r) => setTimeout(r, 200)); return process.pid }',
    );
    const pids = await Promise.all([invoke('pid', {}), invoke('pid', {})]);
    expect(new Set(pids.map(({ payload }) => payload)).size).toBe(2);
  });

  test.each([
    [
      `export const handler = async () => { throw Object.assign(new Error('no quorum'), { name: 'QuorumAtRisk' }) }`,
      { errorType: 'QuorumAtRisk', errorMessage: 'no quorum', trace: expect.arrayContaining([]) },
    ],
    ['export const handler = async () => process.exit(3)', { errorType: 'Runtime.ExitError' }],
    ['export const other = 1', { errorType: 'Runtime.HandlerNotFound' }],
    ['throw new TypeError("at load")', { errorType: 'TypeError', errorMessage: 'at load' }],
    ['export const handler = () => new Promise(() => {})', { errorType: 'Sandbox.Timedout' }],
    [
      'export const handler = async () => { Promise.reject(new Error("stray")); await new Promise((r) => setTimeout(r, 500)) }',
      { errorType: 'Runtime.UnhandledPromiseRejection' },
    ],
  ])('returns 200 with an error: %s', async (source, payload) => {
    create(target, 'fail', source, 1);
    expect(await invoke('fail', {})).toMatchObject({ status: 200, functionError: 'Unhandled', payload });
  });

  test('continues in a new process after the old one has died, and logs the output', async () => {
    const handler = `let calls = 0; export const handler = async ({ die }) => {
      if (die) process.kill(process.pid, 'SIGKILL'); console.log('a line'); return ++calls }`;
    const { logs, roles } = target.localAws.services;
    const PolicyDocument = { Statement: [{ Effect: 'Allow', Action: 'logs:*', Resource: '*' }] };
    roles.putRole('contract', { Policies: [{ PolicyDocument }] });
    logs.createLogGroup('/aws/lambda/dies');
    create(target, 'dies', handler);
    expect((await invoke('dies', {})).payload).toBe(1);
    expect((await invoke('dies', { die: true })).functionError).toBe('Unhandled');
    expect((await invoke('dies', {})).payload).toBe(1);
    await eventually(async () => {
      const { events = [] } = await whole(paginateFilterLogEvents, new CloudWatchLogs(target.client), {
        logGroupName: '/aws/lambda/dies',
      });
      return events.some(({ message }) => message === 'a line');
    });
  });
});

/** @param source an ES module that exports `handler` */
function create({ localAws }: Target, name: string, source: string, timeoutSeconds = 10): void {
  const code = mkdtempSync(join(localAws.context.folder, 'function-'));
  writeFileSync(join(code, 'index.mjs'), source);
  const size = {
    timeoutSeconds,
    memoryMiB: 128,
    storageMiB: 8,
    variables: { TABLE: 'records' },
    runtime: 'nodejs24.x',
  };
  const place = { handler: 'index.handler', roleArn, logGroup: `/aws/lambda/${name}` };
  localAws.services.lambda.createFunction({ name, code, ...place, ...size });
}

/** moto returns the payload of every call. */
async function createInMoto({ client }: Target, FunctionName: string): Promise<void> {
  const withoutDocker = JSON.stringify({ lambda: { use_docker: false } });
  await fetch(`${client.endpoint}/moto-api/config`, { method: 'POST', body: withoutDocker });
  const AssumeRolePolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement: [] });
  await new IAM(client).createRole({ RoleName: 'contract', AssumeRolePolicyDocument });
  // An empty zip archive: only its end record (PKWARE's APPNOTE, 4.3.16).
  const ZipFile = Buffer.from(`504b0506${'00'.repeat(18)}`, 'hex');
  const code = { Code: { ZipFile }, Runtime: 'nodejs22.x', Handler: 'index.handler' } as const;
  await new Lambda(client).createFunction({ FunctionName, Role: roleArn, ...code });
}
