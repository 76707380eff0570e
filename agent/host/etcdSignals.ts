/** Sends signals to etcd. Under systemd, etcd has another user and the agent lacks CAP_KILL, so systemd sends them. */
import { join } from 'node:path';
import { type AgentEnvironment, layoutBelow } from './layout.ts';
import { readPidFile } from './processes.ts';
import { runProgram } from './program.ts';

export type EtcdSignal = 'SIGKILL' | 'SIGQUIT' | 'SIGSTOP' | 'SIGCONT';
type Host = Pick<AgentEnvironment, 'supervisor' | 'root'>;

const bySystemd = (signal: EtcdSignal): readonly string[] => ['kill', `--signal=${signal}`, 'etcd.service'];

/** @throws Error if etcd does not run */
function pidOfChild({ root }: Host): number {
  const running = readPidFile(join(layoutBelow(root).run, 'etcd.pid'));
  if (running === null) throw new Error('etcd does not run');
  return running.pid;
}

/** @throws Error if the signal cannot be sent */
export async function signalEtcd(host: Host, signal: EtcdSignal): Promise<void> {
  if (host.supervisor === 'systemd') await runProgram('systemctl', bySystemd(signal));
  else process.kill(pidOfChild(host), signal);
}

/**
 * Makes etcd log the stacks of its goroutines, and exit. A stopped process does so once it is continued.
 * @throws Error as `signalEtcd`
 */
export async function requestStacks(host: Host): Promise<void> {
  await signalEtcd(host, 'SIGQUIT');
  // It may have exited already.
  await signalEtcd(host, 'SIGCONT').catch(() => undefined);
}

/**
 * Returns the words of a shell command that does the same.
 * @throws Error as `signalEtcd`
 */
export function signalCommand(host: Host, signal: EtcdSignal): readonly string[] {
  return host.supervisor === 'systemd'
    ? ['systemctl', ...bySystemd(signal)]
    : ['kill', `-${signal}`, String(pidOfChild(host))];
}
