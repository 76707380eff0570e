/** Writes to a cluster with an archive, and losses of its members and of archived objects. */
import { readFileSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { EC2Client, TerminateInstancesCommand } from '@aws-sdk/client-ec2';
import { latestPatch } from '#model/versions/minors.ts';
import type { StoredObject } from '../../../infra/local/aws/s3/store.ts';
import { readFolder, write } from '../../../infra/local/rehearse/kv.ts';
import { findNewestBackup, followLog, parsePartKeys } from '../../../tasks/recovery/decide/archivedState.ts';
import type { RestoredKeys } from '../../../tasks/recovery/tasks.ts';
import { eventually, sdkOptions, statusOf, succeeds, type TestCluster } from './cluster.ts';
import { restoreKeys } from './executions.ts';
import { gone, type Member, settled } from './group.ts';
import { itemOf } from './record.ts';

/** Release of the clusters. */
export const etcd = latestPatch('3.5');

export async function writeAll(cluster: TestCluster, folder: string, count: number): Promise<void> {
  const [{ address = '' } = {}] = await cluster.members();
  for (let n = 0; n < count; n++) await write(address, etcd, `${folder}/${n}`, `v${n}`);
}

export async function countAt(cluster: TestCluster, folder: string): Promise<number[]> {
  const members = await settled(cluster, 3, 300_000);
  return Promise.all(members.map(async ({ address }) => (await readFolder(address, etcd, folder)).size));
}

export const archiveKeys = (cluster: TestCluster) =>
  ['base/', 'log/'].flatMap((prefix) =>
    cluster.localAws.services.s3.store.list(cluster.outputs.BucketName ?? '', prefix, '', 1_000).map(({ key }) => key),
  );

/**
 * Waits until the bucket has everything that was written before. Returns a time to which it can be restored.
 * @param writeMarker by default through the JSON gateway, which rejects this process while auth is on
 */
export async function archived(
  cluster: TestCluster,
  writeMarker = () => writeAll(cluster, 'marker', 1),
): Promise<string> {
  const since = Date.now();
  const atMs = await eventually('the archive', async () => {
    // A part is stored once clients write.
    await writeMarker();
    const [archive, backup] = [await itemOf(cluster, 'archive'), await itemOf(cluster, 'backup')];
    const [one] = await cluster.members();
    if (archive?.clusterId !== one?.status?.member?.clusterId || backup?.last?.archive !== archive?.id) return null;
    const keys = archiveKeys(cluster);
    const newest = findNewestBackup(keys, null);
    const state = newest?.archive === archive?.id && newest && followLog(newest, parsePartKeys(keys), null);
    return state && state.parts.length > 0 && state.atMs > Math.max(state.backup.atMs, since + 2_000) && state.atMs;
  });
  return new Date(atMs).toISOString();
}

/** Runs RestoreKeys, and returns the values by key. Throws an error with the cause if it fails. */
export async function restoredKeys(cluster: TestCluster, request: object): Promise<Map<string, string>> {
  const { output = '' } = await succeeds(restoreKeys(cluster, request));
  const { store } = cluster.localAws.services.s3;
  const file = store.get(cluster.outputs.BucketName ?? '', (JSON.parse(output) as RestoredKeys).object) as StoredObject;
  const { kvs } = JSON.parse(await text(store.read(file))) as { kvs: readonly { key: string; value?: string }[] };
  const plain = (encoded = '') => Buffer.from(encoded, 'base64').toString();
  return new Map(kvs.map(({ key, value }) => [plain(key), plain(value)]));
}

export async function putObject({ localAws, outputs }: TestCluster, key: string, content: Buffer): Promise<void> {
  await localAws.services.s3.store.put(outputs.BucketName ?? '', key, Readable.from([content]));
}

/** Rejects the parts of the log until the result is removed. */
export function failUploads({ localAws }: TestCluster): { remove(): void } {
  const parts = { service: 's3', operation: /^PUT .*\/log\// } as const;
  return localAws.services.disturbances.add({ ...parts, kind: 'error', code: 'AccessDenied', statusCode: 403 });
}

export function flipByte(file: string): void {
  const content = readFileSync(file);
  const middle = Math.floor(content.length / 2);
  content[middle] = (content[middle] ?? 0) ^ 1;
  writeFileSync(file, content);
}

/** Deletes the last part but one of the archived log. Returns the repair. */
export async function partDeleted(cluster: TestCluster): Promise<() => Promise<void>> {
  const { store } = cluster.localAws.services.s3;
  const bucket = cluster.outputs.BucketName ?? '';
  const { key = '' } = store.list(bucket, 'log/', '', 10_000).at(-2) ?? {};
  const content = await buffer(store.read(store.get(bucket, key) as StoredObject));
  store.delete(bucket, key);
  return () => putObject(cluster, key, content);
}

/** Damages the newest backup, or the last part but one of the archived log. Returns the repair. */
export function damaged(cluster: TestCluster, what: 'base' | 'log', damage: (file: string) => void): () => void {
  const { store } = cluster.localAws.services.s3;
  const bucket = cluster.outputs.BucketName ?? '';
  const objects = store.list(bucket, `${what}/`, '', 10_000).filter(({ key }) => key.endsWith('.gz'));
  const { file = '' } = store.get(bucket, objects.at(what === 'base' ? -1 : -2)?.key ?? '') ?? {};
  const content = readFileSync(file);
  damage(file);
  return () => writeFileSync(file, content);
}

export async function terminateThroughEc2(
  cluster: TestCluster,
  instances: readonly { readonly instanceId: string }[],
): Promise<void> {
  const InstanceIds = instances.map(({ instanceId }) => instanceId);
  const ec2 = new EC2Client(sdkOptions(cluster.localAws));
  await ec2.send(new TerminateInstancesCommand({ InstanceIds })).finally(() => ec2.destroy());
  for (const instanceId of InstanceIds) await gone(cluster, instanceId, 300_000);
}

/** Terminates all members but one. RecoverCluster refuses until that one reports that it answers no reads. */
export async function loseQuorum(cluster: TestCluster, kept: Member): Promise<void> {
  const others = (await cluster.members()).filter(({ instanceId }) => instanceId !== kept.instanceId);
  await terminateThroughEc2(cluster, others);
  await eventually('the loss', async () => (await statusOf(kept.address))?.answersReads === false);
}
