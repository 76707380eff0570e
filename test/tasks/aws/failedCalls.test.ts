/** Which failures make a region silent. The real SDK calls servers that fail as AWS does. */
import dns from 'node:dns';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { errorText } from '../../../infra/cli/shared/exit.ts';
import { clearAccountCaches } from '../../../tasks/aws/clients.ts';
import { listGroups } from '../../../tasks/aws/group.ts';
import { listInstances } from '../../../tasks/aws/instances.ts';
import { namePassingError } from '../../../tasks/aws/passingErrors.ts';
import { unlessSilent } from '../../../tasks/aws/silentRegion.ts';
import { formOf, hangUp, mockAws, type Reply, xml } from '../../agent/clients/aws/mockAws.ts';
import { savedEnvironment } from '../../environment.ts';
import { runCommand } from '../../infra/cli/terminal.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';

const [home, far] = ['eu-west-1', 'eu-north-1'];
const ofEc2 = (status: number, code: string): Reply => [status, xml('Response/Errors/Error/Code', code)];
const ofQuery = (status: number, code: string): Reply => [status, xml('ErrorResponse/Error/Code', code)];
const throttled = ofEc2(503, 'RequestLimitExceeded');
let deadline: AbortController;
let hasDeadline: boolean;
/** The SDK's own limit for a request of credentials (`CREDENTIAL_REQUEST_TIMEOUT` of `@aws-sdk/core`). */
const credentialsWithinMs = 60_000;
const hang: Reply = () => deadline.abort();

beforeEach(() => {
  onTestFinished(savedEnvironment());
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
  const keys = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret', AWS_EC2_METADATA_DISABLED: 'true' };
  Object.assign(process.env, { ...keys, AWS_REGION: home, REGIONS: `${home},${far}` });
  clearAccountCaches();
  deadline = new AbortController();
  hasDeadline = false;
  jest.spyOn(AbortSignal, 'timeout').mockImplementation((ms) => {
    if (ms === credentialsWithinMs) return new AbortController().signal;
    hasDeadline = true;
    return deadline.signal;
  });
  // The SDK's pauses become 0.
  jest.spyOn(Math, 'random').mockReturnValue(0);
});
afterEach(() => void jest.restoreAllMocks());

async function serve(replies: readonly Reply[], variable = 'AWS_ENDPOINT_URL') {
  const { host, received } = await mockAws(replies);
  process.env[variable] = `http://${host}`;
  return received;
}

/** Returns `silent`, or the name by which a state knows the error. */
function judge(region = far): Promise<string> {
  return unlessSilent(listInstances(region, {})).then(
    (instances) => (instances === null ? 'silent' : 'answered'),
    (error: Error) => namePassingError(error).name,
  );
}

test.each<[string, readonly Reply[], string]>([
  ['hangs', [hang], 'silent'],
  ['closes connections', [hangUp], 'silent'],
  ['fails', [ofEc2(500, 'InternalError')], 'silent'],
  ['fails with a rare status and no document', [[507, 'full']], 'silent'],
  ['fails, and then hangs', [ofEc2(503, 'Unavailable'), hang], 'silent'],
  ['throttles', [throttled], 'RequestLimitExceeded'],
  ['throttles with a status alone', [[429]], 'AwsUnavailable'],
  ['throttles, and then hangs', [throttled, hang], 'RequestLimitExceeded'],
  ['throttles, and then closes connections', [throttled, hangUp], 'RequestLimitExceeded'],
  ['throttles, and then denies', [throttled, ofEc2(403, 'UnauthorizedOperation')], 'UnauthorizedOperation'],
  ['rejects the credentials', [ofEc2(401, 'AuthFailure')], 'AuthFailure'],
  [
    'rejects the time of a signature',
    [
      [
        403,
        xml('Response/Errors/Error', xml('Code', 'InvalidSignatureException'), xml('Message', 'Signature expired')),
      ],
    ],
    'InvalidSignatureException',
  ],
])('a region that %s', async (_, replies, expected) => {
  await serve(replies);
  expect(await judge()).toBe(expected);
});

test.each(['ResourceContention', 'ServiceLinkedRoleFailure'])(
  'a region whose Auto Scaling answers with %s is not silent, and the state retries',
  async (code) => {
    await serve([ofQuery(500, code)]);
    const failure = await unlessSilent(listGroups(far, {})).catch(namePassingError);
    expect(failure).toMatchObject({ name: 'AwsUnavailable' });
  },
);

test('a region is not silent if the deadline passes in the pause after throttling', async () => {
  const received = await serve([throttled]);
  jest.mocked(Math.random).mockImplementation(() => {
    if (received.length > 0) setImmediate(() => deadline.abort());
    return 0.9;
  });
  expect(await judge()).toBe('RequestLimitExceeded');
});

test.each([
  ['ENOTFOUND', 'silent', 'AwsUnavailable'],
  ['EBUSY', 'silent', 'AwsUnavailable'],
  ['EAI_FAIL', 'silent', 'AwsUnavailable'],
  ['EMFILE', 'Error', 'Error'],
])('a name that fails to resolve with %s is %s in a far region, and %s at home', async (code, ...expected) => {
  process.env.AWS_ENDPOINT_URL = 'http://localhost:1';
  const error = () => Object.assign(new Error(`getaddrinfo ${code}`), { code, syscall: 'getaddrinfo' });
  const lookUp = (_: string, __: object, done: (error: Error) => void) => setImmediate(done, error());
  jest.spyOn(dns, 'lookup').mockImplementation(lookUp as never);
  expect([await judge(far), await judge(home)]).toEqual(expected);
});

describe('a profile that assumes a role', () => {
  const keys = [xml('AccessKeyId', 'role'), xml('SecretAccessKey', 'secret'), xml('SessionToken', 'token')];
  const assumed = xml('AssumeRoleResponse/AssumeRoleResult/Credentials', ...keys);

  function useProfile(...lines: string[]): void {
    const folder = mkdtempSync(join(tmpdir(), 'profile-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'config');
    const user = ['[profile user]', 'aws_access_key_id=id', 'aws_secret_access_key=secret'];
    const role = ['[profile role]', 'role_arn=arn:aws:iam::123456789012:role/read', 'source_profile=user'];
    writeFileSync(file, [...user, ...role, ...lines].join('\n'));
    delete process.env.AWS_ACCESS_KEY_ID;
    Object.assign(process.env, { AWS_PROFILE: 'role', AWS_CONFIG_FILE: file, AWS_SHARED_CREDENTIALS_FILE: file });
  }

  const runStatus = () => runCommand(`status --stack etcd --region ${far}`, 'pipe').then(String, errorText);

  test.each<[string, Reply]>([
    ['closes connections', hangUp],
    ['fails', ofQuery(503, 'ServiceUnavailable')],
  ])('does not make a far region silent if STS in the home region %s', async (_, reply) => {
    useProfile(`region=${home}`);
    const [atSts, inFar] = [await serve([reply], 'AWS_ENDPOINT_URL_STS'), await serve([[200]])];
    expect(await judge()).toBe('CredentialsProviderError');
    const printed = await runStatus();
    expect(printed).not.toContain(`${far} does not answer`);
    expect(printed).toMatch(/STS.*profile/);
    expect([new Set(atSts.map((request) => formOf(request).region)), inFar]).toEqual([new Set([home]), []]);
  });

  test('is not told to change its policy if it may not assume the role', async () => {
    useProfile();
    await serve([ofQuery(403, 'AccessDenied')]);
    expect(await runStatus()).toMatch(/--profile NAME or AWS_PROFILE$/);
  });

  test('does not make a far region silent if STS is slower than the deadline', async () => {
    useProfile(`region=${home}`);
    await serve([[200, xml('DescribeInstancesResponse')]]);
    const late: Reply = (response) => {
      if (hasDeadline) deadline.abort();
      response.end(assumed);
    };
    await serve([late], 'AWS_ENDPOINT_URL_STS');
    expect(await judge()).toBe('answered');
  });

  test('finds a lost far region silent, although it names no region for STS', async () => {
    useProfile();
    await serve([(response, request) => (formOf(request).region === far ? response.destroy() : response.end(assumed))]);
    expect(await judge()).toBe('silent');
  });
});
