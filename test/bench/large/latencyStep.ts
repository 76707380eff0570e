/** The step that shows what the agents' routine costs a client. */
import { setTimeout as sleep } from 'node:timers/promises';
import { mebibyte } from '#model/data/volumeSpace.ts';
import type { TestCluster } from '../../cluster/support/cluster.ts';
import { itemOf } from '../../cluster/support/record.ts';
import { errorsOf } from '../../goLoad/load.ts';
import { makeDailyBackupDue, until } from '../latency.ts';
import { agentPids, countIoBytes, cpuSeconds } from '../processes.ts';
import { describeRatioInterval, poolQuantiles, type Round } from '../ratios.ts';
import { lowerCpuWeight, withoutAgents } from '../scheduling.ts';
import { recordRequests } from './clientSteps.ts';
import { findFollower, measureSeconds, run, type Scene, type Step } from './scene.ts';

/** Of all agents together, in one period. */
interface Usage {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly readBytes: number;
  readonly writtenBytes: number;
}

interface Pair extends Round {
  readonly usage: Usage;
  readonly failedRequests: number;
}

/** Alternates periods of the same length with and without the agents. The first one has the daily backup. */
export const compareLatency: Step = async (scene) => {
  lowerCpuWeight([process.pid, ...agentPids(scene.cluster)]);
  const pairs: Pair[] = [];
  while (pairs.length < scene.rounds) {
    const pair = await measurePair(scene, pairs.length === 0);
    pairs.push(pair);
    process.stderr.write(`Pair ${pairs.length} of ${scene.rounds}: ${describePairs([pair])}\n`);
    await findFollower(scene);
  }
  const ofPairs = pairs.map((pair) => poolQuantiles([pair], 0.99));
  return [
    describePairs(pairs),
    ...(pairs.length > 1 ? [`without the backup: ${describePairs(pairs.slice(1))}`] : []),
    `p99 of each pair: ${ofPairs.map(({ measured, baseline }) => `${measured.toFixed(0)}/${baseline.toFixed(0)}`).join(' ')}`,
    `${pairs.reduce((sum, pair) => sum + pair.failedRequests, 0)} requests failed`,
  ].join('; ');
};

async function measurePair({ cluster, rate, seconds }: Scene, hasBackup: boolean): Promise<Pair> {
  let usage: Usage = { seconds: 0, cpuSeconds: 0, readBytes: 0, writtenBytes: 0 };
  const measured = await recordRequests(cluster, rate, async () => {
    usage = await measureUsage(agentPids(cluster), () =>
      Promise.all([sleep(seconds * 1_000), hasBackup && awaitDailyBackup(cluster)]),
    );
  });
  // What the agents have written must not count against bare etcd.
  await run('sync');
  const baseline = await recordRequests(cluster, rate, () =>
    withoutAgents(cluster, () => sleep(usage.seconds * 1_000)),
  );
  return {
    measured: measured.map(({ tookMs }) => tookMs),
    baseline: baseline.map(({ tookMs }) => tookMs),
    usage,
    failedRequests: errorsOf([...measured, ...baseline]).length,
  };
}

async function measureUsage(pids: readonly number[], work: () => Promise<unknown>): Promise<Usage> {
  const before = { cpu: cpuSeconds(pids), read: countIoBytes(pids, 'rchar'), written: countIoBytes(pids, 'wchar') };
  const seconds = await measureSeconds(work);
  return {
    seconds,
    cpuSeconds: cpuSeconds(pids) - before.cpu,
    readBytes: countIoBytes(pids, 'rchar') - before.read,
    writtenBytes: countIoBytes(pids, 'wchar') - before.written,
  };
}

function describePairs(pairs: readonly Pair[]): string {
  const quantiles = Object.entries({ p99: 0.99, 'p99.9': 0.999 }).map(([name, share]) => {
    const { measured, baseline } = poolQuantiles(pairs, share);
    const interval = pairs.length > 1 ? ` (${describeRatioInterval(pairs, share)})` : '';
    return `${name} ${measured.toFixed(1)} ms against ${baseline.toFixed(1)}: ${(measured / baseline).toFixed(2)} times${interval}`;
  });
  const formatSum = (field: keyof Usage, unit = 1): string =>
    (pairs.reduce((sum, { usage }) => sum + usage[field], 0) / unit).toFixed(1);
  return [
    ...quantiles,
    `in ${formatSum('seconds')} s the agents took ${formatSum('cpuSeconds')} s of CPU`,
    `read ${formatSum('readBytes', mebibyte)} MiB and wrote ${formatSum('writtenBytes', mebibyte)} MiB`,
  ].join(', ');
}

async function awaitDailyBackup(cluster: TestCluster): Promise<void> {
  const at = new Date().toISOString();
  await makeDailyBackupDue(cluster);
  await until('the daily backup', async () => ((await itemOf(cluster, 'backup'))?.last?.at ?? '') >= at);
}
