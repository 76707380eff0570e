/** A client that writes a new key every second. It calls the model directly, whatever the transport of the members. */
import { restoredKeys } from '../../../cluster/support/archive.ts';
import type { Cluster } from '../../etcd/etcdCluster.ts';
import { type Scene, serves } from './scene.ts';

interface Write {
  readonly key: Buffer;
  /** When it was acknowledged, in epoch milliseconds. */
  readonly atMs: number;
  readonly cluster: Cluster;
  /** Of its entry in the raft log. */
  readonly index: number;
}

export interface Client {
  /** Returns the oldest acknowledged write of the serving cluster that follows a raft index. */
  firstWriteAfter(index: number): Write | undefined;
  /** Excuses the writes of the last milliseconds. */
  mayLose(lastMs: number): void;
  stop(): void;
  /** Returns which acknowledged keys the cluster lacks; null if none. */
  lostInCluster(): string | null;
  /** Does the same for the writes before a time, also for excused ones, but not for those that an earlier restore has lost. */
  lostBefore(atMs: number): string | null;
  /** As `lostInCluster` for the archive, with RestoreKeys. */
  lostInArchive(): Promise<string | null>;
}

export function startClient(scene: Scene): Client {
  const acknowledged: Write[] = [];
  const excused = new Set<Write>();
  const listRequired = () => acknowledged.filter((write) => !excused.has(write));
  let count = 0;
  const timer = setInterval(() => {
    const { serving } = scene;
    const leader = [...(serving?.disks.values() ?? [])].find(({ node }) => node === serving?.world.etcd.leader);
    if (serving === undefined || leader === undefined || !serves(serving)) return;
    // A new cluster has a leader a moment before it has a version.
    if (serving.requests.clusterVersion === null && leader.version.startsWith('3.')) return;
    // The model does not restore keys of the v2 API, so they are only load.
    if (!serving.requests.clusterVersion?.startsWith('3.')) return serving.requests.commit('v2');
    const key = Buffer.from(`client/${++count}`);
    const indexOfWrite = () =>
      serving.firstIndex + serving.requests.entries.findLastIndex(({ data }) => data.includes(key)) + 1;
    serving.api.call(leader, '/kv/put', { key: key.toString('base64'), value: '' }).then(
      () => {
        scene.writtenAtMs = Date.now();
        acknowledged.push({ key, atMs: Date.now(), cluster: serving, index: indexOfWrite() });
      },
      () => {},
    );
  }, 1_000);

  return {
    firstWriteAfter: (index) =>
      acknowledged.find((write) => write.cluster === scene.serving && write.index > index && !excused.has(write)),
    mayLose(lastMs) {
      for (const write of acknowledged) if (write.atMs >= Date.now() - lastMs) excused.add(write);
    },
    stop: () => clearInterval(timer),
    lostInCluster: () => lostIn('the cluster', listRequired(), listKeys(scene.serving), 'hex'),
    lostBefore(atMs) {
      const replaced = acknowledged.findLast(({ cluster }) => cluster !== scene.serving)?.cluster;
      const inherited = listKeys(replaced);
      const promised = acknowledged.filter(
        (write) => write.atMs < atMs && (write.cluster === replaced || inherited.includes(write.key.toString('hex'))),
      );
      return lostIn('the cluster', promised, listKeys(scene.serving), 'hex');
    },
    lostInArchive: () =>
      restoredKeys(scene.cluster, { prefix: 'client/' }).then(
        (keys) => lostIn('the archive', listRequired(), [...keys.keys()], 'utf8'),
        (error: Error) => `the archive cannot be restored: ${error.message}`,
      ),
  };
}

/** Returns the keys in hex. */
function listKeys(cluster: Cluster | undefined): readonly string[] {
  return cluster?.keysAt(cluster.requests.entries.length).keys.map(([key]) => key) ?? [];
}

function lostIn(place: string, writes: readonly Write[], keys: readonly string[], encoding: BufferEncoding) {
  const lost = writes.filter(({ key }) => !keys.includes(key.toString(encoding)));
  return lost.length === 0 ? null : `${place} lacks ${lost.length} acknowledged writes, from ${lost[0]?.key} on`;
}
