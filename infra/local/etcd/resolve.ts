/**
 * Finds a version of etcd and its tools: in the cache, in a folder or on the PATH, as an official release, or by a
 * build from the Go modules.
 */
import { copyFileSync, existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '#model/reports/faults.ts';
import { describeMissingRelease, type MissingRelease } from '#model/versions/missingReleases.ts';
import { officialUrl } from '#model/versions/releases.ts';
import { buildableVersions, buildEtcd, isBuildable, revisionOf } from './build.ts';
import { cacheFolder, isEtcd, locked, type Program } from './cache.ts';
import { fetchOfficial } from './official.ts';
import type { Progress } from './progress.ts';

export type { Progress } from './progress.ts';

export interface ResolveOptions {
  readonly onProgress?: (progress: Progress) => void;
}

/**
 * Returns the path of an etcd binary that reports this version. Copies binaries from elsewhere into the cache.
 * @throws Fault `ReleaseUnavailable` with the attempts and what to install
 */
export function resolveEtcd(version: string, options: ResolveOptions = {}): Promise<string> {
  return resolveProgram('etcd', version, options);
}

/** The newest with a recipe, so that it is also available without GitHub. */
export const etcdctlVersion = '3.5.36';

/** Returns the path of etcdctl, from recipes/ or an official release. Throws as resolveEtcd. */
export function resolveEtcdctl(options: ResolveOptions = {}): Promise<string> {
  return resolveProgram('etcdctl', etcdctlVersion, options);
}

/** Returns the path of etcdutl (3.5 and later), from recipes/ or an official release. Throws as resolveEtcd. */
export function resolveEtcdutl(version: string, options: ResolveOptions = {}): Promise<string> {
  return resolveProgram('etcdutl', version, options);
}

/** Returns the path in the cache, whether or not the file exists. */
export function cachePath(program: Program, version: string): string {
  return join(cacheFolder(), `${program}-${version}${revisionOf(version)}`);
}

async function resolveProgram(
  program: Program,
  version: string,
  { onProgress = () => {} }: ResolveOptions,
): Promise<string> {
  const name = `${program}-${version}`;
  const cached = cachePath(program, version);
  if (existsSync(cached)) return cached;
  return locked(program === 'etcd' ? version : name, async () => {
    // Another process may have cached it while this one waited for the lock.
    if (existsSync(cached)) return cached;
    if (await copyFromFolders(program, version, cached)) return cached;
    const missing = await fetchOfficial(program, version, cached, onProgress);
    if (missing === null) return cached;
    await buildEtcd(program, version, cached, onProgress).catch(({ message }: Error) => {
      const tried = [
        `ETCD_BINARIES and PATH: no ${program} of this version`,
        `official release: ${describeMissingRelease(missing)}`,
        `build from the Go modules: ${message}`,
      ];
      const remedies = listRemedies(program, missing).join(', or ');
      throw new Fault(
        'ReleaseUnavailable',
        `${program} ${version} is not on this machine. Tried:\n  ${tried.join('\n  ')}\nTo fix this, ${remedies}`,
      );
    });
    return cached;
  });
}

/** Returns only the ways that can lead to this release. */
function listRemedies(program: Program, { version, arch, obstacle }: MissingRelease): readonly string[] {
  const remedies: string[] = [];
  if (obstacle === 'unreachable')
    remedies.push('allow downloads from github.com and *.githubusercontent.com (a proxy belongs in HTTPS_PROXY)');
  if (isBuildable(program, version)) remedies.push('install Go 1.27 or newer, with access to its module proxy');
  else if (obstacle === 'notPublished')
    remedies.push(`choose a published version, or one that Go can build (${buildableVersions().join(', ')})`);
  const source = obstacle === 'noChecksum' ? ` from ${officialUrl(version, arch)}` : '';
  return [
    ...remedies,
    `put the binary${source} into a folder as ${program}-${version}, and set ETCD_BINARIES to that folder`,
  ];
}

/** Returns false if neither `ETCD_BINARIES` nor the PATH has the program. */
async function copyFromFolders(program: Program, version: string, target: string): Promise<boolean> {
  const own = process.env.ETCD_BINARIES;
  const folders = [...(own ? [own] : []), ...(process.env.PATH ?? '').split(':').filter(Boolean)];
  for (const file of folders.flatMap((folder) => [join(folder, `${program}-${version}`), join(folder, program)])) {
    if (!existsSync(file) || !(await isEtcd(file, version, program))) continue;
    copyFileSync(file, `${target}.part`);
    renameSync(`${target}.part`, target);
    return true;
  }
  return false;
}
