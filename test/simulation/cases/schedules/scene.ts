/** The simulated cluster of a schedule, as faults and invariants see it. */
import { quorum } from '#model/rules/membership.ts';
import type { Instance } from '../../../../infra/local/aws/ec2/instance.ts';
import type { Machine } from '../../../../infra/local/aws/ec2/machine.ts';
import type { LocalRegion } from '../../../../infra/local/aws/localAws.ts';
import { oldImage } from '../../../../infra/local/aws/predecessor/appliance.ts';
import type { Disturbance } from '../../../../infra/local/aws/wire/disturbanceRules.ts';
import type { RecoveryReport } from '../../../../tasks/recovery/tasks.ts';
import type { TestCluster } from '../../../cluster/support/cluster.ts';
import type { Cluster } from '../../etcd/etcdCluster.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';

export interface Scene extends Simulation {
  readonly cluster: TestCluster;
  /** Number of members at full strength. */
  readonly size: number;
  /** The cluster of the model that served clients last. */
  serving: Cluster | undefined;
  /** Whether the operator has asked for a new cluster in place of that one. */
  mayRestart: boolean;
  /** A region that is dark, or was given up. Its instances do not count as hosts. */
  darkRegion?: string | undefined;
  /** Number of faults so far. */
  faults: number;
  /** When a fault last stopped a member, in epoch milliseconds. */
  struckAtMs: number;
  /** When the client's last write was acknowledged, in epoch milliseconds. */
  writtenAtMs: number;
  /** Faults and tasks that have not ended. */
  readonly lasting: Set<Promise<unknown>>;
  /** The rules that disturb AWS for a while. */
  readonly disturbed: Set<Disturbance>;
  /** Ids of the members whose data a fault has destroyed, or is about to destroy. */
  readonly doomed: Set<string>;
  /** Executions that have succeeded, until a client could write. */
  readonly successes: Set<Success>;
  /** The results of RecoverCluster that the operator has seen, by execution. */
  readonly recoveries: Map<string, RecoveryReport>;
}

export function createScene(simulation: Simulation, cluster: TestCluster, size = 3): Scene {
  return {
    ...simulation,
    cluster,
    size,
    serving: undefined,
    mayRestart: false,
    faults: 0,
    struckAtMs: 0,
    writtenAtMs: 0,
    lasting: new Set(),
    disturbed: new Set(),
    doomed: new Set(),
    successes: new Set(),
    recoveries: new Map(),
  };
}

export interface Success {
  readonly machine: string;
  readonly isDryRun: boolean;
  /** Epoch milliseconds. */
  readonly startedAtMs: number;
  readonly seenAtMs: number;
}

export interface Host extends Instance {
  readonly region: LocalRegion;
  readonly machine: Machine;
}

/** Returns the running instances with an agent, in all regions. */
export const hostsOf = (scene: Scene) => allHostsOf(scene).filter(({ imageId }) => imageId !== oldImage);

/** Returns the running instances of the cluster that is being adopted. */
export const oldHostsOf = (scene: Scene) => allHostsOf(scene).filter(({ imageId }) => imageId === oldImage);

function allHostsOf({ cluster, darkRegion }: Scene): readonly Host[] {
  const regions = cluster.localAws.regions().filter(({ name }) => name !== darkRegion);
  return regions.flatMap((region) =>
    region.services.ec2.instances().flatMap((instance) => {
      const machine = region.services.ec2.machine(instance.instanceId);
      return machine !== null && instance.state === 'running' ? [{ ...instance, region, machine }] : [];
    }),
  );
}

/** Whether a cluster accepts writes from clients. */
export function serves({ world: { etcd } }: Cluster): boolean {
  return etcd.leader?.isPrivate === false && etcd.commits();
}

export function diskOf({ serving }: Scene, { instanceId }: Host) {
  return [...(serving?.disks.values() ?? [])].find(({ node }) => node.instanceId === instanceId);
}

/**
 * Marks the data of these instances as lost, unless the other voters would not be a quorum: only RecoverCluster helps
 * then. A voter that is leaving does not count. Returns whether they were marked.
 */
export function doom(scene: Scene, lost: readonly Host[]): boolean {
  const idsOf = (hosts: readonly Host[]) => hosts.flatMap((host) => diskOf(scene, host)?.node.data?.memberId ?? []);
  const staying = idsOf(allHostsOf(scene).filter((host) => host.targetLifecycleState !== 'Terminated'));
  const voters = scene.serving?.world.etcd.members().filter(({ learner }) => !learner) ?? [];
  const left = voters.filter(({ id }) => staying.includes(id) && !scene.doomed.has(id) && !idsOf(lost).includes(id));
  if (left.length < quorum(voters.length)) return false;
  for (const id of idsOf(lost)) scene.doomed.add(id);
  return true;
}
