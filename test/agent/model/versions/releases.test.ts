import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { findSha256, isVerifiable, officialSha256, officialUrl, officialVersions } from '#model/versions/releases.ts';
import { compareVersions, isSupported } from '#model/versions/versions.ts';
import { defaultEtcdVersion } from '../../../../infra/cdk/settings/settingsSchema.ts';
import { currentReleases, mainReleases } from '../../../etcdVersions.ts';

describe('official releases', () => {
  test.each(['amd64', 'arm64'] as const)('for %s are pinned by a SHA-256 each, oldest first', (arch) => {
    const versions = officialVersions(arch);
    const sums = versions.map((version) => officialSha256(version, arch));
    expect(versions.length).toBeGreaterThan(40);
    expect(versions.every(isSupported)).toBe(true);
    expect([...versions].sort(compareVersions)).toEqual(versions);
    for (const sum of sums) expect(sum).toMatch(/^[0-9a-f]{64}$/);
    expect(new Set(sums).size).toBe(sums.length);
  });

  test('that the README or npm test needs can be verified on x64, and so need no Go', () => {
    const readme = readFileSync(join(import.meta.dirname, '../../../../README.md'), 'utf8');
    const named = readme.match(/\b[23]\.\d\.\d+\b/g) ?? [];
    expect(named.length).toBeGreaterThan(0);
    const needed = [...named, ...mainReleases, defaultEtcdVersion, '2.3.7'];
    expect(needed.filter((version) => !isVerifiable(version, 'amd64'))).toEqual([]);
  });

  test.each(['amd64', 'arm64'] as const)('that are the default of a minor from 3.5 on are pinned for %s', (arch) => {
    const defaults = [...currentReleases, defaultEtcdVersion];
    expect(defaults.filter((version) => officialSha256(version, arch) === null)).toEqual([]);
  });

  test('are never the same for both architectures', () => {
    for (const version of officialVersions('arm64'))
      expect(officialSha256(version, 'arm64')).not.toBe(officialSha256(version, 'amd64'));
  });

  test('without a pinned SHA-256 are unknown', () => {
    for (const version of ['3.5.999', '', 'toString', '__proto__'])
      expect(officialSha256(version, 'amd64')).toBeFalsy();
  });

  test('that are not pinned are verified by the SHA256SUMS of the release', () => {
    const sum = 'a'.repeat(64);
    const file = `${'b'.repeat(64)}  etcd-v3.7.4-linux-arm64.tar.gz\n${sum}  etcd-v3.7.4-linux-amd64.tar.gz\n`;
    expect(findSha256(file, '3.7.4', 'amd64')).toBe(sum);
    expect(findSha256(file.replaceAll('  ', ' *'), '3.7.4', 'amd64')).toBe(sum);
    expect(findSha256(file, '3.7.2', 'amd64')).toBeNull();
    expect(findSha256('<html>etcd-v3.7.4-linux-amd64.tar.gz', '3.7.4', 'amd64')).toBeNull();
  });

  test('have a URL on GitHub', () => {
    expect(officialUrl('3.5.21', 'arm64')).toBe(
      'https://github.com/etcd-io/etcd/releases/download/v3.5.21/etcd-v3.5.21-linux-arm64.tar.gz',
    );
  });
});
