/**
 * `npm test -- --host --idle`: prints what an idle agent with its children uses under systemd, for the last commit of
 * 1.0 and for these sources. The figures depend on the machine, so nothing asserts them.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { statusOf } from '../cluster/support/cluster.ts';
import { lastOfOneZero } from '../cluster/support/olderSources.ts';
import type { Host } from './container.ts';
import { oldAssembly, openHostCluster } from './hostCluster.ts';
import { createNetwork } from './network.ts';

/** The first backup and the first round of each duty end in this time. */
const settleMs = 30_000;
const measureMs = 60_000;
const units = { agent: 'system.slice/etcd-agent.service', systemd: 'init.scope', etcd: 'system.slice/etcd.service' };

const numberIn = (file: string, pattern: RegExp) => Number(pattern.exec(readFileSync(file, 'utf8'))?.[1] ?? 0);

/** A cgroup also counts its processes that have ended. */
async function shareOfCore(cgroup: string): Promise<string> {
  const usedMs = () => numberIn(join(cgroup, 'cpu.stat'), /^usage_usec (\d+)/m) / 1_000;
  const before = usedMs();
  await sleep(measureMs);
  return `${((100 * (usedMs() - before)) / measureMs).toFixed(1)} %`;
}

function residentMib(pid: string): number {
  try {
    return numberIn(`/proc/${pid}/status`, /^VmRSS:\s+(\d+)/m) / 1_024;
  } catch {
    // A short child has ended.
    return 0;
  }
}

async function measure({ cgroup, address }: Host): Promise<string> {
  const shares = Object.entries(units).map(async ([name, unit]) => `${name} ${await shareOfCore(join(cgroup, unit))}`);
  const cpu = (await Promise.all(shares)).join(', ');
  const pids = readFileSync(join(cgroup, units.agent, 'cgroup.procs'), 'utf8').trim();
  const mib = pids.split('\n').reduce((sum, pid) => sum + residentMib(pid), 0);
  const role = (await statusOf(address))?.member?.isLeader ? 'leader' : 'follower';
  return `  ${role.padEnd(8)}  of a core: ${cpu}; resident: agent ${mib.toFixed(0)} MiB`;
}

const network = await createNetwork();
for (const commit of [lastOfOneZero, undefined]) {
  const cluster = await openHostCluster(network, commit && oldAssembly());
  await sleep(settleMs);
  const lines = await Promise.all(cluster.hosts().map(measure));
  process.stdout.write(`${commit ?? 'these sources'}\n${lines.sort().join('\n')}\n`);
  await cluster.close();
}
