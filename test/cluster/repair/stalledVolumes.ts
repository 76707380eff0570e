/**
 * Data volumes that can stall as EBS does. Each is a loop device whose file is in a second file system. While that one
 * is frozen, writes reach the page cache, and a sync waits in the kernel, where no signal ends it.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { layoutBelow } from '../../../agent/host/layout.ts';
import { newFolder } from '../../folders.ts';

export interface StallingVolumes {
  /** For `beforeBoot`. */
  attach(instance: { readonly instanceId: string }, root: string): void;
  /** Returns the function that ends the stall. */
  stall(instanceId: string): Promise<() => Promise<unknown>>;
  detachAll(): void;
}

export function whyNoStalledVolumes(): string | null {
  if (process.getuid?.() !== 0 || !existsSync('/dev/loop-control')) return 'loop devices need root';
  return spawnSync('mkfs.xfs', ['-V']).status === 0 ? null : 'mkfs.xfs is missing (apt-get install xfsprogs)';
}

export function createStallingVolumes(): StallingVolumes {
  const folder = newFolder();
  const mounted: string[] = [];

  function mountNew(file: string, size: string, target: string): void {
    mkdirSync(target, { recursive: true });
    // As on an instance (userData.ts). The file system decides which calls wait for a stalled disk.
    execFileSync('mkfs.xfs', ['-q', '-d', `file,name=${file},size=${size}`]);
    execFileSync('mount', ['-o', 'loop,noatime', file, target]);
    mounted.push(target);
  }

  return {
    attach({ instanceId }, root) {
      const backing = join(folder, instanceId);
      mountNew(`${backing}.img`, '5G', backing);
      mountNew(join(backing, 'data.img'), '4G', layoutBelow(root).dataVolume);
    },
    async stall(instanceId) {
      const backing = join(folder, instanceId);
      // fsfreeze would take the file system of this machine that contains the folder.
      if (!mounted.includes(backing)) throw new Error(`${instanceId} has no volume of this test`);
      // It thaws when its input ends, also if the test is killed.
      const script = 'trap "" TERM; mountpoint -q "$0" && fsfreeze -f "$0" && exec >&- && read _; fsfreeze -u "$0"';
      const freezer = spawn('sh', ['-c', script, backing], { detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
      const ended = once(freezer, 'exit');
      await once(freezer.stdout.resume(), 'end');
      return () => {
        freezer.stdin.end();
        return ended;
      };
    },
    detachAll() {
      for (const target of mounted.splice(0).reverse()) execFileSync('umount', ['--lazy', target]);
    },
  };
}
