/**
 * The official release archives, `etcd-vX.Y.Z-linux-ARCH.tar.gz`, and their pinned SHA-256. Up to 3.5.33 and 3.6.14,
 * the values come from kubespray (kubernetes-sigs/kubespray, the `etcd_binary_checksums` of its history up to commit
 * 46dbdd39), without versions that had two different values. `npm run releases` adds later ones from their SHA256SUMS.
 */
import pinned from './checksums.json' with { type: 'json' };

type Arch = 'amd64' | 'arm64';
export type Checksums = Readonly<Record<Arch, Readonly<Record<string, string>>>>;

const sums: Checksums = pinned;

/** Returns the hex SHA-256 of `etcd-vX.Y.Z-linux-ARCH.tar.gz`; null if it is not pinned. */
export function officialSha256(version: string, arch: Arch): string | null {
  return Object.hasOwn(sums[arch], version) ? (sums[arch][version] ?? null) : null;
}

/** Returns the URL of the archive at the etcd project. */
export function officialUrl(version: string, arch: Arch): string {
  return `https://github.com/etcd-io/etcd/releases/download/v${version}/etcd-v${version}-linux-${arch}.tar.gz`;
}

/** Returns the URL of the release's SHA-256 list, which exists since August 2019 (etcd pull request 11087). */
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
