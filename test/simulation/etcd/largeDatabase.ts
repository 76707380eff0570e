/**
 * Lets the few simulated keys behave like a large database: etcd reports that size, and all that reads the whole database
 * takes its time. Not modelled: the time of a download.
 */

import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { mebibyte } from '#model/data/volumeSpace.ts';
import type { Program, SimulatedProcess } from '../machinery/node/machine.ts';
import type { Cluster } from './etcdCluster.ts';
import { databaseOf } from './etcdDatabase.ts';
import type { EtcdDisk } from './etcdDisk.ts';

/** Milliseconds for each MiB, as three members of 2.8 GiB took them on two cores and one disk. */
const msPerMiB = { start: 35, etcdHash: 20, fileHash: 25, snapshot: 20 };
/** A snapshot sends one real MiB in this time, so that a backup sees its progress. */
const blockEveryMs = 5_000;

function passTime({ world }: Cluster, ms: number): Promise<void> {
  return new Promise((wake) => world.timeline.after(ms, wake));
}

const getDurationMs = ({ world }: Cluster, work: keyof typeof msPerMiB): number =>
  world.weather.databaseMiB * msPerMiB[work];

/** etcd serves nothing while it reads its database, or receives it. */
export async function stallEtcd(
  owner: SimulatedProcess,
  cluster: Cluster,
  { node }: EtcdDisk,
  work: 'start' | 'etcdHash',
): Promise<void> {
  const { watch } = cluster.world;
  if (!owner.alive) return;
  if (!node.isPrivate) watch.count(`stalls for ${work}`);
  owner.machine.signal(owner.pid, 'SIGSTOP');
  owner.isComputing = true;
  node.isLoading = work === 'start';
  await passTime(cluster, getDurationMs(cluster, work));
  if (owner.alive) node.isLoading = false;
  owner.isComputing = false;
  if (owner.alive) owner.machine.signal(owner.pid, 'SIGCONT');
}

/** The messages of `Maintenance/Snapshot`: the database, unused pages, and the SHA-256 of both. */
export async function* streamSnapshot(cluster: Cluster, disk: EtcdDisk): AsyncGenerator<object> {
  const length = Math.ceil(getDurationMs(cluster, 'snapshot') / blockEveryMs);
  const blocks = [
    databaseOf(cluster.keysAt(disk.last), disk.firstIndex),
    ...Array<Buffer>(length).fill(Buffer.alloc(mebibyte)),
  ];
  const hash = createHash('sha256');
  for (const [at, block] of blocks.entries()) {
    if (at > 0) await passTime(cluster, blockEveryMs);
    hash.update(block);
    yield { blob: block.toString('base64'), remaining_bytes: String((length - at) * mebibyte) };
  }
  yield { blob: hash.digest('base64') };
}

/** The agent's child that hashes the database file (agent/duties/comparison/fileHash/hashProcess.ts). */
export function fileHashProgram(clusters: readonly Cluster[]): Program {
  async function hashFile(owner: SimulatedProcess, line: string): Promise<void> {
    const dataDir = join(JSON.parse(line).database, '../../..');
    const cluster = clusters.findLast(({ disks }) => disks.has(dataDir));
    const disk = cluster?.disks.get(dataDir);
    if (cluster === undefined || disk === undefined) throw new Error(`${dataDir} has no database`);
    const readHash = async () => (await cluster.api.call(disk, '/maintenance/hashkv', {})) as Record<string, unknown>;
    const { hash, compact_revision } = await readHash();
    await passTime(cluster, cluster.world.weather.fileHashMs || getDurationMs(cluster, 'fileHash'));
    const isCompacted = (await readHash()).compact_revision !== compact_revision;
    const hashed = { state: 'hashed', hash, compactRevision: Number(compact_revision) };
    if (owner.alive) owner.stdout.write(JSON.stringify(isCompacted ? { state: 'compacted' } : hashed));
  }
  return (owner) => {
    if (owner.args[0] !== 'nice' || owner.args.at(-1) !== 'hash') return false;
    createInterface({ input: owner.stdin }).once('line', (line) =>
      hashFile(owner, line).then(
        () => owner.end(0, null),
        () => owner.end(1, null),
      ),
    );
    return true;
  };
}
