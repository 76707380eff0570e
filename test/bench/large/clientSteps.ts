/** The steps that show what clients notice of faults and operations. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isOlderMinor } from '#model/versions/versions.ts';
import { startLoad } from '../../../infra/local/rehearse/load.ts';
import { succeeds, type TestCluster } from '../../cluster/support/cluster.ts';
import { followDns } from '../../cluster/support/dns.ts';
import { runRotation, upgrade } from '../../cluster/support/executions.ts';
import { gone } from '../../cluster/support/group.ts';
import { auditTrail } from '../../cluster/support/record.ts';
import { ladder } from '../../etcdVersions.ts';
import { startGoLoad, type TimedRequest } from '../../goLoad/load.ts';
import { until } from '../latency.ts';
import { findFollower, longestWaitMs, type Scene, type Step } from './scene.ts';

const requestsPerSecond = 40;
/** A slower request counts as failed. */
const deadlineMs = 10_000;
const connectMs = 2_000;

/** Returns the requests of etcd's Go client during the work. Half of them are writes. */
export async function recordRequests(
  cluster: TestCluster,
  rate: number,
  work: () => Promise<unknown>,
): Promise<readonly TimedRequest[]> {
  const client = await startGoLoad(cluster, { rate, reads: true });
  await sleep(connectMs);
  const beganMs = Date.now();
  await work().finally(client.stop);
  return (await client.ended).filter(({ atMs }) => atMs >= beganMs);
}

export async function countTakeovers(cluster: TestCluster): Promise<number> {
  return (await auditTrail(cluster)).filter(
    ({ what, why }) => what.startsWith('leadership moved') && why.startsWith('the agent of'),
  ).length;
}

/** Counts until all members serve again. */
async function describeFailures(scene: Scene, work: () => Promise<unknown>): Promise<string> {
  const requests = await recordRequests(scene.cluster, requestsPerSecond, () => work().then(() => findFollower(scene)));
  const failed = requests.filter(({ error, tookMs }) => error !== null || tookMs > deadlineMs);
  return `${failed.length} of ${requests.length} requests failed`;
}

export const killFollower: Step = async (scene) => {
  const { pid } = await findFollower(scene);
  if (!pid) throw new Error('the follower has no etcd');
  const isReplaced = async () => (await scene.cluster.members()).every(({ status }) => status?.etcd.pid !== pid);
  return describeFailures(scene, async () => {
    process.kill(pid, 'SIGKILL');
    await until('the agent notices it', isReplaced);
  });
};

export const loseFollower: Step = async (scene) => {
  const { instanceId } = await findFollower(scene);
  return describeFailures(scene, async () => {
    await scene.cluster.localAws.services.ec2.lose(instanceId);
    await gone(scene.cluster, instanceId, longestWaitMs);
  });
};

export const upgradeMinor: Step = async (scene) => {
  const to = ladder.find((version) => isOlderMinor(scene.version, version));
  if (to === undefined) return `no minor follows ${scene.version}`;
  return `to ${to}: ${await describeFailures(scene, () => succeeds(upgrade(scene.cluster, { to })))}`;
};

/** All addresses change, so this client follows DNS. It only writes. */
export const rotateInstances: Step = async (scene) => {
  const { cluster } = scene;
  const { version } = await findFollower(scene);
  const toTarget = (addresses: readonly string[]) => ({
    addresses,
    version,
    ...(cluster.identity && { identity: cluster.identity }),
  });
  let load: Awaited<ReturnType<typeof startLoad>> | undefined;
  const followed = await followDns(cluster, (addresses) => void load?.aim(toTarget(addresses)));
  load = await startLoad({ target: toTarget(followed.addresses()), everyMs: 2_000 / requestsPerSecond });
  const end = await runRotation(cluster, { reason: 'benchmark' }).finally(followed.stop);
  const { failed, offered } = await load.stop();
  await succeeds(end);
  return `${failed} of ${offered} writes failed`;
};
