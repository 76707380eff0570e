/**
 * Finds the processes of an instance: those that were started from its file system or for it, with any parent
 * now.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { type ProcessIdentity, readStartTime } from '../../../../agent/host/processes.ts';

/**
 * Returns the agent, etcd, Run Command scripts and their children. Identifies them by their environment, or by a
 * program or data directory below `root`. An operator's shell in that folder, or a `tail` of a log there, does not
 * count.
 */
export function processesOf(root: string): readonly ProcessIdentity[] {
  return findProcesses((pid) => rootOf(pid, [root]) !== null);
}

/** Returns the processes that were started with this value of an environment variable. */
export function findProcessesWith(variable: string, value: string): readonly ProcessIdentity[] {
  return findProcesses((pid) => read(pid, 'environ').includes(`${variable}=${value}`));
}

function findProcesses(matches: (pid: number) => boolean): readonly ProcessIdentity[] {
  const found: ProcessIdentity[] = [];
  for (const entry of readdirSync('/proc')) {
    const pid = Number(entry);
    if (!Number.isInteger(pid) || pid < 2 || pid === process.pid || !matches(pid)) continue;
    const startTime = readStartTime(pid);
    if (startTime !== null) found.push({ pid, startTime });
  }
  return found;
}

export function killProcesses(root: string): Promise<void> {
  return killAll(() => processesOf(root));
}

/**
 * Sends SIGKILL to all processes until none is left, because a process may start another one in the meantime. Returns
 * once they have exited: until then, they have neither a command line nor an environment, but still their sockets.
 */
export async function killAll(find: () => readonly ProcessIdentity[]): Promise<void> {
  const killed = new Map<number, ProcessIdentity>();
  for (;;) {
    for (const one of find()) killed.set(one.pid, one);
    if (killed.size === 0) return;
    signalProcesses([...killed.values()], 'SIGKILL');
    await new Promise((resolve) => setTimeout(resolve, 10));
    for (const [pid, { startTime }] of killed) if (readStartTime(pid) !== startTime) killed.delete(pid);
  }
}

/** Sends a signal to those processes that are still running. */
export function signalProcesses(processes: readonly ProcessIdentity[], signal: NodeJS.Signals): void {
  for (const { pid, startTime } of processes) {
    if (readStartTime(pid) !== startTime) continue;
    try {
      process.kill(pid, signal);
    } catch {
      // The process has exited since the check.
    }
  }
}

/** Returns the root of the instance that a process belongs to, as `processesOf` does, or null. */
export function rootOf(pid: number, roots: readonly string[]): string | null {
  const agentRoot = read(pid, 'environ').find((entry) => entry.startsWith('ETCD_AGENT_ROOT='));
  const [program = '', ...args] = read(pid, 'cmdline');
  const isBelow = (root: string) =>
    `${agentRoot}/`.startsWith(`ETCD_AGENT_ROOT=${root}/`) ||
    program.startsWith(`${root}/`) ||
    args.some((arg) => arg.startsWith(`--data-dir=${root}/`));
  return roots.find(isBelow) ?? null;
}

/** Reads a file whose entries end with a zero byte. */
function read(pid: number, file: 'cmdline' | 'environ'): readonly string[] {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8').split('\0');
  } catch {
    return [];
  }
}

/** Stops all processes of an instance with SIGSTOP, and returns them. */
export async function freezeProcesses(root: string): Promise<ReturnType<typeof processesOf>> {
  // A running process may start another one before it gets the signal.
  let stopped = processesOf(root);
  for (let before = -1; stopped.length !== before; stopped = processesOf(root)) {
    before = stopped.length;
    signalProcesses(stopped, 'SIGSTOP');
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  return stopped;
}
