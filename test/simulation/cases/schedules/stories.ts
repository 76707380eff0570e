/**
 * What happens to a cluster of three before the operation of a scenario. The invariants hold during a story, and no
 * acknowledged write may be missing after the operation. A story throws if the agents break its own rule.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { latestPatch } from '#model/versions/minors.ts';
import { saveStack } from '../../../../infra/local/aws/cloudformation/stacks.ts';
import { deployCluster } from '../../../../infra/local/start/deploy.ts';
import { prepareTestCluster, type TestClusterOptions } from '../../../cluster/support/cluster.ts';
import { terminate } from '../../../cluster/support/group.ts';
import { disturb } from './fault.ts';
import { ofHost, setCut } from './hostFaults.ts';
import type { Story } from './scenario.ts';
import { diskOf, type Host, hostsOf } from './scene.ts';
import {
  expectReplaced,
  leaderFirst,
  loseQuorum,
  occasion,
  restarting,
  setCapacity,
  setDifference,
  setMembers,
} from './storySteps.ts';
import { converged, execute, until } from './waits.ts';

const stack = 'etcd-etcd';
export const returning = { members: 3, etcd: latestPatch('3.5'), settings: { restoreFrom: { cluster: 'etcd' } } };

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

/** The members agree with each other, but not with what the archive restores. */
export const archiveDiffers: Story = async ({ scene }) => {
  for (const difference of [1, 0]) {
    for (const host of hostsOf(scene)) setDifference(scene, host, difference);
    await sleep(30_000);
    const failure = await execute(scene, 'TestRestore', {});
    if (difference === 1 && !failure?.includes('its hash')) throw new Error(`TestRestore had to fail: ${failure}`);
  }
};

/** The capacity is raised while the members still leave, or while the last one stores its data. */
export const capacityReturns: Story = ({ scene, random }) =>
  restarting(scene, async () => {
    for (const size of [0, 3]) {
      await setCapacity(scene, size);
      await sleep(random.between(1_000, 30_000));
    }
  });

/** After a failed deletion of the stack, members still keep the quorum, and the last one still stores the data. */
export const deletionFailed: Story = async (stage) => {
  const { scene } = stage;
  for (const status of ['DELETE_IN_PROGRESS', 'DELETE_FAILED'] as const) {
    scene.watch.say('FAULT', `the stack is ${status}`);
    saveStack(scene.cluster.localAws.context, stack, { status });
    await sleep(10_000);
  }
  const [, hanging, leaving] = leaderFirst(scene);
  const hangs = ofHost.instanceHangs(hanging, occasion(stage, 'instanceHangs', 30_000));
  await Promise.all([hangs, sleep(5_000).then(() => terminate(scene.cluster, leaving.instanceId))]);
  await converged(scene);
  await restarting(scene, async () => {
    await setCapacity(scene, 0);
    await until(async () => (hostsOf(scene).length > 0 ? 'instances run' : null));
    await setCapacity(scene, 3);
  });
};

/** The rollback of a failed creation deletes nothing that an earlier cluster of this name has left in the bucket. */
export const creationFails: Story = async ({ scene, client }) => {
  const { localAws, outputs } = scene.cluster;
  const { account } = localAws.services;
  const prepared = await prepareTestCluster(returning);
  client.stop();
  await restarting(scene, async () => {
    await localAws.destroyStack(stack);
    scene.watch.say('FAULT', 'other instances use up the quota during the next deployment');
    const failing = { importExisting: true, bucketReady: async () => account.change({ vCpus: 1 }) };
    const failure = await localAws.deploy(prepared.assembly, failing).then(() => 'no failure', String);
    if (!/vCPU/.test(failure)) throw new Error(`the deployment had to fail for the quota: ${failure}`);
    account.change({ vCpus: 64 });
    Object.assign(outputs, await deployCluster(localAws, prepared, { importExisting: true }));
  });
};

/** The stack is deleted and deployed again. Its bootstrap, which starts the stored data, is the operation. */
export const stackReturns =
  (options: TestClusterOptions): Story =>
  async ({ scene, client }) => {
    const { localAws, outputs } = scene.cluster;
    const prepared = await prepareTestCluster(options);
    client.stop();
    Object.assign(scene, { mayRestart: true, struckAtMs: Number.POSITIVE_INFINITY });
    await localAws.destroyStack(stack);
    scene.struckAtMs = Date.now();
    Object.assign(outputs, await deployCluster(localAws, prepared, { importExisting: true }));
  };

/** Two foreign voters are down, so the quorum needs all three members, and none of them may leave. */
export const foreignVotersAreDown: Story = async ({ scene }) => {
  const foreign = [1, 2].map((n) => ({
    id: `e${n}`,
    name: `old-${n}`,
    peerUrl: `http://127.0.0.${n}:2380`,
    learner: false,
  }));
  setMembers(scene, 'adds two voters, which then stop', (members) => [...members, ...foreign]);
  await sleep(5_000);
  await terminate(scene.cluster, leaderFirst(scene)[1].instanceId);
  await sleep(60_000);
  setMembers(scene, 'removes the two voters', (members) => members.filter(({ name }) => !name.startsWith('old-')));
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
  for (const request of [{ to: new Date(Date.now() - 15_000).toISOString() }, { action: 'undo' }]) {
    await restarting(scene, async () => {
      const failure = await execute(scene, 'RecoverCluster', { ...request, confirm: 'etcd' });
      if (failure !== null) throw new Error(failure);
    });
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
