/** What clients notice of a defragmentation and a join, against the same etcd processes with stopped agents. */
import { setTimeout as sleep } from 'node:timers/promises';
import { callEtcd } from '../../agent/clients/etcd/etcdCall.ts';
import { createEtcdClient } from '../../agent/clients/etcd/etcdClient.ts';
import { createdCluster, type TestCluster } from '../cluster/support/cluster.ts';
import { audited } from '../cluster/support/fragmented.ts';
import { updateGroup } from '../cluster/support/group.ts';
import { itemOf, setInRecord } from '../cluster/support/record.ts';
import { errorsOf, startGoLoad, type TimedRequest } from '../goLoad/load.ts';
import { quantilesOf, until } from './latency.ts';
import { printHeader } from './operation.ts';
import { agentPids, cpuSeconds, etcdPids, mostMiB } from './processes.ts';
import { withoutAgents } from './scheduling.ts';

/** With its key, such a value takes 10 KiB of the database. */
export const largeValue = { bytes: 10_000, perMiB: 102.4 };
const load = { rate: 200, reads: true };
/** For the connections of a new client, and for agents that were stopped. */
const warmUpMs = 2_000;

interface Scene {
  readonly cluster: TestCluster;
  readonly version: string;
  readonly seconds: number;
}

interface Period {
  readonly name: string;
  readonly prepare?: (scene: Scene) => Promise<unknown>;
  readonly run: (scene: Scene) => Promise<unknown>;
}

const periods: readonly Period[] = [
  { name: 'defragmentation', prepare: fragment, run: defragment },
  { name: 'join', run: join },
];

export async function reportOverhead(version: string, sizes: readonly number[], seconds: number): Promise<void> {
  for (const size of sizes) {
    const settings = { defragmentAbovePercent: 100 };
    await using cluster = await createdCluster({ members: 3, etcd: version, tls: true, settings });
    await fill(cluster, size);
    await archived({ cluster, version, seconds });
    await measure({ cluster, version, seconds });
  }
}

async function fill(cluster: TestCluster, size: number): Promise<void> {
  const [count, beganMs, cpu] = [Math.round(size * largeValue.perMiB), Date.now(), cpuSeconds(agentPids(cluster))];
  // A fifth is deleted before the defragmentation.
  for (const [prefix, keys] of Object.entries({ '/deleted/': count / 5, '/kept/': (4 * count) / 5 })) {
    const all = Math.round(keys);
    await (await startGoLoad(cluster, { prefix, keys: all, count: all, bytes: largeValue.bytes })).ended;
  }
  const agents = `agents: ${(cpuSeconds(agentPids(cluster)) - cpu).toFixed(1)} s of CPU`;
  const etcd = `largest etcd: ${mostMiB(await etcdPids(cluster), 'VmRSS')} MiB`;
  process.stdout.write(
    `\n${size} MiB written in ${Math.round((Date.now() - beganMs) / 1_000)} s; ${agents}; ${etcd}\n`,
  );
}

async function measure(scene: Scene): Promise<void> {
  const { cluster, seconds } = scene;
  const agents = agentPids(cluster);
  const bare: TimedRequest[] = [];
  printHeader(['period', 's', 'p50', 'p99', 'p99.9', 'longest (ms)', 'failed', 'CPU of 3 agents (s)', 'peak (MiB)']);
  for (const { name, prepare, run } of periods) {
    await prepare?.(scene);
    const cpu = cpuSeconds(agents);
    const requests = await during(cluster, () => run(scene));
    printRow(name, requests, (cpuSeconds(agents) - cpu).toFixed(1), mostMiB(agents, 'VmHWM'));
    // Four members are another cluster.
    if (run === join) continue;
    bare.push(...(await during(cluster, () => withoutAgents(cluster, () => sleep((seconds / 3) * 1_000)))));
  }
  printRow('agents stopped, between these', bare, 0, 0);
}

async function during(cluster: TestCluster, work: () => Promise<unknown>): Promise<readonly TimedRequest[]> {
  const client = await startGoLoad(cluster, load);
  await sleep(warmUpMs);
  const fromMs = Date.now();
  await work().catch((error: Error) => process.stdout.write(`${error.message}\n`));
  const toMs = Date.now();
  return (await client.stop()).filter(({ atMs }) => atMs >= fromMs && atMs < toMs);
}

function printRow(name: string, requests: readonly TimedRequest[], ...more: readonly (string | number)[]): void {
  const quantiles = quantilesOf(requests).map((ms) => ms.toFixed(1));
  const cells = [name, Math.round(requests.length / load.rate), ...quantiles, errorsOf(requests).length, ...more];
  process.stdout.write(`| ${cells.join(' | ')} |\n`);
}

async function membersOf({ cluster, version }: Scene) {
  const members = (await cluster.localAws.instances()).map(({ address }) => ({ address, version, timeoutMs: 60_000 }));
  return members as [(typeof members)[number], ...typeof members];
}

/** Waits until the archive has the data, and needs no further backup. */
async function archived(scene: Scene): Promise<void> {
  const index = await createEtcdClient((await membersOf(scene))[0]).raftIndex();
  let calmRounds = 0;
  await until('the archive has the writes', async () => {
    const [archive, backup] = await Promise.all([itemOf(scene.cluster, 'archive'), itemOf(scene.cluster, 'backup')]);
    const isCalm = (archive?.last.index ?? 0) >= index && backup?.last?.archive === archive?.id && !backup?.busyUntilMs;
    calmRounds = isCalm ? calmRounds + 1 : 0;
    // Agents check every 10 s whether a backup is due.
    return calmRounds > 11;
  });
}

async function fragment(scene: Scene): Promise<void> {
  const [member] = await membersOf(scene);
  await callEtcd({
    ...member,
    path: '/kv/deleterange',
    body: { key: btoa('/deleted/'), range_end: btoa('/deleted0') },
  });
  const client = createEtcdClient(member);
  await client.compact((await client.revision()) ?? 0);
}

async function defragment({ cluster }: Scene): Promise<void> {
  await setInRecord(cluster, 'settings', 'defragmentFromMiB', 1);
  await setInRecord(cluster, 'settings', 'defragmentAbovePercent', 10);
  await until('three defragmentations', async () => (await audited(cluster, /defragmented/)) >= 3);
  await sleep(5_000);
}

async function join({ cluster }: Scene): Promise<void> {
  await updateGroup(cluster, { MaxSize: 5, DesiredCapacity: 4 });
  await until('a fourth voter', async () => (await audited(cluster, /promoted/)) > 0);
}
