import { hash } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { afterAll, afterEach, beforeAll, beforeEach, expect, jest, test } from '@jest/globals';
import { ownArch } from '../../../agent/clients/officialReleases.ts';
import * as task from '../../../tasks/steps/storeRelease.ts';
import { stubVariable, unstubVariables } from '../../environment.ts';
import { nameArchive, useGitHub } from '../../releases/gitHub.ts';
import { openTasksAws, type TasksAws } from '../localTasks.ts';

/** A version without a pinned SHA-256. */
const version = '3.5.999';
const bucket = 'releases-of-etcd';
const keyOf = (arch: string, of = version) => `releases/${nameArchive(of, arch)}`;
const gitHub = useGitHub();
let aws: TasksAws;

beforeAll(async () => {
  aws = await openTasksAws({ BUCKET: bucket });
});
afterAll(() => aws.close());

const store = () => aws.localAws.services.s3.store;
const stored = () => store().list(bucket, '', '', 100);

beforeEach(() => void store().createBucket(bucket));
afterEach(() => {
  unstubVariables();
  for (const { key } of stored()) store().delete(bucket, key);
});

test('a release is stored once, for both architectures', async () => {
  gitHub.publish(version, 'etcd');
  const keys = [keyOf('amd64'), keyOf('arm64')];
  expect(await task.handler({ version })).toEqual({ stored: keys });
  expect(stored().map(({ key }) => key)).toEqual(keys.flatMap((key) => [key, `${key}.sha256`]));
  const sum = store().get(bucket, `${keys[0]}.sha256`);
  expect(sum && (await text(store().read(sum)))).toBe(hash('sha256', 'etcd'));
  gitHub.files.clear();
  expect(await task.handler({ version })).toEqual({ stored: [] });
});

test('a release without support for arm64 is stored for amd64 only', async () => {
  gitHub.publish('3.3.999');
  expect(await task.handler({ version: '3.3.999' })).toEqual({ stored: [keyOf('amd64', '3.3.999')] });
});

test('only the architecture of the members is required, and the other one does not stand in for it', async () => {
  const warn = jest.spyOn(console, 'warn').mockImplementation(() => {});
  gitHub.publish(version);
  gitHub.files.set(`v${version}/${nameArchive(version, 'arm64')}`, 'planted');
  expect(await task.handler({ version })).toEqual({ stored: [keyOf('amd64')] });
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('arm64'));
  stubVariable('MEMBER_ARCH', 'arm64');
  await expect(task.handler({ version })).rejects.toThrow(`${version} for arm64`);
  gitHub.publish(version);
  expect(await task.handler({ version })).toEqual({ stored: [keyOf('arm64')] });
});

test('what only the functions lack is stored by a later task', async () => {
  const warn = jest.spyOn(console, 'warn').mockImplementation(() => {});
  const ofMembers = ownArch === 'amd64' ? 'arm64' : 'amd64';
  stubVariable('MEMBER_ARCH', ofMembers);
  gitHub.publish(version, 'etcd', [ofMembers]);
  expect(await task.handler({ version })).toEqual({ stored: [keyOf(ofMembers)] });
  expect(warn).toHaveBeenCalledWith(expect.stringContaining(ownArch));
  gitHub.publish(version);
  expect(await task.handler({ version })).toEqual({ stored: [keyOf(ownArch)] });
});

test('a single failure of GitHub is retried, and a lasting one lets the state machine try again later', async () => {
  gitHub.publish(version);
  gitHub.faults.set('github.com', (response) => response.writeHead(503).end());
  await expect(task.handler({ version })).rejects.toMatchObject({
    name: 'ReleaseNotReachable',
    message: expect.stringContaining('SHA256SUMS: HTTP 503'),
  });
  gitHub.faults.set('github.com', (response) => {
    gitHub.faults.clear();
    response.destroy();
  });
  expect((await task.handler({ version })).stored).toHaveLength(2);
});

test.each([
  ['another content', version, nameArchive(version), `is ${hash('sha256', 'planted')}`],
  ['no SHA-256', version, 'SHA256SUMS', 'SHA256SUMS: it is not listed'],
  ['no SHA256SUMS', '3.2.32', '', 'v3.2.32/SHA256SUMS: HTTP 404'],
  ['a pin, and another content in SHA256SUMS', '3.5.21', '', 'not adddda4b'],
  ['only a pin, and another content', '2.3.7', '', 'not ab102d27'],
])('a release with %s is rejected and not stored', async (_what, of, planted, reason) => {
  gitHub.publish(of);
  gitHub.files.set(`v${of}/${planted}`, 'planted');
  await expect(task.handler({ version: of })).rejects.toMatchObject({
    name: 'ReleaseUnavailable',
    message: expect.stringContaining(reason),
  });
  expect(stored()).toEqual([]);
});

test('a check names all missing releases, and stores none', async () => {
  gitHub.publish(version);
  await expect(task.requireObtainable([version, '3.1.19', '3.5.998'])).rejects.toThrow(/^etcd 3.1.19 .*etcd 3.5.998 /);
  expect(stored()).toEqual([]);
});
