/** Changes how Linux schedules the processes of a local cluster. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import type { TestCluster } from '../cluster/support/cluster.ts';
import { agentPids, childrenOf, etcdPids } from './processes.ts';

/** Its weight is 110, against 1,024 for the usual 0 (sched(7)). */
const tenthOfTheWeight = 10;

/**
 * Gives these processes a tenth of the CPU weight of the others, as the agent's unit has on EC2. They must be in this
 * session. Their later children inherit it, and only root can undo it.
 */
export function lowerCpuWeight(pids: readonly number[]): void {
  // Linux shares the CPU among sessions, but inside a control group among threads (sched(7): autogroup).
  if (existsSync('/proc/self/autogroup')) writeFileSync('/proc/self/autogroup', String(tenthOfTheWeight));
  for (const thread of pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map(Number)))
    if (getPriority(thread) < tenthOfTheWeight) setPriority(thread, tenthOfTheWeight);
}

/** Also stops the processes in which the agents make a backup or a hash. */
export async function withoutAgents<T>(cluster: TestCluster, work: () => Promise<T>): Promise<T> {
  const [agents, etcd] = [agentPids(cluster), await etcdPids(cluster)];
  for (const pid of agents) process.kill(pid, 'SIGSTOP');
  // A stopped agent does not reap a child, so each of these pids stays valid.
  const children = agents.flatMap(childrenOf).filter((pid) => !etcd.includes(pid));
  for (const pid of children) process.kill(pid, 'SIGSTOP');
  return work().finally(() => {
    for (const pid of [...children, ...agents]) process.kill(pid, 'SIGCONT');
  });
}
