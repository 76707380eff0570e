/** A test cluster of three members with TLS, whose instances are containers. */
import { deployCluster } from '../../infra/local/start/deploy.ts';
import { openTestCluster, prepareTestCluster, succeeds, type TestCluster, within } from '../cluster/support/cluster.ts';
import { assemblyOf, lastOfOneZero } from '../cluster/support/olderSources.ts';
import { updateToTwoZero } from '../cluster/support/updates.ts';
import { createHost, type Host } from './container.ts';
import type { Network } from './network.ts';
import { etcd } from './prepare.ts';

export const clusterOptions = { members: 3, etcd: etcd.first, tls: true };

let old: string | undefined;

/** Returns the assembly of the last commit of 1.0. */
export function oldAssembly(): string {
  // The CDK's validation takes most of the time of a synthesis.
  process.env.CDK_VALIDATION = 'false';
  old ??= assemblyOf(lastOfOneZero, { etcdVersion: etcd.first });
  return old;
}

export interface HostCluster extends TestCluster {
  /** Returns the hosts that their group does not terminate, oldest first. */
  hosts(): readonly Host[];
  /** Returns true if the host was launched with the user data of these sources. */
  isCurrent(host: Host): boolean;
  /** Deploys these sources, unless the cluster has them. */
  deployCurrent(): Promise<void>;
}

/**
 * Creates the cluster.
 * @param assembly default: that of these sources
 */
export async function openHostCluster(network: Network, assembly?: string): Promise<HostCluster> {
  const all = new Map<string, Host>();
  const current = new Set<Host>();
  let isDeployed = assembly === undefined;
  const cluster = await openTestCluster({
    ...clusterOptions,
    ...(assembly !== undefined && { assembly }),
    opened: ({ services, context }) =>
      services.ec2.runOn((source) => {
        const host = createHost(context, network, source);
        all.set(host.instanceId, host);
        if (isDeployed) current.add(host);
        return host;
      }),
  });
  async function close(): Promise<void> {
    // Faster than a shutdown, in which each leader hands over.
    await Promise.all([...all.values()].map((host) => host.cutPower()));
    await cluster.close();
  }
  await succeeds(cluster.ended(cluster.firstExecution)).catch((error) => close().then(() => Promise.reject(error)));
  return {
    ...cluster,
    close,
    hosts: () =>
      cluster.localAws.services.ec2
        .instances()
        .filter(({ state, targetLifecycleState }) => state === 'running' && targetLifecycleState !== 'Terminated')
        .flatMap(({ instanceId }) => all.get(instanceId) ?? []),
    isCurrent: (host) => current.has(host),
    async deployCurrent() {
      if (isDeployed) return;
      // Today's defaults would restart the members.
      const settings = { advertiseNames: false, boundLog: false, tuneMemory: false };
      await updateToTwoZero(cluster, { etcdVersion: etcd.first, ...settings });
      // Release 1.0 started etcd without them.
      await within(180_000, 'the restarts for lease checkpoints', async () =>
        (await cluster.members()).every(({ status }) => (status?.etcd.starts ?? 0) > 1),
      );
      const prepared = await prepareTestCluster({ ...clusterOptions, settings });
      // These sources have state machines that the earlier release lacks.
      Object.assign(cluster.outputs, await deployCluster(cluster.localAws, prepared));
      isDeployed = true;
    },
  };
}
