/** Releases that the cluster's bucket does not have come from the etcd project. */
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, jest, test } from '@jest/globals';
import { packTar } from '#storage/dataArchive.ts';
import type { Download } from '../../../agent/host/bucket.ts';
import { createReleases } from '../../../agent/host/releases.ts';
import { type Answer, answerRequests } from '../../fakes/http.ts';
import { newFolder } from '../../folders.ts';

const name = `etcd-v3.5.999-linux-${process.arch === 'arm64' ? 'arm64' : 'amd64'}.tar.gz`;
const official = `https://github.com/etcd-io/etcd/releases/download/v3.5.999/${name}`;
const archive = gzipSync(await buffer(packTar(Readable.from([{ name: 'release/etcd', bytes: 0, content: [] }]))));
const listed = `${createHash('sha256').update(archive).digest('hex')}  ${name}\n`;

function setUp(answer: (url: string) => Answer, download: Download = async () => null, sums = listed) {
  const requests = answerRequests((url) => (url.endsWith('/SHA256SUMS') ? [200, sums] : answer(url)));
  const [folder, log] = [newFolder(), jest.fn()];
  const install = (version = '3.5.999') => createReleases(folder, 'bucket', download, log).install(version);
  return { requests, folder, log, install };
}

test('a release is verified with the list of the project, and its source is logged', async () => {
  const { install, folder, log } = setUp(() => [200, archive]);
  mkdirSync(join(folder, `.3.5.999.${process.pid}`, 'left by an earlier process'), { recursive: true });
  expect(await install()).toBe(join(folder, '3.5.999/etcd'));
  expect(readdirSync(folder, { recursive: true })).toEqual(['3.5.999', '3.5.999/etcd']);
  expect(log.mock.calls).toEqual([['release installed', { version: '3.5.999', from: official }]]);
});

test('a pinned SHA-256 is used instead of the list', async () => {
  const { install, requests } = setUp(() => [200, archive], undefined, listed.replace('3.5.999', '3.5.0'));
  await expect(install('3.5.0')).rejects.toThrow(/expected (864baa04|444e10e6)/);
  expect(requests).toHaveLength(1);
});

test('a release that the list lacks is not installed, and the error names the list', async () => {
  const { install, folder } = setUp(() => [200, archive], undefined, '');
  await expect(install()).rejects.toThrow('v3.5.999/SHA256SUMS: it is not listed');
  expect(readdirSync(folder)).toEqual([]);
});

test('five redirects are followed, also relative ones, but not six', async () => {
  const redirects =
    (count: number) =>
    (url: string): Answer => {
      const step = url === official ? 0 : Number(url.replace('https://storage.invalid/', ''));
      return step === count ? [200, archive] : [302, '', { location: step ? `/${step + 1}` : '//storage.invalid/1' }];
    };
  let count = 6;
  const { install } = setUp((url) => redirects(count)(url));
  await expect(install()).rejects.toThrow('https://storage.invalid/5: HTTP 302');
  count = 5;
  await expect(install()).resolves.toContain('3.5.999/etcd');
});

test.each([
  [300, 'http://storage.invalid/a', 'it redirects to http://storage.invalid, which is not HTTPS'],
  [302, undefined, 'HTTP 302'],
  [400, '/a', 'HTTP 400'],
  [206, '/a', 'HTTP 206'],
])('the status %i with the location %s is not followed', async (status, location, message) => {
  const { install, requests } = setUp(() => [status, '', { location }]);
  await expect(install()).rejects.toThrow(`${official}: ${message})`);
  expect(requests).toHaveLength(2);
});

test.each([
  ['not there', async () => null],
  ['throttled', () => Promise.reject(new Error('throttled'))],
])('if the SHA-256 in the bucket is %s, the download from there is closed', async (message, sum) => {
  const content = Readable.from([archive]);
  const download: Download = async (key) => (key.endsWith('.sha256') ? sum() : content);
  await expect(setUp(() => [404], download).install()).rejects.toThrow(RegExp(`: ${message}.*${official}: HTTP 404`));
  expect(content.destroyed).toBe(true);
});

test('the bucket comes first, has five minutes for the archive, and may have the format of sha256sum', async () => {
  const download = jest.fn<Download>(async (key) => Readable.from([key.endsWith('.sha256') ? listed : archive]));
  const { install, requests } = setUp(() => [404], download);
  await install();
  expect([requests, download.mock.calls.map(([, timeoutMs]) => timeoutMs)]).toEqual([[], [300_000, 10_000]]);
});
