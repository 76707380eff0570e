/**
 * What must hold after each event of a schedule. The model of etcd checks more: each leader has all acknowledged
 * writes, no member starts on an empty or older disk, and members join one at a time.
 */

import { quorum } from '#model/rules/membership.ts';
import type { RecoveryPlan } from '../../../../tasks/recovery/tasks.ts';
import type { TaskEvent } from '../../../../tasks/steps/dispatch.ts';
import { describeGroup } from '../../../cluster/support/group.ts';
import { lockOf } from '../../../cluster/support/record.ts';
import type { Cluster } from '../../etcd/etcdCluster.ts';
import { runs } from '../../etcd/etcdNode.ts';
import type { Client } from './client.ts';
import { type Scene, type Success, serves } from './scene.ts';

/** An agent may act on a view of the cluster that is this old. */
const staleViewMs = 3_000;

/** Only one cluster serves clients. Only an operator's request starts another one, and the old one never returns. */
export function oneCluster(scene: Scene): () => void {
  const { clusters, watch } = scene;
  return () => {
    const other = clusters.find((one) => one !== scene.serving && serves(one));
    if (other === undefined) return;
    const { serving } = scene;
    if (
      serving !== undefined &&
      (!scene.mayRestart || serves(serving) || clusters.indexOf(other) < clusters.indexOf(serving))
    )
      watch.violated(`a second cluster serves clients: ${other.requests.clusterId()}`);
    scene.serving = other;
  };
}

/** Once RecoverCluster chooses the data of the new cluster, the old one takes no write, which the new one would lack. */
export function oldClusterIsFenced(scene: Scene): () => void {
  const { cluster, clusters, watch } = scene;
  /** By execution: the cluster whose members it has stopped, or else the one that had served last. */
  const stopped = new Map<string, Cluster | undefined>();
  const replaced = new Set<Cluster | undefined>();
  const findClusterOf = (member: string) =>
    clusters.findLast(({ world }) => world.etcd.nodes.some(({ instanceId }) => instanceId === member));
  const { lambda } = cluster.localAws.services;
  const { invoke } = lambda;
  lambda.invoke = (name, event, ...rest) => {
    const { task, execution, input } = event as TaskEvent;
    const isNew = task === 'beginRecovery' && (input as { plan: RecoveryPlan }).plan.folder === null;
    if (isNew && !stopped.has(execution)) stopped.set(execution, scene.serving);
    if (task === 'storeMemberData') stopped.set(execution, findClusterOf((input as { member: string }).member));
    if (task === 'storeRecoveredData') replaced.add(stopped.get(execution));
    return invoke(name, event, ...rest);
  };
  return () => {
    for (const old of replaced)
      if (old && serves(old)) watch.violated('the old cluster takes writes after RecoverCluster');
  };
}

/** Every write that a client saw acknowledged before the `to` of a recovery's result is there, unless the source is a file. */
export function resultsAreComplete({ recoveries, watch }: Scene, client: Pick<Client, 'lostBefore'>): () => void {
  const checked = new Set<string>();
  return () => {
    for (const [execution, { source, to }] of recoveries) {
      if (checked.has(execution) || source.startsWith('s3://')) continue;
      checked.add(execution);
      const lost = client.lostBefore(Date.parse(to));
      if (lost !== null) watch.violated(`RecoverCluster reports the state of ${to}, but ${lost}`);
    }
  };
}

/** The product never stops, adds or removes a member so that the running and connected voters are no quorum. */
export function quorumKept(scene: Scene): () => void {
  let hadQuorum = false;
  return () => {
    const etcd = scene.serving?.world.etcd;
    if (etcd === undefined) return;
    const voters = etcd.members().filter(({ learner }) => !learner);
    const up = voters.flatMap(({ id }) => etcd.nodeOf(id) ?? []).filter(runs);
    const reachedFrom = (address: string) => up.filter((other) => etcd.sameSide(address, other.address)).length;
    const hasQuorum = up.some(({ address }) => reachedFrom(address) >= quorum(voters.length));
    if (hadQuorum && !hasQuorum && Date.now() > scene.struckAtMs + staleViewMs)
      scene.watch.violated(`the quorum was lost without a fault: ${up.length} of ${voters.length} voters run`);
    hadQuorum = hasQuorum;
  };
}

/**
 * A voter does not leave for a learner, which would leave the cluster with one voter while that catches up. Transcripts
 * do not show this where members race.
 */
export function votersKept(scene: Scene, readGroup = describeGroup): () => void {
  let voters = 0;
  return () => {
    const members = scene.serving?.world.etcd.members() ?? [];
    const before = voters;
    voters = members.filter(({ learner }) => !learner).length;
    if (before !== 2 || voters !== 1 || members.length === 1) return;
    void readGroup(scene.cluster).then(({ DesiredCapacity = 0 }) => {
      if (DesiredCapacity >= 3)
        scene.watch.violated('the second of two voters has left before the learner was promoted');
    });
  };
}

/** Enough for an election. */
const writesWithinMs = 5_000;
/** A fault that stops a member lasts up to 40 s, and etcd is then restarted with back-off. */
const struckForMs = 120_000;

/**
 * A client can write after each execution that has succeeded, unless a fault forbids it. No fault raises NOSPACE, so
 * the product has filled the quota if that is raised.
 */
export function clientsCanWrite(scene: Scene): () => void {
  const { successes, watch } = scene;
  let [writableAtMs, hadAlarm] = [0, false];

  function isExcused({ machine, isDryRun, startedAtMs, seenAtMs }: Success): boolean {
    // Only these repair what an earlier fault has done.
    const creates = /RecoverCluster|ClusterBootstrap/.test(machine) && !isDryRun;
    const isStruck = scene.struckAtMs > Math.max(seenAtMs - struckForMs, creates ? startedAtMs : 0);
    return isStruck || (!creates && writableAtMs <= startedAtMs);
  }

  return () => {
    const { serving } = scene;
    const hasAlarm = serving?.api.hasAlarm() ?? false;
    if (hasAlarm && !hadAlarm) watch.violated('the quota was filled, and the writes of clients are refused');
    hadAlarm = hasAlarm;
    if (serving !== undefined && serves(serving) && !hasAlarm) {
      writableAtMs = Date.now();
      return successes.clear();
    }
    for (const success of successes) {
      if (Date.now() < success.seenAtMs + writesWithinMs) continue;
      successes.delete(success);
      if (!isExcused(success)) watch.violated(`${success.machine} has succeeded, but no client can write`);
    }
  };
}

/** A task that starts without its lock changes no group and no instance. Returns what to call as each task starts. */
export function onlyHolderActs({ cluster, watch }: Scene): (event: TaskEvent) => Promise<void> {
  const stale = new Map<string, string>();
  const { disturbances } = cluster.localAws.services;
  const { around } = disturbances;
  disturbances.around = (call, input, work) => {
    const changes = ['autoscaling', 'ec2'].includes(call.service) && !call.operation.startsWith('Describe');
    if (changes) watch.say('AWS', call.operation, input as object);
    if (changes && stale.has(call.event))
      watch.violated(`"${stale.get(call.event)}" calls ${call.operation} without the lock`);
    return around(call, input, work);
  };
  return async (event) => {
    const { token } = event.input as { token?: number };
    if (token === undefined) return;
    const lock = await lockOf(cluster);
    if (lock?.holder === undefined || lock.token !== token) stale.set(JSON.stringify(event), event.state);
  };
}

/** An agent signs with the clock of AWS. Only its first requests after a start can have the time of a wrong clock. */
export function clocksIgnored({ cluster, watch, weather }: Scene): void {
  let wrong = 0;
  cluster.localAws.services.wire.server.on('request', ({ headers }) => {
    const text = String(headers['x-amz-date']).replace(/^(....)(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:');
    const offMs = Date.parse(text) - Date.now();
    const follows = (aheadMs: number) => Math.abs(aheadMs) > 60_000 && Math.abs(offMs - aheadMs) < 2_000;
    if ([...weather.clockAheadMs.values()].some(follows) && ++wrong === 50)
      watch.violated('an agent signs its requests with the wrong clock of its instance');
  });
}
