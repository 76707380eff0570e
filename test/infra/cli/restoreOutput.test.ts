/** Where the result of `restore` goes in a script. */
import { Readable } from 'node:stream';
import { S3Client } from '@aws-sdk/client-s3';
import { afterEach, expect, jest, test } from '@jest/globals';
import { summarizeKeys } from '../../../tasks/recovery/decide/keysSummary.ts';
import { mockFunctionsOf } from '../../jest/mocks.ts';
import { partly } from '../../partly.ts';

await mockFunctionsOf(
  import.meta.resolve('../../../infra/cli/executions/nested.ts'),
  import.meta.resolve('../../../infra/cli/executions/start.ts'),
  import.meta.resolve('../../../infra/cli/shared/outputFile.ts'),
  import.meta.resolve('../../../infra/cli/shared/outputs.ts'),
  import.meta.resolve('../../../tasks/cluster/readPauses.ts'),
);
const { SFNClient } = await import('@aws-sdk/client-sfn');
const { followNested } = await import('../../../infra/cli/executions/nested.ts');
const { executionOf, findExecution } = await import('../../../infra/cli/executions/start.ts');
const { parse } = await import('../../../infra/cli/operations/command.ts');
const { save } = await import('../../../infra/cli/shared/outputFile.ts');
const { withCluster } = await import('../../../infra/cli/shared/outputs.ts');
const { readPauseWarnings } = await import('../../../tasks/cluster/readPauses.ts');

afterEach(() => void jest.restoreAllMocks());

const secret = btoa('secret');

/** @param output of the execution; null: the command loses sight of it */
async function run(line: string, output: object | null) {
  const printed = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    jest.spyOn(process[name], 'write').mockImplementation((text) => {
      printed[name] += text;
      return true;
    });
  jest.mocked(save).mockClear();
  jest.mocked(withCluster).mockImplementation((_, work) => work({ RestoreKeysArn: 'arn' }));
  jest.mocked(readPauseWarnings).mockResolvedValue([]);
  jest.mocked(executionOf).mockResolvedValue({ arn: 'arn:first', startedAtMs: 0 });
  jest.mocked(findExecution).mockResolvedValue({ arn: 'arn:first', startedAtMs: 0 });
  jest.mocked(followNested).mockImplementation(async () => {
    if (output === null) throw new Error('no network');
    return partly({ status: 'SUCCEEDED' });
  });
  jest.spyOn(SFNClient.prototype, 'send').mockImplementation(async () => ({ output: JSON.stringify(output) }));
  const file = `{"kvs":[\n{"key":"YQ==","value":"${secret}"}\n],"count":1}\n`;
  jest.spyOn(S3Client.prototype, 'send').mockImplementation(async () => ({ Body: Readable.from([file]) }));
  const code = await Promise.resolve(parse(line.split(' '), 'restore').run()).catch(() => null);
  jest.restoreAllMocks();
  return { code, ...printed, files: jest.mocked(save).mock.calls.map(([, name]) => name) };
}

const read = { keys: 1, at: '2026-12-17T14:02:10.000Z' };
const written = { ...read, put: { written: 1, skipped: 0 } };
const compared = { ...read, put: { written: 0, skipped: 0, dryRun: true } };

test.each([
  ['--key a --put', written],
  ['--key a --put --dry-run', compared],
  ['--key a --dry-run', compared],
  ['--watch first', written],
])('restore %s prints values only with --values', async (line, output) => {
  for (const json of ['', ' --json']) {
    const { code, stdout, stderr } = await run(line + json, output);
    expect([code, stdout + stderr]).toEqual([0, expect.not.stringContaining(secret)]);
    expect((await run(`${line}${json} --values`, output)).stdout).toContain(secret);
    expect((await run(`${line}${json} --out keys.json`, output)).files).toEqual(['keys.json']);
  }
  expect(JSON.parse((await run(`${line} --json`, output)).stdout)).toMatchObject({ output });
});

test.each([
  [{ written: 1, skipped: 1, skippedKeys: ['/named'] }, 0, '--with-leases'],
  [{ written: 0, skipped: 2, skippedKeys: ['/named'] }, 1, '--with-leases'],
  [{ written: 1, skipped: 0, tooLarge: 1, tooLargeKeys: ['/named'], neededRequestBytes: 1_600_000 }, 1, '1600000'],
  [{ written: 1, skipped: 0, tooLarge: 1, tooLargeKeys: ['/named'] }, 1, '#keys-that-are-too-large'],
])('after %j, restore names the skipped key, exits with %i, and points to %s', async (put, exitCode, advice) => {
  const output = summarizeKeys(partly({ ...read, keys: 2, put: { created: put.written, ...put } }));
  const { code, stderr } = await run('--prefix / --put', output);
  expect([code, stderr.includes('/named'), stderr.includes(advice)]).toEqual([exitCode, true, true]);
});

test('--with-leases is not advised if it was set', async () => {
  const put = { written: 0, created: 0, skipped: 1, withLeases: true } as const;
  const { code, stderr } = await run('--prefix / --put --with-leases', summarizeKeys(partly({ ...read, put })));
  expect([code, stderr]).toEqual([1, expect.not.stringContaining('--with-leases')]);
});

test('a restore that only reads gives a script the values', async () => {
  expect(JSON.parse((await run('--key a', read)).stdout).kvs).toEqual([{ key: 'YQ==', value: secret }]);
});

test.each([
  ['--key a --out keys.json', read],
  ['--key a --out=-keys.json --json', read],
  ['--key a --put --values --json', written],
  ['--snapshot etcd.db', { at: read.at, bytes: 1, etcdVersion: '3.6.0' }],
])('the command that watches restore %s again has the same result', async (line, output) => {
  const [, again = ''] = /npx etcd-appliance restore (.*)/.exec((await run(line, null)).stderr) ?? [];
  expect(again).toContain('--watch first');
  const { code, stdout, files } = await run(line, output);
  expect(await run(again, output)).toMatchObject({ code, stdout, files });
});
