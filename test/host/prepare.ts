/** Gets what the hosts need from the internet, which they cannot reach later. */

import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { latestPatch } from '#model/versions/minors.ts';
import { releaseArchive } from '../../infra/local/etcd/archive.ts';
import { progressPrinter } from '../../infra/local/etcd/progress.ts';
import { goClient } from '../applications/goClient.ts';
import { whyNoGo } from '../goProgram.ts';
import { installInstanceNode } from '../instanceNode.ts';
import { installPackage } from '../packages.ts';
import { prepareImage } from './image.ts';

export const etcd = { first: latestPatch('3.5'), next: latestPatch('3.6') };

/** Has the console of each host of the last run, with its journal. */
export const consoles = join(import.meta.dirname, '../../test-output/host');

/** @returns why hosts cannot boot here; null if they can */
export function whyNoHosts(): string | null {
  if (process.platform !== 'linux') return 'npm test -- --host needs Linux, because it boots systemd in containers.';
  if (process.getuid?.() === 0) return null;
  return 'npm test -- --host needs root, because it mounts volumes and boots containers. Run it again with sudo.';
}

export async function prepareHosts(say: (line: string) => void): Promise<void> {
  await prepareImage(say);
  installInstanceNode();
  const missing = spawnSync('nft', ['--version']).error && installPackage('nftables', 'the test of lost packets');
  if (missing) throw new Error(missing);
  if (whyNoGo() === null) await goClient.install();
  const progress = progressPrinter(process.stderr);
  for (const version of Object.values(etcd))
    await releaseArchive(version, { onProgress: progress.show }).finally(() => progress.end());
  rmSync(consoles, { recursive: true, force: true });
  say(`The consoles of the hosts are written to ${consoles}`);
}
