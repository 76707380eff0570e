/** The CPU time of idle agents, beside those of the previous release in a second cluster at the same time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createdCluster } from '../cluster/support/cluster.ts';
import { assemblyOf, findPreviousRelease } from '../cluster/support/olderSources.ts';
import { printHeader, printRow } from './operation.ts';
import { agentPids, cpuSeconds } from './processes.ts';

/** The first backup, the first DNS records and the compilation of the agent's loops are over by then. */
const warmUpMs = 90_000;

export async function reportIdleAgents(etcd: string, members: number, seconds: number): Promise<void> {
  const previous = findPreviousRelease();
  if (previous === undefined) throw new Error('idle needs the history in Git, or PREVIOUS_RELEASE');
  const options = { members, etcd, tls: true };
  const assembly = assemblyOf(previous, { etcdVersion: etcd, members });
  const clusters = [await createdCluster({ ...options, assembly })];
  try {
    clusters.push(await createdCluster(options));
    await sleep(warmUpMs);
    const measure = (): readonly number[] => clusters.map((cluster) => cpuSeconds(agentPids(cluster)));
    const before = measure();
    await sleep(seconds * 1_000);
    const [older = 0, newer = 0] = measure().map((total, at) => (total - (before[at] ?? 0)) / members);
    printHeader(['members', 'seconds', `CPU seconds of an agent of ${previous}`, 'of these sources', 'ratio']);
    printRow([members, seconds, older.toFixed(2), newer.toFixed(2), (newer / older).toFixed(2)]);
  } finally {
    for (const cluster of clusters) await cluster.close();
  }
}
