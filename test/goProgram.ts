/** Builds programs with etcd's Go client. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { goEnvironment } from '../infra/local/etcd/build.ts';
import { cacheFolder, locked } from '../infra/local/etcd/cache.ts';
import { runProgram } from '../infra/local/etcd/program.ts';
import { etcdctlVersion } from '../infra/local/etcd/resolve.ts';

/** Returns why no program can be built on this machine; null if one can. */
export function whyNoGo(): string | null {
  return spawnSync('go', ['version']).status === 0 ? null : 'Go 1.27 or newer is not on the PATH';
}

/**
 * Returns the path of the program, which is built unless it is cached.
 * @param sources by file name
 */
export async function goProgram(sources: Readonly<Record<string, string>>): Promise<string> {
  const hash = createHash('sha256').update(JSON.stringify(sources)).digest('hex').slice(0, 12);
  const program = join(cacheFolder(), `go-client-${etcdctlVersion}-${hash}`);
  await locked('go-client', async () => {
    if (existsSync(program)) return;
    const why = whyNoGo();
    if (why !== null) throw new Error(`the Go client cannot be built: ${why}`);
    const cwd = mkdtempSync(join(tmpdir(), 'go-client-'));
    // With the modules and options of etcdctl, a build reuses its compiled packages.
    cpSync(join(import.meta.dirname, `../infra/local/etcd/recipes/etcdctl-${etcdctlVersion}`), cwd, {
      recursive: true,
    });
    for (const [name, text] of Object.entries(sources)) writeFileSync(join(cwd, name), text);
    const args = ['build', '-trimpath', '-buildvcs=false', '-ldflags=-s -w', '-o', `${program}.part`, '.'];
    const env = goEnvironment('etcdctl', etcdctlVersion);
    await runProgram('go', args, { cwd, env }).finally(() => rmSync(cwd, { recursive: true }));
    renameSync(`${program}.part`, program);
  });
  return program;
}
