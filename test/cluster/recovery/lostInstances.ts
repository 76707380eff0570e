/**
 * All instances and disks of a serving cluster are lost at once, or two of three. RecoverCluster brings back every
 * write that was acknowledged more than five seconds before, with its revision, and leases and users. From a surviving
 * disk, it brings back every write that is in its log.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from '@jest/globals';
import { getMinorFacts, latestPatch } from '#model/versions/minors.ts';
import { exchangeWithEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import { keysOf, type StoredKey } from '../../../agent/clients/etcd/etcdKeys.ts';
import { createdCluster, eventually, type TestCluster } from '../support/cluster.ts';
import { entered, recovered, rotate, startUpgrade, stop } from '../support/executions.ts';
import { gone, leaderFirst, settled } from '../support/group.ts';
import { layoutOf } from '../support/instanceFiles.ts';
import { itemOf, setInRecord } from '../support/record.ts';
import { lostAt, startTraffic } from '../support/traffic.ts';
import { createLeaseAndUser, expectLeaseAndUser } from './leasesAndUsers.ts';

/** Acknowledged writes can be missing for this long. The agent of a new leader has to read the log first. */
const mayMissMs = (when: string) => (when === 'after the loss of the leader' ? 8_000 : 5_000);

/** Each begins something, and returns the execution that the operator has to stop. */
const during: Readonly<Record<string, (cluster: TestCluster) => Promise<string | null>>> = {
  'under load': async () => null,
  async 'after the loss of the leader'(cluster) {
    const [leader] = leaderFirst(await cluster.members());
    await cluster.localAws.services.ec2.lose(leader?.instanceId ?? '');
    return null;
  },
  async 'during a rotation'(cluster) {
    const execution = await rotate(cluster, { reason: 'a test' });
    await entered(cluster, execution, 'Wait until a new member has joined');
    return execution;
  },
  async 'during a backup'(cluster) {
    const isBase = { service: 's3', operation: /^PUT .*\/base\//, times: 1 } as const;
    cluster.localAws.services.disturbances.add({ ...isBase, kind: 'delay', delayMs: 20_000 });
    await setInRecord(cluster, 'backup', 'last.archive', 'another');
    await eventually('a backup', async () => ((await itemOf(cluster, 'backup'))?.busyUntilMs ?? 0) > 0);
    return null;
  },
  async 'during an upgrade'(cluster) {
    const execution = await startUpgrade(cluster, { to: latestPatch('3.7') });
    await entered(cluster, execution, 'Upgrade the member');
    return execution;
  },
};

/** Returns the revision of the last write of each key of the traffic. */
async function revisionsAt(address: string, version: string): Promise<ReadonlyMap<string, string>> {
  if (getMinorFacts(version).dataApi === 'v2') {
    const request = { address, path: '/v2/keys/?quorum=true', method: 'GET', timeoutMs: 10_000 };
    const { node } = JSON.parse((await exchangeWithEtcd(request)).body) as {
      readonly node: { readonly nodes: readonly { readonly key: string; readonly modifiedIndex: number }[] };
    };
    return new Map(node.nodes.map(({ key, modifiedIndex }) => [key.slice(1), String(modifiedIndex)]));
  }
  const keys: (StoredKey & { readonly mod_revision?: string })[] = [];
  for await (const some of keysOf({ address, version }, { prefix: 'traffic-' })) keys.push(...some);
  return new Map(keys.map(({ key, mod_revision = '' }) => [Buffer.from(key, 'base64').toString(), mod_revision]));
}

/** Returns those keys whose write is in the log of an instance's etcd. */
function writtenBy(cluster: TestCluster, instanceId: string, keys: readonly string[]): readonly string[] {
  const folder = join(layoutOf(cluster, instanceId).dataDir, 'member/wal');
  const log = Buffer.concat(readdirSync(folder).map((name) => readFileSync(join(folder, name))));
  return keys.filter((key) => log.includes(key));
}

/** @param when a key of `during`, or `two of three` */
export async function expectRecoveryAfterLoss(etcd: string, when: string): Promise<void> {
  await using cluster = await createdCluster({ members: 3, etcd });
  const before = await settled(cluster, 3);
  const traffic = startTraffic({ cluster, etcd, addresses: () => before.map(({ address }) => address) });
  await eventually('writes', async () => traffic.acknowledged.length > 100);
  await eventually('the first backup', async () => (await itemOf(cluster, 'backup'))?.last);
  const { address: member = '' } = leaderFirst(before).at(-1) ?? {};
  await createLeaseAndUser({ address: member, version: etcd });
  const execution = await during[when]?.(cluster);
  const count = traffic.acknowledged.length;
  await eventually('further writes', async () => traffic.acknowledged.length > count + 20);
  const old = { acknowledged: [...traffic.acknowledged], failed: [] };
  // This member may be restarting.
  const revisions = await eventually('the revisions', () => revisionsAt(member, etcd).catch(() => null));
  await sleep(mayMissMs(when));
  const all = (await cluster.members()).map(({ instanceId }) => instanceId);
  const lost = when === 'two of three' ? all.slice(1) : all;
  await Promise.all(lost.map((instanceId) => cluster.localAws.services.ec2.lose(instanceId)));
  await traffic.stop();
  for (const instanceId of lost) await gone(cluster, instanceId, 300_000);
  if (execution) await stop(cluster, execution);
  const survivor = all.find((instanceId) => !lost.includes(instanceId));
  const kept = survivor === undefined ? [] : writtenBy(cluster, survivor, traffic.acknowledged);
  const { source } = await recovered(cluster);
  expect(source).toBe(survivor ?? 'archive');
  const after = await settled(cluster, 3, 300_000);
  const version = after[0]?.status?.etcd.version ?? etcd;
  for (const { address } of after) {
    expect(await lostAt(address, version, old)).toEqual([]);
    expect(await lostAt(address, version, { acknowledged: kept, failed: [] })).toEqual([]);
    const restored = await revisionsAt(address, version);
    expect(old.acknowledged.filter((key) => restored.get(key) !== revisions.get(key))).toEqual([]);
  }
  await expectLeaseAndUser({ address: after[0]?.address ?? '', version });
}
