/** Pins the SHA-256 of etcd's official archives. */
import { readFileSync, writeFileSync } from 'node:fs';
import { type Checksums, findSha256, officialSumsUrl } from '#model/versions/releases.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { download } from '../../tasks/aws/officialReleases.ts';

const architectures = ['amd64', 'arm64'] as const;
const downloadTimeoutMs = 60_000;

const readChecksums = (file: string): Checksums => JSON.parse(readFileSync(file, 'utf8'));

/** Returns the releases that lack the checksum of an architecture in the file. */
export function listUnpinned(file: string, releases: readonly string[]): readonly string[] {
  const pinned = readChecksums(file);
  return releases.filter((release) => architectures.some((arch) => pinned[arch][release] === undefined));
}

/**
 * Adds the checksums that the etcd project publishes for a release to the file. It never changes a pinned one.
 * @throws Error if one of them cannot be read. The file is unchanged then
 */
export async function pinChecksums(file: string, release: string): Promise<void> {
  const url = officialSumsUrl(release);
  const published = String(await download(url, AbortSignal.timeout(downloadTimeoutMs)));
  const pinned = { ...readChecksums(file) };
  for (const arch of architectures) {
    const sha256 = findSha256(published, release, arch);
    if (sha256 === null) throw new Error(`${url} has no SHA-256 for ${arch}`);
    const entries = Object.entries({ [release]: sha256, ...pinned[arch] });
    pinned[arch] = Object.fromEntries(entries.sort(([a], [b]) => compareVersions(a, b)));
  }
  writeFileSync(file, `${JSON.stringify(pinned, null, 2)}\n`);
}
