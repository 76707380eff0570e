/** The installation of releases with real sockets: the local metadata service, signed calls, and a bucket over HTTP. */

import { fail } from 'node:assert';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs, { mkdirSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import https from 'node:https';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { type Aws, createAws } from '../../../agent/clients/aws/aws.ts';
import { createMetadata, type Metadata } from '../../../agent/clients/aws/metadata.ts';
import { createReleases, installedVersions, removeReleasesBut } from '../../../agent/host/releases.ts';
import { bucketKeys } from '../../../agent/protocol.ts';
import type { Instance } from '../../../infra/local/aws/ec2/instance.ts';
import { metadataPort, startMetadata } from '../../../infra/local/aws/ec2/metadata.ts';
import { replace } from '../../fakes/builtins.ts';
import { newFolder } from '../../folders.ts';
import { ownAddress } from '../../loopback.ts';
import { partly } from '../../partly.ts';

const address = ownAddress(4);
const arch = process.arch === 'arm64' ? 'arm64' : 'amd64';
/** No official release has this number, so the product has no checksum of its own for it. */
const version = '3.5.999';
const key = bucketKeys.etcdRelease(version, arch);
let objects: Map<string, Buffer>;
let requests: IncomingMessage[];
let s3: Server;
let imds: Server;
let metadata: Metadata;
let aws: Aws;
let folder: string;

beforeAll(async () => {
  const instance = partly<Instance>({ instanceId: 'i-1', address, zone: 'eu-west-1a', roleName: 'member' });
  const credentials = () => ({ accessKeyId: 'ASIA1', secretAccessKey: 's', sessionToken: 'session' });
  imds = await startMetadata({ region: 'eu-west-1', instance: () => instance, credentials });
  s3 = createServer((request, response) => {
    requests.push(request);
    const found = objects.get(request.url?.split('?')[0] ?? '');
    response.writeHead(found === undefined ? 403 : 200).end(found ?? '<Error><Code>AccessDenied</Code></Error>');
  });
  await new Promise<void>((resolve) => s3.listen(4566, address, resolve));
  metadata = createMetadata(`http://${address}:${metadataPort}`, 'none');
  aws = createAws(metadata, 'eu-west-1', `http://${address}:4566`);
});
afterAll(async () => {
  for (const server of [s3, imds]) {
    await new Promise((resolve) => server.close(resolve).closeAllConnections());
  }
});
beforeEach(() => {
  objects = new Map();
  requests = [];
  folder = newFolder();
  // The agent tries GitHub after the bucket.
  replace(https, 'request', () => fail('GitHub is unreachable'));
});

/** Publishes an archive with the layout of the etcd project, whose programs are small scripts. */
function publish(sha256?: string, programs = ['etcd', 'etcdutl']): void {
  const work = newFolder();
  const name = `etcd-v${version}-linux-${arch}`;
  mkdirSync(join(work, name));
  for (const program of programs)
    writeFileSync(join(work, name, program), `#!/bin/sh\necho ${program}\n`, { mode: 0o755 });
  execFileSync('tar', ['-czf', join(work, 'archive'), '-C', work, name]);
  const archive = readFileSync(join(work, 'archive'));
  objects.set(`/releases/${key}`, archive);
  objects.set(
    `/releases/${key}.sha256`,
    Buffer.from(`${sha256 ?? createHash('sha256').update(archive).digest('hex')}\n`),
  );
}

const releases = () =>
  createReleases(
    folder,
    'releases',
    (key, timeoutMs) => aws.object('releases', key, timeoutMs),
    () => {},
  );

describe('a release', () => {
  test('is downloaded with the role of the instance, verified and installed', async () => {
    publish();
    const path = await releases().install(version);
    expect(path).toBe(join(folder, version, 'etcd'));
    expect(execFileSync(path, { encoding: 'utf8' })).toBe('etcd\n');
    expect(requests[0]?.headers.authorization).toMatch(
      /^AWS4-HMAC-SHA256 Credential=ASIA1\/\d{8}\/eu-west-1\/s3\/aws4_request/,
    );
    expect(requests[0]?.headers['x-amz-security-token']).toBe('session');
    objects.clear();
    expect(await releases().install(version)).toBe(path);
    expect(releases().installed(version)).toBe(path);
  });

  test('installs the tools that its archive contains', async () => {
    publish();
    expect(releases().tool(version, 'etcdutl')).toBeNull();
    await releases().install(version);
    const etcdutl = releases().tool(version, 'etcdutl');
    expect(etcdutl).toBe(join(folder, version, 'etcdutl'));
    expect(execFileSync(etcdutl ?? '', { encoding: 'utf8' })).toBe('etcdutl\n');
    expect(releases().tool(version, 'etcdctl')).toBeNull();
    expect(releases().tool('3.5.998', 'etcdutl')).toBeNull();
  });

  test('without a SHA-256 in the bucket is unavailable', async () => {
    publish();
    objects.delete(`/releases/${key}.sha256`);
    await expect(releases().install(version)).rejects.toMatchObject({
      name: 'ReleaseUnavailable',
      message: expect.stringContaining(`s3://releases/${key}: not there`),
    });
    expect(readdirSync(folder)).toEqual([]);
  });

  test.each([
    ['a wrong SHA-256', () => publish('0'.repeat(64)), 'expected 0000'],
    ['no etcd in its archive', () => publish(undefined, ['etcdutl']), 'contains no etcd'],
    ['no archive', () => {}, 'not there'],
    ['an invalid archive', () => publishBytes(), 'tar'],
  ])('with %s is not installed', async (_what, prepare, message) => {
    prepare();
    await expect(releases().install(version)).rejects.toMatchObject({
      name: 'ReleaseUnavailable',
      message: expect.stringContaining(message),
    });
    expect(readdirSync(folder)).toEqual([]);
  });

  test('counts as installed only with its binary, and replaces a folder without one', async () => {
    for (const name of [version, '.3.6.0.1']) mkdirSync(join(folder, name, 'Documentation'), { recursive: true });
    writeFileSync(join(folder, '.3.6.0.1', 'etcd'), '');
    expect(installedVersions(folder)).toEqual([]);
    publish();
    await releases().install(version);
    expect(installedVersions(folder)).toEqual([version]);
  });

  test.each(['etcd', 'etcdutl'])('is installed again if a power cut has emptied %s', async (program) => {
    publish();
    await releases().install(version);
    truncateSync(join(folder, version, program));
    expect([releases().installed(version), installedVersions(folder)]).toEqual([null, []]);
    await releases().install(version);
    expect(execFileSync(join(folder, version, program), { encoding: 'utf8' })).toBe(`${program}\n`);
  });

  test('counts as installed only after its programs were synced', async () => {
    publish();
    const synced: string[] = [];
    const { open } = fs.promises;
    replace(fs.promises, 'open', async (path: string, ...more: []) =>
      Object.assign(await open(path, ...more), {
        sync: async () => void (releases().installed(version) ?? synced.push(basename(path))),
      }),
    );
    await releases().install(version);
    expect(synced).toEqual(expect.arrayContaining(['etcd', 'etcdutl']));
  });

  test('is deleted when it is no longer needed, with what an interrupted installation left', () => {
    // Linux has no process with such a number.
    const [interrupted, installing] = ['.3.5.999.99999999', `.3.6.0.${process.pid}`];
    for (const name of ['3.5.997', '3.5.998', '3.5.999', interrupted, installing]) mkdirSync(join(folder, name));
    expect(removeReleasesBut(folder, ['3.5.998', '3.5.999']).toSorted()).toEqual([interrupted, '3.5.997']);
    expect(readdirSync(folder).toSorted()).toEqual([installing, '3.5.998', '3.5.999']);
  });
});

function publishBytes(): void {
  const bytes = Buffer.from('not an archive');
  objects.set(`/releases/${key}`, bytes);
  objects.set(`/releases/${key}.sha256`, Buffer.from(createHash('sha256').update(bytes).digest('hex')));
}
