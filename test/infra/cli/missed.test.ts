/** Commands whose execution succeeds without having done what the operator asked. */

import { Readable } from 'node:stream';
import { S3Client } from '@aws-sdk/client-s3';
import { SFNClient } from '@aws-sdk/client-sfn';
import { afterEach, expect, jest, test } from '@jest/globals';
import type { Result } from '../../../infra/cli/operations/execute.ts';
import { mockFunctionsOf } from '../../jest/mocks.ts';
import { partly } from '../../partly.ts';

await mockFunctionsOf(
  import.meta.resolve('../../../infra/cli/operations/execute.ts'),
  import.meta.resolve('../../../infra/cli/shared/outputFile.ts'),
  import.meta.resolve('../../../infra/cli/shared/outputs.ts'),
  import.meta.resolve('../../../tasks/aws/record.ts'),
);
const { execute } = await import('../../../infra/cli/operations/execute.ts');
const { withCluster } = await import('../../../infra/cli/shared/outputs.ts');
const { runCommand } = await import('./terminal.ts');

afterEach(() => void jest.restoreAllMocks());

const time = '2026-12-17T14:02:10.000Z';
/** The fields that the results of these commands need. */
const usual = {
  ...{ oldMembers: [], inUse: [], next: [], pending: [], waitsFor: [], replaced: [], beganAt: time, endedAt: time },
  ...{ clients: { count: 0 }, certificates: '' },
};

/** Returns the exit code, and the text. */
async function run(line: string, fields: object, outcome = '') {
  const output = { ...usual, ...(line.startsWith('rotate ca') ? { waitsFor: undefined } : { steps: [] }), ...fields };
  jest.mocked(execute).mockResolvedValue(partly<Result>({ status: 'SUCCEEDED', outcome, output }));
  jest.mocked(withCluster).mockImplementation((_, work) => work({}));
  jest.spyOn(S3Client.prototype, 'send').mockImplementation(async () => ({ Body: Readable.from([]) }));
  jest.spyOn(SFNClient.prototype, 'send').mockImplementation(async () => ({}));
  const { code, text } = await runCommand(`${line} --yes --stack etcd-etcd`, 'terminal');
  return [code, text];
}

const put = 'restore --prefix /a/ --put --out keys.json';

test.each<[string, object, string?]>([
  ['adopt --confirm etcd', { phase: 'serving', declined: 'Do not stop the old members.' }],
  ['adopt --finish', { phase: 'finished', declined: 'Do not leave etcd running.' }],
  ['adopt --watch earlier', { phase: 'serving', declined: 'Do not stop the old members.' }],
  ['rotate ca', { waitsFor: 'clients' }],
  ['rotate --reason kernel', { remaining: ['i-1'] }],
  ['maintain', { steps: ['replace i-1'] }, 'Work left for the next window'],
  [put, { keys: 0, put: { written: 0, skipped: 0 } }],
  [put, { keys: 2, put: { written: 0, skipped: 2 } }],
])('%s exits with 1 after %j, and says what not to do', async (line, output, outcome = undefined) => {
  expect(await run(line, output, outcome)).toEqual([1, expect.stringContaining('Do not ')]);
});

test.each<[string, object, string?]>([
  ['adopt', { phase: 'serving' }],
  ['adopt --confirm etcd', { phase: 'adopted' }],
  ['adopt --confirm etcd --dry-run', { steps: [] }],
  ['rotate ca', { verdict: 'moved' }],
  ['rotate --reason kernel', { remaining: [] }],
  ['maintain --dry-run', { steps: ['replace i-1'] }, 'Nothing changed'],
  [put, { keys: 2, put: { written: 0, unchanged: 1, skipped: 1 } }],
  [`${put} --dry-run`, { keys: 0, put: { written: 0, skipped: 0, dryRun: true } }],
  ['restore --prefix /a/ --out keys.json', { keys: 0 }],
])('%s exits with 0 after %j', async (line, output, outcome = undefined) => {
  expect((await run(line, output, outcome))[0]).toBe(0);
});
