/**
 * Commands for the cluster version: lower it before a downgrade, wait for it at the end of a hop, and force a raft
 * snapshot so that older entries are not replayed.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Fault } from '#model/reports/faults.ts';
import { mayBeDowngrading } from '#model/versions/hops.ts';
import { isOlderMinor } from '#model/versions/versions.ts';
import { newestSnapshotIndex } from '#storage/dataDir.ts';
import { type CurrentClient, connectToRunningEtcd } from '../clients/etcd/currentClient.ts';
import { readEtcdVersion } from '../clients/etcd/etcdClient.ts';
import { cancelDowngrade, enableDowngrade } from '../clients/etcd/etcdDowngrade.ts';
import { describeError, fallBackTo } from '../host/errors.ts';
import { attempts } from '../host/poll.ts';
import type { Commands, ReportedVersion } from '../protocol.ts';
import { type CommandContext, requireLock } from './commandContext.ts';
import { createWaitLog } from './waitLog.ts';

const pollMs = 200;
/** The leader changes the cluster version every 4 s (etcdserver: monitorVersionInterval). */
const downgradePollMs = 1_000;
const callTimeoutMs = 3_000;
/** Writes in flight at the same time. */
const writers = 8;

/**
 * Enables the downgrade unless that was done, and waits until the older release can read this member's data.
 * @throws Fault `ClusterVersionNotReached` at the deadline; `StaleToken`
 */
export async function prepareDowngrade(
  { clusterVersion, timeoutMs }: Commands['awaitClusterVersion']['input'],
  context: CommandContext,
): Promise<{ readonly member: string }> {
  const { identity, receivedAtMs, disk } = context;
  const { address, instanceId: member } = identity;
  const logWait = createWaitLog(context.log);
  let last = '';
  const patience = {
    everyMs: downgradePollMs,
    withinMs: timeoutMs,
    sinceMs: receivedAtMs,
    isStrict: true,
    isInclusive: true,
  };
  for await (const _ of attempts(patience)) {
    if (!isOlderMinor(clusterVersion, disk.member()?.version ?? null)) return { member };
    try {
      const { server: version, cluster, storage } = await readEtcdVersion(address, callTimeoutMs);
      if (cluster === clusterVersion && storage === clusterVersion) return { member };
      last = `it reports the cluster version ${cluster} and the storage version ${storage}`;
      if (cluster !== clusterVersion && !context.isAbandoned()) {
        await requireLock(context);
        await enableDowngrade({ address, version }, clusterVersion);
      }
    } catch (error) {
      if (error instanceof Fault) throw error;
      last = describeError(error);
    }
    logWait(`${member} lacks the storage version ${clusterVersion}: ${last}`);
  }
  throw new Fault(
    'ClusterVersionNotReached',
    `${member} did not reach the storage version ${clusterVersion} within ${timeoutMs / 1000} s: ${last}`,
  );
}

/**
 * Waits until this member reports the cluster version and has answered a write and a read. A member can report the
 * version and still reject every request ("not capable"). From 3.0 on, the write creates the v3 key that 3.1 needs
 * (etcd issue 9480). A downgrade that is still in progress would keep the version low, and is cancelled.
 * @throws Fault `ClusterVersionNotReached` at the deadline
 */
export async function awaitClusterVersion(
  { clusterVersion, timeoutMs }: Commands['awaitClusterVersion']['input'],
  context: CommandContext,
): Promise<ReportedVersion> {
  const { identity, receivedAtMs } = context;
  const logWait = createWaitLog(context.log);
  let last = '';
  const patience = { everyMs: pollMs, withinMs: timeoutMs, sinceMs: receivedAtMs, isStrict: true, isInclusive: true };
  for await (const _ of attempts(patience)) {
    try {
      const { client, server: version, cluster } = await ownClient(context);
      if (clusterVersion === '' || cluster === clusterVersion) {
        await client.writeAndRead(identity.instanceId);
        await client.forgetV2Health().catch(fallBackTo(undefined));
        return { member: identity.instanceId, clusterVersion: cluster ?? '', raftIndex: await client.raftIndex() };
      }
      last = `it reports ${cluster ?? 'none'}`;
      if (mayBeDowngrading(version, cluster) && isOlderMinor(cluster, clusterVersion) && !context.isSuperseded())
        await cancelDowngrade({ address: identity.address, version });
    } catch (error) {
      last = describeError(error);
    }
    logWait(`${identity.instanceId} does not serve with the new cluster version: ${last}`);
  }
  throw new Fault(
    'ClusterVersionNotReached',
    `${identity.instanceId} did not reach the cluster version ${clusterVersion || '(any)'} within ${timeoutMs / 1000} s: ${last}`,
  );
}

/**
 * Writes entries until this member has taken a raft snapshot that covers all entries present at the start.
 * @throws Fault `RaftSnapshotNotTaken` at the deadline
 */
export async function takeRaftSnapshot(
  { timeoutMs }: Commands['takeRaftSnapshot']['input'],
  context: CommandContext,
): Promise<Commands['takeRaftSnapshot']['result']> {
  const { identity, layout, receivedAtMs } = context;
  let past: number | null = null;
  const logWait = createWaitLog(context.log);
  let last = '';
  while (performance.now() - receivedAtMs <= timeoutMs) {
    try {
      const { client } = await ownClient(context);
      past ??= await client.raftIndex();
      const snapshotIndex = newestSnapshotIndex(layout.dataDir);
      if (snapshotIndex >= past) return { member: identity.instanceId, snapshotIndex };
      last = `its newest snapshot is at ${snapshotIndex}, and its Raft log was at ${past}`;
      await Promise.all(Array.from({ length: writers }, () => client.writeAndRead(identity.instanceId)));
    } catch (error) {
      last = describeError(error);
      await sleep(pollMs);
    }
    logWait(`${identity.instanceId} has taken no raft snapshot: ${last}`);
  }
  throw new Fault(
    'RaftSnapshotNotTaken',
    `${identity.instanceId} took no raft snapshot within ${timeoutMs / 1000} s: ${last}`,
  );
}

export async function writeOwnKey({ address, instanceId }: CommandContext['identity']): Promise<void> {
  const { client } = await connectToRunningEtcd(address, callTimeoutMs);
  await client.writeAndRead(instanceId);
}

/** Returns a client for the version that this member reports now. Throws if it does not answer. */
export function ownClient({ identity }: CommandContext): Promise<CurrentClient> {
  return connectToRunningEtcd(identity.address, callTimeoutMs);
}
