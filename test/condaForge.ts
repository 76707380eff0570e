/** Installs programs that conda-forge has built. */
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder, locked } from '../infra/local/etcd/cache.ts';
import { runProgram } from '../infra/local/etcd/program.ts';
import { newFolder } from './folders.ts';

/** Throws an error that names what to install. */
export function findConda(wanted: string): string {
  const conda = ['micromamba', 'mamba', 'conda'].find((one) => spawnSync(one, ['--version']).status === 0);
  if (conda !== undefined) return conda;
  throw new Error(
    `${wanted} comes from conda-forge, but micromamba, mamba and conda are not on the PATH. Install one of them (https://mamba.readthedocs.io)`,
  );
}

/** Returns the arguments that create an environment. The packages follow them. */
export function createFromCondaForge(prefix: string): string[] {
  return ['create', '--yes', '--quiet', '--prefix', prefix, '--override-channels', '--channel', 'conda-forge'];
}

/**
 * Returns the path of a program that needs no other package.
 * @param from the package that has the program
 * @param path of the program in that package
 */
export async function installFromCondaForge(
  name: string,
  version: string,
  from = name,
  path = join('bin', name),
): Promise<string> {
  const program = join(cacheFolder(), `${name}-${version}`);
  await locked(name, async () => {
    if (existsSync(program)) return;
    const conda = findConda(`${name} ${version}`);
    const prefix = join(newFolder(), from);
    await runProgram(conda, [...createFromCondaForge(prefix), '--no-deps', `${from}=${version}`]);
    copyFileSync(join(prefix, path), `${program}.part`);
    renameSync(`${program}.part`, program);
    rmSync(prefix, { recursive: true });
  });
  return program;
}
