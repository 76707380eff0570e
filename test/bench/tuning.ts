/** What the settings `tuneMemory` and `separateHttpPort` change for one member with TLS and 64 concurrent writers. */
import { readHash } from '../../agent/clients/etcd/etcdHash.ts';
import { createdCluster } from '../cluster/support/cluster.ts';
import { startGoLoad } from '../goLoad/load.ts';
import { printHeader } from './operation.ts';
import { largeValue } from './overhead.ts';
import { cpuSeconds, etcdPids, mostMiB } from './processes.ts';
import { withoutAgents } from './scheduling.ts';

const variants = [{ tuneMemory: false }, { tuneMemory: true }, { tuneMemory: true, separateHttpPort: true }];

export async function reportTuning(version: string, sizes: readonly number[]): Promise<void> {
  printHeader(['MiB', 'settings', 'writes a second', 'CPU of etcd (s)', 'resident (MiB)', 'without mapped files']);
  for (const size of sizes)
    for (const settings of variants)
      process.stdout.write(
        `| ${[size, JSON.stringify(settings), ...(await measure(version, size, settings))].join(' | ')} |\n`,
      );
}

async function measure(version: string, size: number, settings: (typeof variants)[number]) {
  await using cluster = await createdCluster({ members: 1, etcd: version, tls: true, settings });
  const [[member], pids, count] = [
    await cluster.members(),
    await etcdPids(cluster),
    Math.round(size * largeValue.perMiB),
  ];
  const load = await startGoLoad(cluster, { keys: count, count, bytes: largeValue.bytes });
  const beganMs = Date.now();
  return await withoutAgents(cluster, async () => {
    await load.ended;
    const speed = [Math.round((1_000 * count) / (Date.now() - beganMs)), cpuSeconds(pids)];
    // Maps the whole database, as each comparison and compaction does.
    await readHash({ address: member?.address ?? '', version }, 0, 60_000);
    return [...speed, mostMiB(pids, 'VmRSS'), mostMiB(pids, 'RssAnon')];
  });
}
