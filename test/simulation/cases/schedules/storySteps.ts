/** Steps that several stories share. */
import { setTimeout as sleep } from 'node:timers/promises';
import { updateGroup } from '../../../cluster/support/group.ts';
import type { ConfigMember } from '../../etcd/etcdRules.ts';
import type { Occasion } from './fault.ts';
import type { Stage } from './scenario.ts';
import { diskOf, type Host, hostsOf, type Scene } from './scene.ts';
import { converged } from './waits.ts';

type Members = readonly ConfigMember[];

export function occasion({ scene, random }: Stage, fault: string, forMs: number): Occasion {
  return { scene, random, forMs, say: (details = '') => scene.watch.say('FAULT', `${fault} ${details}`) };
}

export function leaderFirst(scene: Scene): [Host, Host, Host] {
  const leads = (host: Host) => Number(diskOf(scene, host)?.node === scene.serving?.world.etcd.leader);
  return hostsOf(scene).toSorted((a, b) => leads(b) - leads(a)) as [Host, Host, Host];
}

export function setDifference(scene: Scene, host: Host, difference: number): void {
  scene.watch.say('FAULT', `the hash of ${host.instanceId} differs by ${difference}`);
  Object.assign(diskOf(scene, host)?.node.data ?? {}, { difference });
}

/** Changes the membership in the model, as an operator does with etcdctl. */
export function setMembers({ serving, watch }: Scene, what: string, change: (members: Members) => Members): void {
  watch.say('OPERATOR', what);
  serving?.world.etcd.history.push(change(serving.world.etcd.members()));
  serving?.world.etcd.settle();
}

/** The operator stops the cluster on purpose, so the quorum may be lost until the cluster has converged again. */
export async function restarting(scene: Scene, work: () => Promise<void>): Promise<void> {
  Object.assign(scene, { mayRestart: true, struckAtMs: Number.POSITIVE_INFINITY });
  await work();
  await converged(scene);
  Object.assign(scene, { mayRestart: false, struckAtMs: 0 });
}

export async function setCapacity({ cluster, watch }: Scene, size: number): Promise<void> {
  watch.say('OPERATOR', `sets the capacity to ${size}`);
  await updateGroup(cluster, { MinSize: size, DesiredCapacity: size });
}

export async function loseQuorum(scene: Scene, lost: readonly Host[]): Promise<void> {
  Object.assign(scene, { mayRestart: true, struckAtMs: Date.now() });
  scene.watch.say('FAULT', `${lost.length} of 3 members are lost`);
  await Promise.all(lost.map(({ region, instanceId }) => region.services.ec2.lose(instanceId)));
  await sleep(10_000);
}

/** Waits for a healthy cluster. Throws unless exactly these instances have joined again, each once. */
export async function expectReplaced(scene: Scene, hosts: readonly Host[]): Promise<void> {
  // A status can be older than the last fault.
  await sleep(5_000);
  await converged(scene);
  const [first = [], ...later] = scene.serving?.world.etcd.history ?? [];
  const added = new Map(later.flat().map(({ id, peerUrl }) => [id, new URL(peerUrl).hostname]));
  for (const { id } of first) added.delete(id);
  const [found, expected] = [[...added.values()], hosts.map(({ address }) => address)].map(String);
  if (found !== expected) throw new Error(`new members have joined at [${found}], not at [${expected}]`);
}
