/**
 * Packs a release as instances download it: with the layout of the official archive, and its SHA-256. It contains etcd
 * and, from 3.5 on, etcdutl, which an upgrade runs on the instance. It does not contain etcdctl.
 */
import { createHash } from 'node:crypto';
import {
  copyFileSync,
  createReadStream,
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { compareVersions } from '#model/versions/versions.ts';
import { ownArch } from '../../../agent/clients/officialReleases.ts';
import { revisionOf } from './build.ts';
import { cacheFolder, locked, type Program } from './cache.ts';
import { runProgram } from './program.ts';
import { type ResolveOptions, resolveEtcd, resolveEtcdutl } from './resolve.ts';

export interface ReleaseArchive {
  readonly path: string;
  /** Hex. */
  readonly sha256: string;
}

/**
 * Packs the archive once per version and caches it beside the binary. Omits etcdutl if there is neither a recipe nor a
 * reachable official release of it.
 * @throws Fault as resolveEtcd
 */
export async function releaseArchive(version: string, options: ResolveOptions = {}): Promise<ReleaseArchive> {
  const programs = await programsOf(version, options);
  const name = `etcd-v${version}-linux-${ownArch}`;
  // The file name lists the content, so that an archive without etcdutl is not reused once etcdutl is available.
  const content = [name, ...Object.keys(programs).slice(1)].join('+');
  const path = join(cacheFolder(), `${content}${revisionOf(version)}.tar.gz`);
  return locked(`${version}-archive`, async () => {
    if (!existsSync(`${path}.sha256`)) await pack(programs, name, path);
    return { path, sha256: readFileSync(`${path}.sha256`, 'utf8').trim() };
  });
}

type Programs = { readonly etcd: string } & Readonly<Partial<Record<Program, string>>>;

async function programsOf(version: string, options: ResolveOptions): Promise<Programs> {
  const etcd = await resolveEtcd(version, options);
  if (compareVersions(version, '3.5.0') < 0) return { etcd };
  const etcdutl = await resolveEtcdutl(version, options).catch(() => null);
  return etcdutl === null ? { etcd } : { etcd, etcdutl };
}

async function pack(programs: Programs, name: string, path: string): Promise<void> {
  using work = mkdtempDisposableSync(join(tmpdir(), 'etcd-archive-'));
  mkdirSync(join(work.path, name));
  for (const [program, file] of Object.entries(programs)) copyFileSync(file, join(work.path, name, program));
  // The archive is local and short-lived: speed matters more than size.
  await runProgram('tar', ['-czf', `${path}.part`, '-C', work.path, name], { env: { ...process.env, GZIP: '-1' } });
  const hash = createHash('sha256');
  await pipeline(createReadStream(`${path}.part`), hash);
  renameSync(`${path}.part`, path);
  writeFileSync(`${path}.sha256.part`, `${hash.digest('hex')}\n`);
  renameSync(`${path}.sha256.part`, `${path}.sha256`);
}
