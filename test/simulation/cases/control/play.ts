/** Plays one schedule with or without the agents' remedies. This file and what it imports run in a simulated process. */
import { setTimeout as sleep } from 'node:timers/promises';
import { latestPatch } from '#model/versions/minors.ts';
import { createdCluster } from '../../../cluster/support/cluster.ts';
import { leaderFirst, settled } from '../../../cluster/support/group.ts';
import { putItem } from '../../../cluster/support/record.ts';
import type { Cluster } from '../../etcd/etcdCluster.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import { makeSick } from '../health/sickness.ts';
import { connectClients, type Harm } from './clients.ts';
import type { ControlFault, ControlSchedule } from './schedule.ts';

export interface Played extends Harm {
  /** By the agents. */
  readonly stops: number;
  readonly moves: number;
  readonly etcdHashes: number;
}

export const controlCluster = {
  members: 3,
  etcd: latestPatch('3.6'),
  links: true,
  settings: { quotaMiB: 8_192, dataVolumeGiB: 50 },
} as const;

/** As Kubernetes does. */
const compactEverySeconds = 300;

export async function playControl(
  simulation: Simulation,
  schedule: ControlSchedule,
  isPaused: boolean,
): Promise<Played> {
  const { weather, watch } = simulation;
  const cluster = await createdCluster(controlCluster);
  await putItem(cluster, { cluster: cluster.outputs.ClusterName, item: 'pause', minutes: isPaused ? 1_440 : 0 });
  await sleep(30_000);
  const members = leaderFirst(await settled(cluster, 3));
  const model = simulation.clusters.at(-1) as Cluster;
  const { etcd } = model.world;
  const clients = connectClients(cluster, etcd, weather);
  Object.assign(weather, { databaseMiB: schedule.databaseMiB, fileHashMs: (schedule.fileHashSeconds ?? 0) * 1_000 });

  async function strike({ kind, member, atSeconds, forSeconds }: ControlFault): Promise<void> {
    const { address = '', instanceId = '' } = members[member] ?? {};
    await sleep(atSeconds * 1_000);
    watch.say('FAULT', `${kind} on ${instanceId} for ${forSeconds} s`);
    if (kind === 'overload') {
      clients.setHeavyClient(etcd.nodes.find((node) => node.address === address) ?? null);
      return sleep(forSeconds * 1_000).then(() => clients.setHeavyClient(null));
    }
    if (weather.sickMembers.get(address) === 'overload') weather.sickMembers.delete(address);
    const root = cluster.localAws.services.ec2.machine(instanceId)?.root ?? '';
    await makeSick(weather, { address, root }, kind, forSeconds * 1_000);
  }

  const struck = Promise.all(schedule.faults.map(strike));
  for (let second = 1; second <= schedule.seconds; second++) {
    await sleep(1_000);
    clients.sendRequests();
    // Without a quorum, it fails like the requests that are counted.
    void writeAndCompact(model, second).catch(() => {});
  }
  await struck;
  const stops = etcd.nodes.reduce((sum, node) => sum + node.stops, 0);
  const played = {
    ...clients.harm,
    stops,
    moves: etcd.moves,
    etcdHashes: watch.counts.get('stalls for etcdHash') ?? 0,
  };
  await cluster.close();
  return played;
}

async function writeAndCompact({ api, disks, world }: Cluster, second: number): Promise<void> {
  const leader = [...disks.values()].find(({ node }) => node === world.etcd.leader);
  if (leader === undefined) return;
  const answer = await api.call(leader, '/kv/put', { key: Buffer.from('busy').toString('base64'), value: '' });
  const { revision } = (answer as { header: { revision: string } }).header;
  if (second % compactEverySeconds === 0)
    await api.call(leader, '/kv/compaction', { revision: Number(revision) - 100 });
}
