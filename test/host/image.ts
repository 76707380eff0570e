/**
 * The image of a host: Debian 12, because it has systemd 252 like Amazon Linux 2023. The test also takes systemd-nspawn
 * and the tools for XFS from it, since installing them could upgrade the systemd of this machine.
 */
import { execFile, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, globSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { cacheFolder, locked } from '../../infra/local/etcd/cache.ts';
import { installPackage } from '../packages.ts';

const suite = 'bookworm';
const packages = [
  ...['systemd', 'systemd-sysv', 'systemd-container', 'dbus', 'iproute2', 'xfsprogs', 'curl'],
  // For Node.
  ...['libstdc++6', 'libatomic1'],
  // debootstrap does not resolve the virtual package that needs python3-cffi-backend.
  ...['cloud-init', 'awscli', 'python3-cffi-backend'],
];

/** The root folder of the image. Hosts never write to it. */
export const image = join(dirname(cacheFolder()), `host-${suite}-${hash('sha256', packages.join()).slice(0, 8)}`);

/** Builds the image unless it is in the cache. Throws an error with the output of debootstrap. */
export function prepareImage(say: (line: string) => void): Promise<void> {
  return locked('host-image', async () => {
    if (existsSync(image)) return;
    const missing =
      spawnSync('debootstrap', ['--version']).error && installPackage('debootstrap', 'the image of hosts');
    if (missing) throw new Error(missing);
    say(`Building ${image} from Debian's packages, once. This takes some minutes`);
    const part = `${image}.part`;
    rmSync(part, { recursive: true, force: true });
    const debootstrap = ['debootstrap', '--variant=minbase', `--include=${packages.join()}`, suite, part];
    // Its mounts and processes end with the namespaces, also if it is interrupted.
    const apart = ['--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
    await promisify(execFile)('unshare', [...apart, ...debootstrap]).catch((error: Error & { stdout: string }) => {
      throw new Error(`${error.message}\n${error.stdout.slice(-2_000)}`);
    });
    rmSync(join(part, 'var/cache/apt/archives'), { recursive: true });
    spawnSync('sync', ['--file-system', part]);
    renameSync(part, image);
  });
}

/** Returns the command that runs a program of the image on this machine, with the image's libraries. */
export function ofImage(program: string): string[] {
  const [loader = ''] = globSync(join(image, 'usr/lib/*-linux-gnu/ld-linux-*'));
  const libraries = dirname(loader);
  return [loader, '--library-path', `${libraries}:${libraries}/systemd`, join(image, program)];
}
