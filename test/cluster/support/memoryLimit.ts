/** Kills a process of an instance that needs more memory than the instance has, in place of Linux. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestCluster } from './cluster.ts';

export interface MemoryLimit {
  /** The command lines of the processes that it has killed. */
  readonly killed: readonly string[];
  /** The most that one process has had, without mapped files. */
  peakMiB(): number;
}

/** Returns an empty text for a process that has ended. */
function readProc(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return '';
  }
}

/** Watches etcd, the agents and their children until the cluster is closed. */
export function limitMemory({ folder, closing }: TestCluster, limitMiB: number): MemoryLimit {
  const killed: string[] = [];
  const isOfInstance = (pid: number) => readProc(pid, 'cmdline').includes(join(folder, 'instances'));
  let pids: number[] = [];
  let peakMiB = 0;
  let rounds = 0;
  const timer = setInterval(() => {
    if (rounds++ % 4 === 0) pids = readdirSync('/proc').map(Number).filter(Boolean).filter(isOfInstance);
    for (const pid of pids) {
      const sizeMiB = Number(/^RssAnon:\s+(\d+)/m.exec(readProc(pid, 'status'))?.[1] ?? 0) / 1024;
      peakMiB = Math.max(peakMiB, sizeMiB);
      if (sizeMiB <= limitMiB || !isOfInstance(pid)) continue;
      killed.push(readProc(pid, 'cmdline').replaceAll('\0', ' ').slice(0, 200));
      process.kill(pid, 'SIGKILL');
    }
  }, 100);
  closing.addEventListener('abort', () => clearInterval(timer));
  return { killed, peakMiB: () => Math.round(peakMiB) };
}
