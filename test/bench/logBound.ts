/** What the setting `boundLog` costs with small values, and what it saves with large ones. All clusters have TLS. */
import { readFileSync } from 'node:fs';
import { archiveMember } from '#storage/dataArchive.ts';
import { newestSnapshotIndex } from '#storage/dataDir.ts';
import { presentToEtcd } from '../../agent/clients/etcd/etcdHttp.ts';
import { parseMetric, readMetricsPage } from '../../agent/clients/etcd/etcdMetrics.ts';
import { openSnapshot } from '../../agent/clients/etcd/etcdSnapshot.ts';
import { compressStream } from '../../agent/host/gzip.ts';
import { read, write } from '../../infra/local/rehearse/kv.ts';
import { createdCluster, succeeds, type TestCluster, type TestClusterOptions } from '../cluster/support/cluster.ts';
import { upgrade } from '../cluster/support/executions.ts';
import { leaderFirst, type Member, settled } from '../cluster/support/group.ts';
import { layoutOf, leaderChanges } from '../cluster/support/instanceFiles.ts';
import { limitMemory } from '../cluster/support/memoryLimit.ts';
import { errorsOf, startGoLoad } from '../goLoad/load.ts';
import { poll } from '../jest/poll.ts';
import { countBytes } from './backupSize.ts';
import { median } from './median.ts';
import { printHeader } from './operation.ts';
import { agentPids, childrenOf, countIoBytes, etcdPids } from './processes.ts';
import { withoutAgents } from './scheduling.ts';

const timeoutMs = 600_000;
const printRow = (...cells: readonly unknown[]) => process.stdout.write(`| ${cells.join(' | ')} |\n`);

async function withCluster<T>(options: TestClusterOptions, use: (cluster: TestCluster) => Promise<T>): Promise<T> {
  const cluster = await createdCluster({ tls: true, ...options });
  return use(cluster).finally(cluster.close);
}

/** Overwrites a value of 1 MB 2,000 times on instances of 2 GiB. */
export async function reportOverwrites(etcd: string): Promise<void> {
  const memoryMiB = 2_048;
  printHeader(['etcd', 'peak (MiB)', 'of the instance', 'kills', 'starts', 'failed writes', 'apart from moves']);
  await withCluster({ members: 3, etcd, memoryMiB }, async (cluster) => {
    const limit = limitMemory(cluster, memoryMiB);
    const load = await startGoLoad(cluster, { keys: 1, bytes: 1_000_000, rate: 2, count: 2_000, compact: 20 });
    const failed = (await load.ended).filter(({ error }) => error !== null);
    const movesMs = leaderChanges(cluster);
    const apart = failed.filter(({ atMs }) => movesMs.every((movedMs) => Math.abs(movedMs - atMs) > 1_000));
    const starts = (await settled(cluster, 3)).map(({ status }) => status?.etcd.starts).join(', ');
    const peak = [limit.peakMiB(), (limit.peakMiB() / memoryMiB).toFixed(2)];
    printRow(etcd, ...peak, limit.killed.length, starts, failed.length, apart.length);
  });
}

interface Cost {
  readonly fsyncs: number;
  readonly bytes: number;
}

async function readCost({ address, status }: Member): Promise<Cost> {
  const page = await readMetricsPage(address, timeoutMs);
  const count = (name: string) => parseMetric(page, `etcd_${name}_duration_seconds_count`);
  // A commit syncs its pages, and then its meta page (bbolt: tx.go).
  const fsyncs = count('disk_wal_fsync') + 2 * count('disk_backend_commit') + count('snap_fsync');
  return { fsyncs, bytes: countIoBytes([Number(status?.etcd.pid)], 'wchar') };
}

/** Returns the fsyncs and bytes for 1,000 writes, and the writes a second. */
async function writeSmallValues(cluster: TestCluster, member: Member, writers: number): Promise<number[]> {
  presentToEtcd(cluster.identity);
  const count = writers === 1 ? 2_500 : 10_000;
  const before = await readCost(member);
  const load = await startGoLoad({ ...cluster, members: async () => [member] }, { bytes: 1_000, count, writers });
  const requests = await load.ended;
  const after = await readCost(member);
  const tookMs =
    Math.max(...requests.map((one) => one.atMs + one.tookMs)) - Math.min(...requests.map((one) => one.atMs));
  const perThousand = (kind: keyof Cost) => (1_000 * (after[kind] - before[kind])) / count;
  return [perThousand('fsyncs'), perThousand('bytes'), (1_000 * count) / tookMs];
}

/** Returns the medians of `writeSmallValues` for each cluster, from periods that alternate between them. */
async function alternate(clusters: readonly TestCluster[], writers: number, rounds: number): Promise<number[][]> {
  const periods = new Map(clusters.map((cluster) => [cluster, [] as number[][]]));
  for (let round = 0; round < 4 * rounds; round++)
    for (const cluster of round % 2 === 0 ? clusters : clusters.toReversed()) {
      const [member] = await settled(cluster, 1);
      const figures = await withoutAgents(cluster, () => writeSmallValues(cluster, member as Member, writers));
      periods.get(cluster)?.push(figures);
    }
  return [...periods.values()].map((all) => [0, 1, 2].map((at) => median(all.map((one) => one[at] ?? Number.NaN))));
}

/** Compares two single members, one with `boundLog` and one without. */
export async function reportSmallValues(etcd: string, rounds: number): Promise<void> {
  printHeader(['etcd', 'memory (GiB)', 'writers', 'fsyncs for 1,000', 'ratio', 'bytes: ratio', 'throughput: ratio']);
  for (const memoryMiB of [2_048, 8_192]) {
    const withSetting = (boundLog: boolean) => ({ members: 1, etcd, memoryMiB, settings: { boundLog } });
    async function compare(clusters: readonly TestCluster[]): Promise<void> {
      for (const writers of [1, 64]) {
        const [on = [], off = []] = await alternate(clusters, writers, rounds);
        const ratios = on.map((figure, at) => (figure / (off[at] ?? Number.NaN)).toFixed(2));
        printRow(etcd, memoryMiB / 1_024, writers, on[0]?.toFixed(0), ...ratios);
      }
    }
    await withCluster(withSetting(true), (on) => withCluster(withSetting(false), (off) => compare([on, off])));
  }
}

/** Returns the seconds from a kill until the member answers a linearizable read. */
async function measureRestart(cluster: TestCluster, etcd: string, { instanceId }: Member): Promise<number> {
  const { address = '', status } =
    (await settled(cluster, 3, timeoutMs)).find((one) => one.instanceId === instanceId) ?? {};
  process.kill(Number(status?.etcd.pid), 'SIGKILL');
  const beganMs = performance.now();
  const answers = () => read(address, etcd, 'small', 1_000).then(() => true);
  await poll(answers, { what: 'the restart', limitMs: timeoutMs, intervalMs: 50 });
  return (performance.now() - beganMs) / 1_000;
}

/** The uploads and the backups that a load causes would share the two cores with the first restarts only. */
async function awaitIdleAgents(cluster: TestCluster): Promise<void> {
  let busyAtMs = performance.now();
  async function isIdle(): Promise<boolean> {
    const etcd = await etcdPids(cluster);
    const hasWork = agentPids(cluster).some((agent) => childrenOf(agent).some((pid) => !etcd.includes(pid)));
    const isBehind = (await cluster.members()).some(({ status }) => (status?.archiveBehindMs ?? 0) > 10_000);
    if (hasWork || isBehind) busyAtMs = performance.now();
    return performance.now() - busyAtMs > 20_000;
  }
  await poll(isIdle, { what: 'idle agents', limitMs: timeoutMs, intervalMs: 1_000 });
}

/** Loads transactions of 400 kB into instances of 8 GiB, and measures a backup and a follower's restart. */
export async function reportBulkLoad(etcd: string, sizeMB: number, rounds: number): Promise<void> {
  printHeader(['etcd', 'load (MB)', 'failed', 'backup: ratio', 'restart (s)', 'with an empty log (s)', 'ratio']);
  // Backups and comparisons of the agents would compete with the restarts.
  const settings = { quotaMiB: 4_096, compareDataSeconds: 86_400 };
  await withCluster({ members: 3, etcd, memoryMiB: 8_192, settings }, async (cluster) => {
    const count = Math.round(sizeMB / 0.4);
    const load = await startGoLoad(cluster, { keys: 100 * count, puts: 100, bytes: 4_000, count, writers: 2 });
    const failed = errorsOf(await load.ended).length;
    const [leader, follower] = leaderFirst(await settled(cluster, 3, timeoutMs));
    const { dataDir } = layoutOf(cluster, follower.instanceId);
    const readDatabase = () => openSnapshot(follower.address, etcd, timeoutMs);
    async function measureRestarts(): Promise<number> {
      const seconds: number[] = [];
      for (let round = 0; round < rounds; round++) seconds.push(await measureRestart(cluster, etcd, follower));
      return median(seconds);
    }

    // The health checks of the agents would lead to a raft snapshot meanwhile.
    const backupRatio = await withoutAgents(cluster, async () => {
      const backupBytes = await countBytes(archiveMember(dataDir, readDatabase, 'needed'));
      return backupBytes / (await countBytes(compressStream((await readDatabase()).content)));
    });
    await awaitIdleAgents(cluster);
    const snapshotBefore = newestSnapshotIndex(dataDir);
    const afterLoad = await measureRestarts();
    const note = newestSnapshotIndex(dataDir) === snapshotBefore ? '' : ' (a raft snapshot came in between)';
    while (newestSnapshotIndex(dataDir) === snapshotBefore) await write(leader.address, etcd, 'small', 'x', timeoutMs);
    const whenEmpty = await measureRestarts();
    const restarts = [afterLoad.toFixed(1) + note, whenEmpty.toFixed(1), (afterLoad / whenEmpty).toFixed(2)];
    printRow(etcd, sizeMB, failed, backupRatio.toFixed(2), ...restarts);
  });
}

/** Counts the databases that leaders send during an upgrade at 100 small writes a second. */
export async function reportSentSnapshots(from: string, to: string): Promise<void> {
  printHeader(['upgrade', 'boundLog', 'writes', 'snapshots sent']);
  for (const boundLog of [true, false])
    await withCluster({ members: 3, etcd: from, memoryMiB: 2_048, settings: { boundLog } }, async (cluster) => {
      // Both sides then have dropped the first entries of their log.
      await (await startGoLoad(cluster, { count: 16_000 })).ended;
      const load = await startGoLoad(cluster, { rate: 100 });
      await succeeds(upgrade(cluster, { to })).finally(load.stop);
      const logs = (await cluster.members()).map(({ instanceId }) =>
        readFileSync(layoutOf(cluster, instanceId).etcdLog),
      );
      const sent = logs.flatMap((log) => String(log).match(/"msg":"sending merged snapshot"/g) ?? []);
      printRow(`${from} to ${to}`, boundLog, (await load.ended).length, sent.length);
    });
}
