/**
 * Data volumes of a given size: file systems in memory, mounted at the instance's data volume. A child process mounts
 * each of them and unmounts it at the end of its input, even if this process is killed.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { newFolder } from '../../folders.ts';
import type { LastingFault } from '../support/instanceFaults.ts';

export interface DataVolume {
  /** Fills the volume. The end of the fault frees the space. */
  fill(): LastingFault;
  /** Unmounts immediately, even if processes use the volume. */
  unmount(): Promise<void>;
}

/** Returns why this process cannot mount file systems; null if it can. */
export function whyNoDataVolumes(): string | null {
  const folder = newFolder();
  try {
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', folder], { stdio: 'pipe' });
    execFileSync('umount', [folder], { stdio: 'pipe' });
    return null;
  } catch (error) {
    return `no file system can be mounted here (as root it can): ${(error as Error).message.trim()}`;
  }
}

/** @param root of the instance, before its first boot */
export async function mountDataVolume(root: string, mebibytes: number): Promise<DataVolume> {
  const folder = join(root, 'var/lib/etcd');
  mkdirSync(folder, { recursive: true });
  const script = `mount -t tmpfs -o size=${mebibytes}m,mode=700 tmpfs "$0" && echo mounted && cat > /dev/null; umount -l "$0"`;
  const keeper = spawn('sh', ['-c', script, folder], { detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(keeper, 'exit');
  await Promise.race([once(keeper.stdout, 'data'), ended]);
  if (keeper.exitCode !== null) throw new Error(`${folder} could not be mounted`);
  const filler = join(folder, 'filler');
  return {
    fill() {
      takeAll(filler);
      return { end: () => rmSync(filler, { force: true }) };
    },
    async unmount() {
      keeper.stdin.end();
      await ended;
    },
  };
}

/** Writes until not a single byte is free. */
function takeAll(file: string): void {
  const opened = openSync(file, 'a');
  const block = Buffer.alloc(1024 * 1024);
  try {
    for (let size = block.length; size >= 1;) {
      try {
        writeSync(opened, block, 0, size);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
        size = Math.floor(size / 2);
      }
    }
  } finally {
    closeSync(opened);
  }
}
