import { execFileSync, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { type Obstacle, reportMissingReleases } from '#model/versions/missingReleases.ts';
import { officialSha256, officialUrl } from '#model/versions/releases.ts';
import { bucketKeys } from '../../../../agent/protocol.ts';
import { newFolder } from '../../../folders.ts';
import { testIf } from '../../../jest/lifecycle.ts';

const versions = ['3.1.20', '3.2.32'];
const listCommands = (obstacle: Obstacle, missing = versions) =>
  reportMissingReleases(
    missing.map((version) => ({ version, arch: 'amd64', obstacle, detail: '' })),
    'own',
  ).ways?.map(({ command }) => command?.at(-1)) ?? [];

/** A download has its URL as its content, and a bucket is a folder. */
const fakes = `curl() { printf %s "$2" > "$(basename "$2")"; }; aws() { mkdir -p "$4" && cp "$3" "$4"; }`;

testIf(!spawnSync('openssl', ['version']).error)('the pasted command puts each release where agents read it', () => {
  const cwd = newFolder();
  execFileSync('sh', ['-c', [fakes, ...listCommands('noChecksum')].join('\n')], { cwd });
  for (const version of versions) {
    const object = join(cwd, 's3:/own', bucketKeys.etcdRelease(version, 'amd64'));
    expect(readFileSync(object, 'utf8')).toBe(officialUrl(version, 'amd64'));
    expect(readFileSync(`${object}.sha256`, 'utf8').split(' ')[0]).toBe(hash('sha256', readFileSync(object)));
  }
});

test.each(['rejected', 'notPublished'] as const)('no command uploads a release that is %s', (obstacle) => {
  expect(listCommands(obstacle)).toEqual([]);
});

test('the pasted command uploads the pin of a release, and not the SHA-256 of what it has downloaded', () => {
  const [cwd, version] = [newFolder(), '3.6.14'];
  execFileSync('sh', ['-c', [fakes, ...listCommands('unreachable', [version])].join('\n')], { cwd });
  const sum = join(cwd, 's3:/own', `${bucketKeys.etcdRelease(version, 'amd64')}.sha256`);
  expect(readFileSync(sum, 'utf8').trim()).toBe(officialSha256(version, 'amd64'));
});
