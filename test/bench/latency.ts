/**
 * What clients notice of the agents. One client runs through unbroken periods, each with a compaction: with the agents,
 * which also make a backup and compare the data, and then with the agents stopped.
 */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { statfsSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { requireSuccess } from '../../agent/clients/etcd/etcdAnswers.ts';
import { callEtcd } from '../../agent/clients/etcd/etcdCall.ts';
import { createEtcdClient } from '../../agent/clients/etcd/etcdClient.ts';
import type { TestCluster } from '../cluster/support/cluster.ts';
import { itemOf, setInRecord } from '../cluster/support/record.ts';
import { errorsOf, startGoLoad, type TimedRequest } from '../goLoad/load.ts';
import { withBucketInMemory } from './bucketInMemory.ts';
import { type MachineLoad, sampleMachineLoad } from './machineLoad.ts';
import { printHeader } from './operation.ts';
import { agentPids, etcdPids, mostMiB } from './processes.ts';
import { lowerCpuWeight, withoutAgents } from './scheduling.ts';
import { type Activity, describeStall, loggedActivities, stallsIn } from './stalls.ts';

export interface LatencyOptions {
  readonly version: string;
  readonly members: number;
  readonly sizeMiB: number;
  /** Requests a second. */
  readonly rate: number;
  /** The least length of a period, and the interval of the comparisons. */
  readonly seconds: number;
  /** A period with the agents for each: whether they have EC2's CPU weight. The weight cannot be raised again. */
  readonly weights: readonly boolean[];
}

interface Scene extends LatencyOptions {
  readonly cluster: TestCluster;
  readonly member: { readonly address: string; readonly version: string; readonly timeoutMs: number };
}

/** With their keys and the free space in the pages, 750 such values take a MiB of the database. */
const values = { bytes: 1024, perMiB: 750, perTransaction: 100 };
const givenUpAfterMs = 1_800_000;
/** ext4 frees the blocks of a deleted file with its next commit, which is every 5 s. */
const settleMs = 6_000;
/** statfs(2) */
const tmpfsMagic = 0x01021994;

export async function reportLatencyOfClients(options: LatencyOptions): Promise<void> {
  if (statfsSync(tmpdir()).type === tmpfsMagic)
    throw new Error(`${tmpdir()} is in memory; set TMPDIR to a folder on a disk, such as /var/tmp`);
  const { version, members, seconds } = options;
  const settings = { compareDataSeconds: seconds, compareDataMiB: 0, quotaMiB: 8192, dataVolumeGiB: 40 };
  await withBucketInMemory({ members, etcd: version, tls: true, settings }, async (cluster) => {
    const [{ address = '' } = {}] = await cluster.localAws.instances();
    await measure({ ...options, cluster, member: { address, version, timeoutMs: 120_000 } });
  });
}

async function measure(scene: Scene): Promise<void> {
  const { cluster, weights } = scene;
  const [agents, etcd] = [agentPids(cluster), await etcdPids(cluster)];
  await fill(scene);
  await untilArchived(scene);
  const client = await startGoLoad(cluster, { rate: scene.rate, reads: true });
  const machine = sampleMachineLoad({ etcd, agents });
  const periods: Activity[] = [];
  const activities: Activity[] = [];
  try {
    // The client connects.
    await sleep(2_000);
    for (const isWeighted of weights) {
      if (isWeighted) lowerCpuWeight([process.pid, ...agents]);
      const name = isWeighted ? "agents with EC2's CPU weight" : 'agents with equal CPU weight';
      periods.push(await timed(name, () => workWithAgents(scene, activities)));
    }
    const { fromMs = 0, toMs = 0 } = periods.at(-1) ?? {};
    await withoutAgents(cluster, async () => {
      // What the agents have written must not count against bare etcd.
      await promisify(execFile)('sync');
      await sleep(settleMs);
      periods.push(
        await timed('agents stopped', () => Promise.all([sleep(toMs - fromMs), compact(scene, activities)])),
      );
    });
  } finally {
    machine.stop();
    await client.stop();
  }
  printPeriods(periods, await client.ended, [...activities, ...(await loggedActivities(cluster))], machine);
  process.stdout.write(`\nThe largest agent had up to ${mostMiB(agents, 'VmHWM')} MiB.\n`);
}

async function fill({ member, members, sizeMiB, version }: Scene): Promise<void> {
  const [beganMs, path] = [Date.now(), '/kv/txn'];
  let next = 0;
  function put() {
    // Hex digits can be compressed to half.
    const value = btoa(randomBytes(values.bytes / 2).toString('hex'));
    return { request_put: { key: btoa(`/data/${String(next++).padStart(9, '0')}`), value } };
  }
  async function write(): Promise<void> {
    while (next < sizeMiB * values.perMiB) {
      const body = { success: Array.from({ length: values.perTransaction }, put) };
      // etcd gives up a request if the disk pauses for seconds.
      await until('a transaction', async () => (await callEtcd({ ...member, path, body })).status === 200);
    }
  }
  await Promise.all([write(), write(), write()]);
  const mebibytes = Math.round(((await createEtcdClient(member).database())?.bytes ?? 0) / 1024 ** 2);
  const written = `${next} keys (${mebibytes} MiB) written in ${Math.round((Date.now() - beganMs) / 1_000)} s`;
  process.stdout.write(
    `\n${members} members of ${version} with TLS, ${cpus().length} x ${cpus()[0]?.model}: ${written}\n`,
  );
}

/** The benchmark writes faster than the leader's agent can archive on the same cores. */
async function untilArchived({ cluster, member }: Scene): Promise<void> {
  const index = await createEtcdClient(member).raftIndex();
  await until('the archive has the writes', async () => ((await itemOf(cluster, 'archive'))?.last.index ?? 0) >= index);
}

async function timed(what: string, work: () => Promise<unknown>): Promise<Activity> {
  const fromMs = Date.now();
  await work();
  return { what, fromMs, toMs: Date.now() };
}

async function workWithAgents(scene: Scene, activities: Activity[]): Promise<void> {
  const { cluster, member, members, seconds } = scene;
  const [at, revision] = [new Date().toISOString(), (await createEtcdClient(member).revision()) ?? 0];
  await makeDailyBackupDue(cluster);
  const backups = new Set<string>();
  async function isDone(): Promise<boolean> {
    const [backup, archive] = await Promise.all([itemOf(cluster, 'backup'), itemOf(cluster, 'archive')]);
    if (backup?.busyUntilMs) activities.push({ what: 'backup', fromMs: Date.now(), toMs: Date.now() + pollMs });
    if (backup?.last !== undefined && backup.last.at >= at) backups.add(backup.last.at);
    const isCompared = members === 1 || (archive?.checkpoint?.revision ?? 0) > revision;
    const isOver = Date.now() - Date.parse(at) >= seconds * 1_000;
    return isOver && isCompared && backups.size > 0 && !backup?.busyUntilMs;
  }
  await Promise.all([until('a backup and a comparison', isDone), compact(scene, activities)]);
  await sleep(settleMs);
}

/** A requested backup would run at full speed, unlike the daily one. */
export async function makeDailyBackupDue(cluster: TestCluster): Promise<void> {
  await until('the end of a backup', async () => (await itemOf(cluster, 'backup'))?.busyUntilMs === 0);
  await setInRecord(cluster, 'backup', 'last.at', new Date(Date.now() - 25 * 3_600_000).toISOString());
}

/** Compacts as kube-apiserver does, a third into the period. */
async function compact({ member, seconds }: Scene, activities: Activity[]): Promise<void> {
  const revision = await createEtcdClient(member).revision();
  await sleep((seconds * 1_000) / 3);
  const call = { ...member, path: '/kv/compaction', body: { revision, physical: true } };
  activities.push(await timed('compaction', async () => requireSuccess(await callEtcd(call), call.path)));
}

const pollMs = 1_000;

/** Poll only the record: a request for an agent's status would be load of its own. */
export async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  for (const endMs = Date.now() + givenUpAfterMs; !(await holds()); await sleep(pollMs))
    if (Date.now() > endMs) throw new Error(`${what}: not within ${givenUpAfterMs / 1_000} s`);
}

/** Returns p50, p99, p99.9 and the longest, in milliseconds. */
export function quantilesOf(requests: readonly TimedRequest[]): readonly number[] {
  const times = requests.map(({ tookMs }) => tookMs).sort((a, b) => a - b);
  return [0.5, 0.99, 0.999, 1].map((share) => times[Math.ceil(share * times.length) - 1] ?? Number.NaN);
}

/** @param periods the last one is without agents */
function printPeriods(
  periods: readonly Activity[],
  requests: readonly TimedRequest[],
  activities: readonly Activity[],
  machine: MachineLoad,
): void {
  const during = ({ fromMs, toMs }: Activity) => requests.filter(({ atMs }) => atMs >= fromMs && atMs < toMs);
  const bare = quantilesOf(during(periods.at(-1) as Activity));
  printHeader(['period', 's', 'p50', 'p99', 'p99.9', 'longest (ms)', 'failed', 'CPU of the agents (s)', 'of others']);
  for (const period of periods) {
    const { what, fromMs, toMs } = period;
    const times = quantilesOf(during(period)).map(
      (ms, at) => `${ms.toFixed(1)} (${(ms / (bare[at] ?? 0)).toFixed(1)} x)`,
    );
    const { agents = 0, others = 0 } = machine.between(fromMs, toMs);
    const [seconds, ...cpu] = [toMs - fromMs, agents, others].map((ms) => Math.round(ms / 1_000));
    process.stdout.write(`| ${[what, seconds, ...times, errorsOf(during(period)).length, ...cpu].join(' | ')} |\n`);
  }
  for (const period of periods) {
    const stalls = stallsIn(during(period)).map((stall) => describeStall(stall, period.fromMs, activities, machine));
    process.stdout.write(`\nStalls above 50 ms, ${period.what}: ${stalls.length}\n`);
    for (const stall of stalls) process.stdout.write(`  ${stall}\n`);
  }
}
