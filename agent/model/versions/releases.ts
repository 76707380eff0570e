/**
 * The official release archives, `etcd-vX.Y.Z-linux-ARCH.tar.gz`, and their pinned SHA-256. These pins are the values
 * that other projects have recorded. `npm run releases` adds the others.
 *
 *   2.2.5    kubernetes-sigs/kubespray 72807965a, roles/uploads/defaults/main.yml
 *   2.3.7    kubespray 536454b07, that file; sous-chefs/etcd 5760358, libraries/etcd_installation_binary.rb
 *   2.3.8    sky-uk/merlin 6388de1, e2e/e2e.go
 *   3.0.17   kubespray c60d10405, that file; samsung-cnct/kraken-tools 6e9392c, Dockerfile
 *   3.5.0 to 3.5.33, and 3.6.0 to 3.6.14
 *            kubespray's `etcd_binary_checksums` up to 46dbdd39, without versions that had two different values
 *   3.5.34 to 3.5.37, 3.6.15 to 3.6.18, and 3.7.0 to 3.7.5
 *            kubespray bd87c7f3, `etcd_binary_checksums` in roles/kubespray_defaults/vars/main/checksums.yml
 */
import pinned from './checksums.json' with { type: 'json' };
import { getMinorFacts } from './minors.ts';
import { compareVersions, isSupported } from './versions.ts';

export type Arch = 'amd64' | 'arm64';
export type Checksums = Readonly<Record<Arch, Readonly<Record<string, string>>>>;

const sums: Checksums = pinned;

/** Returns the architectures for which the etcd project supports a release, also one of a future minor. */
export function listArchitectures(version: string): readonly Arch[] {
  return !isSupported(version) || getMinorFacts(version).arm64 ? ['amd64', 'arm64'] : ['amd64'];
}

/**
 * Returns whether a release has SHA256SUMS. etcd's release script writes it from 3.4.1 on (`scripts/release` at that
 * tag). Older minors may have got it since August 2019 (etcd pull request 11087), which only GitHub knows. The last
 * release before 3.2 is from 2018.
 */
export function judgePublishedSums(version: string): 'yes' | 'no' | 'unknown' {
  if (compareVersions(version, '3.4.1') >= 0) return 'yes';
  return compareVersions(version, '3.2.0') >= 0 ? 'unknown' : 'no';
}

/** Returns whether the SHA-256 of a release is known to exist, without a request. */
export function isVerifiable(version: string, arch: Arch): boolean {
  return officialSha256(version, arch) !== null || judgePublishedSums(version) === 'yes';
}

/** Returns the hex SHA-256 of `etcd-vX.Y.Z-linux-ARCH.tar.gz`; null if it is not pinned. */
export function officialSha256(version: string, arch: Arch): string | null {
  return Object.hasOwn(sums[arch], version) ? (sums[arch][version] ?? null) : null;
}

/** Returns the URL of the archive at the etcd project. */
export function officialUrl(version: string, arch: Arch): string {
  return `https://github.com/etcd-io/etcd/releases/download/v${version}/etcd-v${version}-linux-${arch}.tar.gz`;
}

/** Returns the URL of the release's SHA-256 list. */
export function officialSumsUrl(version: string): string {
  return `https://github.com/etcd-io/etcd/releases/download/v${version}/SHA256SUMS`;
}

/** Returns the archive's SHA-256 in that list (format of sha256sum); null if it has none. */
export function findSha256(sums256: string, version: string, arch: Arch): string | null {
  const name = `etcd-v${version}-linux-${arch}.tar.gz`;
  const line = sums256.split('\n').find((candidate) => candidate.trim().split(/\s+\*?/)[1] === name);
  return /^[0-9a-f]{64}(?=\s)/.exec(line ?? '')?.[0] ?? null;
}

/** Returns the versions with a pinned SHA-256 for this architecture. */
export function officialVersions(arch: Arch): readonly string[] {
  return Object.keys(sums[arch]);
}
