/** Creates clusters for upgrades and migrations, and checks their members afterwards. */

import { expect } from '@jest/globals';
import type { TransportMode } from '#model/record/start.ts';
import { latestPatch } from '#model/versions/minors.ts';
import type { Description } from '../../../agent/protocol.ts';
import { write } from '../../../infra/local/rehearse/kv.ts';
import { createdCluster, type TestCluster, type TestClusterOptions, within } from './cluster.ts';
import { stayingMembers } from './group.ts';
import { lockOf } from './record.ts';

/** @param memberHealthyTimeoutSeconds time after which an operation gives up a member */
export const createdWith = (
  etcd: string,
  members: number,
  memberHealthyTimeoutSeconds = 180,
  more: Pick<TestClusterOptions, 'tls'> = {},
): Promise<TestCluster> => createdCluster({ members, etcd, settings: { memberHealthyTimeoutSeconds }, ...more });

/** Returns the first of two releases that not every member runs. */
export async function otherRelease(cluster: TestCluster): Promise<string> {
  const members = await cluster.members();
  const releases = ['3.5.31', latestPatch('3.5')];
  return releases.find((version) => members.some(({ status }) => status?.etcd.version !== version)) ?? '';
}

/** Returns `RELEASE CLUSTER-VERSION` of each member. */
export async function runs(cluster: TestCluster): Promise<readonly string[]> {
  const members = await cluster.members();
  return members.map(({ status }) => `${status?.etcd.version} ${status?.member?.clusterVersion}`);
}

/**
 * Expects that every member runs the release, reports its minor, is healthy and has not crashed, and that the lock is
 * free.
 */
export async function expectUpgraded(cluster: TestCluster, version: string, size: number): Promise<void> {
  const clusterVersion = `${version.split('.').slice(0, 2).join('.')}.0`;
  // An agent returns its last observation if a new one takes long.
  const isNew = ({ etcd, member }: Description) =>
    etcd.version === version && member?.clusterVersion === clusterVersion;
  const members = await within(30_000, `all members report ${version}`, async () => {
    const all = await stayingMembers(cluster);
    // After a hop to 3.5, the members restart for lease checkpoints.
    const mayRestart = ({ health }: Description) => clusterVersion === '3.5.0' && health.verdict !== 'healthy';
    return all.every(({ status }) => status !== null && isNew(status) && !mayRestart(status)) && all;
  });
  expect(members).toHaveLength(size);
  expect(new Set(members.map(({ status }) => status?.member?.clusterId)).size).toBe(1);
  for (const { status } of members) {
    expect(status?.etcd).toMatchObject({ version, crashes: 0 });
    expect(status?.health).toEqual({ verdict: 'healthy' });
    expect(status?.member?.members).toHaveLength(size);
  }
  expect((await lockOf(cluster))?.holder).toBeUndefined();
}

/** Expects that every member has the transport, is healthy and has not crashed, and that the lock is free. */
export async function expectServing(cluster: TestCluster, transport: TransportMode): Promise<void> {
  for (const { status } of await cluster.members()) {
    expect([status?.transport, status?.health]).toEqual([transport, { verdict: 'healthy' }]);
    expect(status?.etcd.crashes).toBe(0);
  }
  expect((await lockOf(cluster))?.holder).toBeUndefined();
}

/** Returns by instance id how often etcd was started. */
export async function startsOf(cluster: TestCluster): Promise<ReadonlyMap<string, number>> {
  return new Map((await cluster.members()).map(({ instanceId, status }) => [instanceId, status?.etcd.starts ?? 0]));
}

/** Returns how often each member's etcd was started since `before`. */
export async function startedSince(
  cluster: TestCluster,
  before: ReadonlyMap<string, number>,
): Promise<readonly number[]> {
  return [...(await startsOf(cluster))].map(([id, count]) => count - (before.get(id) ?? 0));
}

/**
 * Waits for three healthy members that list three members.
 * @param lost instance that does not count
 */
export async function threeHealthy(cluster: TestCluster, lost: string): Promise<void> {
  await within(120_000, 'three healthy members', async () => {
    const members = (await cluster.members()).filter(({ instanceId }) => instanceId !== lost);
    const healthy = members.filter(({ status }) => status?.health.verdict === 'healthy');
    return healthy.length === 3 && healthy.every(({ status }) => status?.member?.members.length === 3);
  });
}

/** Writes more than the 10,000 entries per snapshot and the 5,000 kept for followers, so that a new member needs a snapshot. */
export async function compactLog(address: string, etcd: string): Promise<void> {
  let next = 0;
  const writer = async () => {
    while (next < 16_000) {
      next++;
      await write(address, etcd, `fill-${next % 100}`, String(next));
    }
  };
  await Promise.all(Array.from({ length: 32 }, writer));
}

/** Returns the id of an instance that runs this release, a follower if there is one. */
export async function findRunning(cluster: TestCluster, version: string): Promise<string> {
  const members = (await stayingMembers(cluster)).filter(({ status }) => status?.etcd.version === version);
  const [found] = [...members.filter(({ status }) => !status?.member?.isLeader), ...members];
  if (found === undefined) throw new Error(`no member runs ${version}`);
  return found.instanceId;
}
