/**
 * Measures the memory and the storage of an execution environment, with the processes that its function has started.
 * It needs no privileges, so it takes samples, and a short peak can escape it.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

const mebibyte = 1024 ** 2;

export interface MeasuredProcess {
  readonly pid: number;
  /** Without mapped files, which Linux can drop. */
  readonly memoryMiB: number;
}

/** Returns a process and its descendants (proc(5)); none if it has ended. */
export function measureProcesses(pid: number): readonly MeasuredProcess[] {
  try {
    const kibibytes = /^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
    if (kibibytes === undefined) return [];
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
    return [{ pid, memoryMiB: Number(kibibytes) / 1024 }, ...children.map(Number).flatMap(measureProcesses)];
  } catch {
    return [];
  }
}

/** Returns the space that the files below a folder take; 0 if the function deletes a folder meanwhile. */
export function measureStorageMiB(folder: string): number {
  try {
    const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
    const blocks = names.map((name) => statSync(join(folder, name), { throwIfNoEntry: false })?.blocks ?? 0);
    return (blocks.reduce((sum, count) => sum + count, 0) * 512) / mebibyte;
  } catch {
    return 0;
  }
}

/** Ends what a process has started, as Lambda does when it ends an environment. */
export function killDescendants(pid: number): void {
  for (const descendant of measureProcesses(pid).slice(1))
    try {
      process.kill(descendant.pid, 'SIGKILL');
    } catch {
      // It has ended meanwhile.
    }
}
