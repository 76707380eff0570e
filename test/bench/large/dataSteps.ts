/** The steps that move all data: the bulk load, a backup, and the restores. */
import { setTimeout as sleep } from 'node:timers/promises';
import { mebibyte, sizeText } from '#model/data/volumeSpace.ts';
import { createEtcdClient } from '../../../agent/clients/etcd/etcdClient.ts';
import { repeatDuring } from '../../../agent/host/repeatDuring.ts';
import { write } from '../../../infra/local/rehearse/kv.ts';
import { succeeds, type TestCluster } from '../../cluster/support/cluster.ts';
import { recovered, restoreKeys, testRestore } from '../../cluster/support/executions.ts';
import { gone } from '../../cluster/support/group.ts';
import { itemOf, putItem } from '../../cluster/support/record.ts';
import { startGoLoad } from '../../goLoad/load.ts';
import { until } from '../latency.ts';
import { countKeys, measureBareBackup, measureBareRestore } from './baselines.ts';
import { describeAgainst, findFollower, longestWaitMs, measureSeconds, runClient, type Step } from './scene.ts';

/** etcd takes a raft snapshot after so many entries, and then deletes its old log. */
const snapshotCount = 10_000;

/** Returns the id of the archive once it has a backup, and none is running. */
async function awaitBackedUp(cluster: TestCluster, since = ''): Promise<string> {
  let id = '';
  await until('a backup', async () => {
    const [archive, backup] = await Promise.all([itemOf(cluster, 'archive'), itemOf(cluster, 'backup')]);
    id = archive?.id ?? '';
    return backup?.last?.archive === id && backup.last.at >= since && backup.busyUntilMs === 0;
  });
  return id;
}

export async function requestBackup(cluster: TestCluster): Promise<void> {
  const at = new Date().toISOString();
  await putItem(cluster, { cluster: cluster.outputs.ClusterName, item: 'backup-request', at });
  await awaitBackedUp(cluster, at);
}

/** It ends with a raft snapshot and a backup, so that the later steps find the same data at every size. */
export const loadInBulk: Step = async (scene) => {
  const { cluster, sizeMiB } = scene;
  const member = await findFollower(scene);
  const client = createEtcdClient(member);
  const archive = await awaitBackedUp(cluster);
  let lagMs = 0;
  async function noteLag(): Promise<void> {
    lagMs = Math.max(lagMs, ...(await cluster.members()).map(({ status }) => status?.archiveBehindMs ?? 0));
  }
  async function load(): Promise<readonly [written: number, archived: number]> {
    const written = await runClient({ kind: 'fill', member, identity: cluster.identity, sizeMiB });
    const index = await client.raftIndex();
    // Health checks alone would wait ten minutes for their part.
    await write(member.address, member.version, 'loaded', 'x', member.timeoutMs);
    const isArchived = async () => ((await itemOf(cluster, 'archive'))?.last.index ?? 0) >= index;
    return [written, written + (await measureSeconds(() => until('the archive has the writes', isArchived)))];
  }
  const [written, archived] = await repeatDuring(load(), 2_000, noteLag);
  const bytes = (await client.database())?.bytes ?? 0;
  await (await startGoLoad(cluster, { count: snapshotCount, bytes: 2 })).ended;
  await requestBackup(cluster);
  const gap = (await itemOf(cluster, 'archive'))?.id === archive ? 'no gap' : 'A GAP';
  const rate = (seconds: number) => `${(bytes / mebibyte / seconds).toFixed(1)} MiB/s`;
  return `etcd took ${sizeText(bytes)} at ${rate(written)}, the archive at ${rate(archived)} (${(written / archived).toFixed(2)} times); lag up to ${(lagMs / 1_000).toFixed(1)} s; ${gap}`;
};

/** Counts from the beginning of the backup. The agents take up to 10 s to notice a request, at any size. */
export const backUp: Step = async (scene) => {
  const { cluster } = scene;
  await awaitBackedUp(cluster);
  const baseline = await measureBareBackup(scene);
  await requestBackup(cluster);
  const { at = '', bytes = 0 } = (await itemOf(cluster, 'backup'))?.last ?? {};
  return `${sizeText(bytes)} in ${describeAgainst((Date.now() - Date.parse(at)) / 1_000, baseline)}`;
};

export const testBackup: Step = async ({ cluster }) => (await succeeds(testRestore(cluster, {}))).status;

export const restoreKey: Step = async (scene) => {
  const baseline = await measureBareRestore(scene);
  const seconds = await measureSeconds(async () => {
    const { output = '' } = await succeeds(restoreKeys(scene.cluster, { key: '/data/0/0' }));
    if (JSON.parse(output).keys !== 1) throw new Error(`the key was not restored: ${output}`);
  });
  return describeAgainst(seconds, baseline);
};

export const recoverFromLoss: Step = async (scene) => {
  const { cluster } = scene;
  await awaitBackedUp(cluster);
  const baseline = await measureBareRestore(scene);
  const [{ version }, keys] = [await findFollower(scene), await countKeys(scene)];
  const lost = (await cluster.localAws.instances()).map(({ instanceId }) => instanceId);
  await Promise.all(lost.map((instanceId) => cluster.localAws.services.ec2.lose(instanceId)));
  for (const instanceId of lost) await gone(cluster, instanceId, longestWaitMs);
  const beganMs = performance.now();
  const [seconds] = await Promise.all([measureSeconds(() => awaitFirstWrite(cluster, version)), recovered(cluster)]);
  const missing = keys - (await countKeys(scene));
  const allSeconds = Math.round((performance.now() - beganMs) / 1_000);
  return `first write after ${describeAgainst(seconds, baseline)}; all serve after ${allSeconds} s; ${missing} of ${keys} keys lost`;
};

async function awaitFirstWrite({ localAws, closing }: TestCluster, version: string): Promise<void> {
  for (; ; await sleep(200, null, { signal: closing })) {
    const writes = (await localAws.instances()).map(({ address }) => write(address, version, 'first', 'x'));
    if (
      await Promise.any(writes).then(
        () => true,
        () => false,
      )
    )
      return;
  }
}
