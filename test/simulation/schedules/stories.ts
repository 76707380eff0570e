/**
 * What happens to a cluster of three before the operation of a scenario. The invariants hold during a story, and no
 * acknowledged write may be missing after the operation. A story throws if the agents break its own rule.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { updateGroup } from '../../cluster/group.ts';
import { disturb, type Occasion } from './fault.ts';
import { ofHost, setCut } from './hostFaults.ts';
import type { Stage, Story } from './scenario.ts';
import { diskOf, type Host, hostsOf, type Scene } from './scene.ts';
import { converged, execute, until } from './waits.ts';

export const membersAreLost =
  (count: number): Story =>
  async ({ scene, client }) => {
    await sleep(10_000);
    if (count === 3) client.mayLose(5_000);
    await loseQuorum(scene, hostsOf(scene).slice(0, count));
  };

/** A member whose disk went back has forgotten its votes, so it must join under a new id. */
export const oldDisk: Story = async (stage) => {
  const host = stage.random.pick(hostsOf(stage.scene));
  await ofHost.diskGoesBack(host, occasion(stage, 'diskGoesBack', 0));
  await expectReplaced(stage.scene, [host]);
};

/** If the cause is not the data, new data does not help: the member is replaced only once a day. */
export const oneFailsAtStart: Story = async (stage) => {
  const host = stage.random.pick(hostsOf(stage.scene));
  // The pause ends the back-off of the first failures.
  for (const pauseMs of [0, 60_000]) {
    await sleep(pauseMs);
    await ofHost.etcdFailsAtStart(host, occasion(stage, 'etcdFailsAtStart', 90_000));
    await expectReplaced(stage.scene, [host]);
  }
};

/** Without a quorum of other members, each one keeps its data. */
export const allFailAtStart: Story = async (stage) => {
  const failing = occasion(stage, 'etcdFailsAtStart', 90_000);
  await Promise.all(hostsOf(stage.scene).map((host) => ofHost.etcdFailsAtStart(host, failing)));
  await expectReplaced(stage.scene, []);
};

/** The leader must hand over before it is replaced, and its data must not reach another member. */
export const leaderDiffers: Story = async ({ scene }) => {
  const [leader] = leaderFirst(scene);
  setDifference(scene, leader, 1);
  const differs = (host: Host) => diskOf(scene, host)?.node.data?.difference !== 0;
  await until(async () => (hostsOf(scene).some(differs) ? 'a member has different data' : null));
  await expectReplaced(scene, [leader]);
};

/** Without a majority, the agents cannot know whose data is right. */
export const allDiffer: Story = async ({ scene }) => {
  for (const [index, host] of hostsOf(scene).entries()) setDifference(scene, host, index);
  await sleep(90_000);
  for (const host of hostsOf(scene)) setDifference(scene, host, 0);
  await expectReplaced(scene, []);
};

/** The capacity is raised while the members still leave, or while the last one stores its data. */
export const capacityReturns: Story = async ({ scene, random }) => {
  permitRestart(scene);
  for (const size of [0, 3]) {
    scene.watch.say('OPERATOR', `sets the capacity to ${size}`);
    await updateGroup(scene.cluster, { MinSize: size, DesiredCapacity: size });
    await sleep(random.between(1_000, 30_000));
  }
  await converged(scene);
};

/** The leader is lost. Neither the archive nor one of the survivors has the last writes. */
export const shorterLog: Story = async (stage) => {
  const [leader, ...followers] = leaderFirst(stage.scene);
  const behind = occasion(stage, 'a follower is cut off, and S3 does not answer', 20_000);
  behind.say();
  await setCut(stage.scene, stage.random.pick(followers).instanceId, true);
  await Promise.all([
    disturb(behind, { service: 's3', kind: 'drop' }),
    sleep(15_000).then(() => loseQuorum(stage.scene, [leader])),
  ]);
};

/** Two members serve clients, but their agents do not answer. A recovery from the third would start a second cluster. */
export const silentMajority: Story = async (stage) => {
  const [leader, follower, third] = leaderFirst(stage.scene);
  const faults = Promise.all([
    ...[leader, follower].map((host) => ofHost.agentHangs(host, occasion(stage, 'agentHangs', 180_000))),
    ofHost.instanceIsCutOff(third, occasion(stage, 'instanceIsCutOff', 180_000)),
  ]);
  await sleep(20_000);
  const failure = await execute(stage.scene, 'RecoverCluster', { confirm: 'etcd' });
  if (!failure?.includes(leader.instanceId)) throw new Error(`RecoverCluster had to refuse: ${failure}`);
  await faults;
  await expectReplaced(stage.scene, []);
};

/** The writes that a restore sets aside outlive their instances. */
export const restoreUndone: Story = async ({ scene, client }) => {
  await sleep(30_000);
  client.stop();
  permitRestart(scene);
  for (const request of [{ to: new Date(Date.now() - 15_000).toISOString() }, { action: 'undo' }]) {
    const failure = await execute(scene, 'RecoverCluster', { ...request, confirm: 'etcd' });
    if (failure !== null) throw new Error(failure);
    await converged(scene);
    if ('to' in request && client.lostInCluster() === null) throw new Error('the restore has kept later writes');
  }
};

/** Every write waits for the leader's disk, so the leadership moves, and does not return. */
export const slowLeader: Story = async (stage) => {
  const [slow] = leaderFirst(stage.scene);
  await ofHost.diskIsSlow(slow, occasion(stage, 'diskIsSlow', 45_000));
  for (const waitMs of [0, 60_000]) {
    await sleep(waitMs);
    if (leaderFirst(stage.scene)[0].instanceId === slow.instanceId) throw new Error(`${slow.instanceId} leads`);
  }
};

function occasion({ scene, random }: Stage, fault: string, forMs: number): Occasion {
  return { scene, random, forMs, say: (details = '') => scene.watch.say('FAULT', `${fault} ${details}`) };
}

function leaderFirst(scene: Scene): [Host, Host, Host] {
  const leads = (host: Host) => Number(diskOf(scene, host)?.node === scene.serving?.world.etcd.leader);
  return hostsOf(scene).toSorted((a, b) => leads(b) - leads(a)) as [Host, Host, Host];
}

function setDifference(scene: Scene, host: Host, difference: number): void {
  scene.watch.say('FAULT', `the hash of ${host.instanceId} differs by ${difference}`);
  Object.assign(diskOf(scene, host)?.node.data ?? {}, { difference });
}

/** The operator stops the cluster on purpose. */
function permitRestart(scene: Scene): void {
  Object.assign(scene, { mayRestart: true, struckAtMs: Number.POSITIVE_INFINITY });
}

async function loseQuorum(scene: Scene, lost: readonly Host[]): Promise<void> {
  Object.assign(scene, { mayRestart: true, struckAtMs: Date.now() });
  scene.watch.say('FAULT', `${lost.length} of 3 members are lost`);
  await Promise.all(lost.map(({ region, instanceId }) => region.services.ec2.lose(instanceId)));
  await sleep(10_000);
}

/** Waits for a healthy cluster. @throws Error unless exactly these instances have joined again, each once */
async function expectReplaced(scene: Scene, hosts: readonly Host[]): Promise<void> {
  // A status can be older than the last fault.
  await sleep(5_000);
  await converged(scene);
  const [first = [], ...later] = scene.serving?.world.etcd.history ?? [];
  const added = new Map(later.flat().map(({ id, peerUrl }) => [id, new URL(peerUrl).hostname]));
  for (const { id } of first) added.delete(id);
  const [found, expected] = [[...added.values()], hosts.map(({ address }) => address)].map(String);
  if (found !== expected) throw new Error(`new members have joined at [${found}], not at [${expected}]`);
}
