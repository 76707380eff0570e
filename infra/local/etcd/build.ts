/**
 * Builds etcd from its Go modules, for machines that cannot download releases. recipes/ pins go.mod and go.sum per
 * version.
 */
import { chmodSync, cpSync, existsSync, mkdtempDisposableSync, readdirSync, renameSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compareVersions, type Minor, parseMinor, parseVersion } from '#model/versions/versions.ts';
import { temporaryAt } from '../../../agent/host/files.ts';
import { isEtcd, type Program } from './cache.ts';
import { overlayFor } from './overlay.ts';
import { runProgram } from './program.ts';
import type { Progress } from './progress.ts';

const recipes = join(import.meta.dirname, 'recipes');
const stubs = join(import.meta.dirname, 'stubs');

/** Returns the versions that can be built, oldest first. */
export function buildableVersions(): readonly string[] {
  return readdirSync(recipes)
    .filter((name) => parseVersion(name) !== null)
    .sort(compareVersions);
}

export function isBuildable(program: Program, version: string): boolean {
  return existsSync(join(recipes, recipeOf(program, version)));
}

function recipeOf(program: Program, version: string): string {
  return program === 'etcd' ? version : `${program}-${version}`;
}

/**
 * Suffix of a minor's files in the cache. It changes when the build changes, so that files of earlier builds are not
 * reused.
 */
const revisions: Readonly<Partial<Record<Minor, string>>> = {
  // Built with `withHttp2Offer`.
  '3.0': '+2',
  // Built with a bbolt that reads files of 3.3, as in the official 3.2.32: a member can be downgraded.
  '3.2': '+2',
};

export function revisionOf(version: string): string {
  return revisions[parseMinor(version) as Minor] ?? '';
}

interface Toolchain {
  readonly go: string;
  readonly module: string;
}

/**
 * etcd 2.x panics at start when built with Go 1.22 (generated codecs). 3.0 to 3.4 need code that Go 1.20 is the last to
 * accept.
 */
function toolchainOf(program: Program, version: string): Toolchain {
  if (compareVersions(version, '3.4.0') < 0) return { go: 'go1.20.14', module: 'github.com/coreos/etcd' };
  if (compareVersions(version, '3.5.0') < 0) return { go: 'go1.20.14', module: 'go.etcd.io/etcd' };
  return { go: 'go1.27.5', module: `go.etcd.io/etcd/${program === 'etcd' ? 'server' : program}/v3` };
}

/** Returns the environment of a build. Builds with the same one share their compiled packages. */
export function goEnvironment(program: Program, version: string): NodeJS.ProcessEnv {
  const { go } = toolchainOf(program, version);
  return { ...process.env, GOTOOLCHAIN: go, GOFLAGS: '-mod=readonly', GOWORK: 'off', CGO_ENABLED: '0' };
}

/**
 * Builds etcd, or one of its tools, into `target`.
 * @throws Error that names what is missing, or contains the compiler's message
 */
export async function buildEtcd(
  program: Program,
  version: string,
  target: string,
  show: (progress: Progress) => void,
): Promise<void> {
  const recipe = recipeOf(program, version);
  if (!isBuildable(program, version)) throw new Error('no recipe for this version');
  const { go, module } = toolchainOf(program, version);
  const env = goEnvironment(program, version);
  const began = Date.now();
  const report = (detail: string, fraction: number | null) =>
    show({
      task: `${program} ${version}`,
      detail: `${detail}, ${Math.round((Date.now() - began) / 1000)} s`,
      fraction,
    });
  await requireGo(go, env, () => report(`downloading ${go}`, null));

  using work = mkdtempDisposableSync(join(tmpdir(), 'etcd-build-'));
  cpSync(stubs, join(work.path, 'stubs'), { recursive: true });
  const cwd = join(work.path, 'recipes', recipe);
  cpSync(join(recipes, recipe), cwd, { recursive: true });
  report('downloading modules', null);
  const overlay = await overlayFor(version, work.path, cwd, env);
  const packages = (await runProgram('go', ['list', ...overlay, '-deps', module], { cwd, env }))
    .trim()
    .split('\n').length;
  let built = 0;
  using fresh = temporaryAt(`${target}.${process.pid}.part`);
  await runProgram(
    'go',
    ['build', '-v', '-trimpath', '-buildvcs=false', '-ldflags=-s -w', ...overlay, '-o', fresh.path, module],
    {
      cwd,
      env,
      onLine: () => report(`building, package ${++built} of at most ${packages}`, Math.min(built / packages, 0.99)),
    },
  );
  if (!(await isEtcd(fresh.path, version, program)))
    throw new Error(`the built binary does not report ${program} ${version}`);
  chmodSync(fresh.path, 0o755);
  renameSync(fresh.path, target);
}

async function requireGo(go: string, env: NodeJS.ProcessEnv, fetching: () => void): Promise<void> {
  const timer = setInterval(fetching, 1_000);
  try {
    const version = (await runProgram('go', ['env', 'GOVERSION'], { env })).trim();
    if (version !== go)
      throw new Error(`the build needs ${go}, which Go 1.27 or newer downloads by itself; found ${version}`);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    throw new Error('the build needs Go 1.27 or newer on the PATH (https://go.dev/doc/install)');
  } finally {
    clearInterval(timer);
  }
}
