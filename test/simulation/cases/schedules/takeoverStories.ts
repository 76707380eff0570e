/** The leader's agent fails while its etcd serves. promises.ts checks the archive and the names meanwhile. */
import { setTimeout as sleep } from 'node:timers/promises';
import { allOfAws } from '../../../../infra/local/links/places.ts';
import { cutFromAws, cutFromPeers } from '../../../cluster/support/partitions.ts';
import { silenceNextCall } from './awsFaults.ts';
import { disturb } from './fault.ts';
import { ofHost } from './hostFaults.ts';
import { clientNames } from './promises.ts';
import type { Story } from './scenario.ts';
import { type Host, hostsOf, type Scene } from './scene.ts';
import { leaderFirst, occasion } from './storySteps.ts';
import { converged, until } from './waits.ts';

const takeoverMs = 20_000;

/** Throws unless another member leads within the promised time. */
async function expectTakeover(scene: Scene, from: Host): Promise<void> {
  for (const untilMs = Date.now() + takeoverMs; leaderFirst(scene)[0].instanceId === from.instanceId; await sleep(250))
    if (Date.now() > untilMs) throw new Error(`${from.instanceId} still leads after ${takeoverMs / 1_000} s`);
}

/** Throws as soon as the leadership moves during the work, or in the seconds after it. */
async function expectSameLeader(scene: Scene, work: () => Promise<unknown>): Promise<void> {
  const leader = scene.serving?.world.etcd.leader;
  const check = () => scene.serving?.world.etcd.leader === leader || scene.watch.violated('the leadership has moved');
  scene.checks.add(check);
  await work();
  await sleep(takeoverMs);
  scene.checks.delete(check);
}

/** The only working agent takes over, and repairs. The hung one wakes up with an old view, and changes no name back. */
export const leaderAgentHangs: Story = async (stage) => {
  const { scene } = stage;
  const [leader, lost] = leaderFirst(scene);
  const hangs = ofHost.agentHangs(leader, occasion(stage, 'agentHangs', 90_000));
  await Promise.all([expectTakeover(scene, leader), ofHost.instanceIsLost(lost, occasion(stage, 'instanceIsLost', 0))]);
  const isListed = () => scene.serving?.world.etcd.members().some(({ name }) => name === lost.instanceId);
  await until(async () => (isListed() ? 'the lost member is not removed' : null), 40_000);
  await hangs;
  for (const untilMs = Date.now() + 15_000; Date.now() < untilMs; await sleep(100))
    if (clientNames(scene).some(({ address }) => address === lost.address)) throw new Error('an old name is back');
  await converged(scene);
};

/** Two leaders in a row lose AWS, or a service of it, while a follower is cut off from its peers. */
export const leadersLose =
  (...services: readonly [string, string]): Story =>
  async ({ scene }) => {
    for (const service of services) {
      const [leader, follower] = leaderFirst(scene);
      scene.watch.say(
        'FAULT',
        `${leader.instanceId} is cut from ${service}, and ${follower.instanceId} from its peers`,
      );
      const cuts = [
        await cutFromAws(scene.cluster, leader.instanceId, service),
        await cutFromPeers(scene.cluster, follower.instanceId),
      ];
      await Promise.all([expectTakeover(scene, leader), sleep(40_000)]);
      for (const cut of cuts) await cut.heal();
      await converged(scene);
      await sleep(15_000);
    }
  };

/** AWS fails for all agents, silently and with errors. No agent is better off than the leader's. */
export const awsFailsForAll: Story = (stage) =>
  expectSameLeader(stage.scene, async () => {
    const { scene } = stage;
    for (const service of [allOfAws, 's3', 'route53']) {
      scene.watch.say('FAULT', `all instances are cut from ${service}`);
      const cuts = await Promise.all(hostsOf(scene).map((host) => cutFromAws(scene.cluster, host.instanceId, service)));
      await sleep(35_000);
      for (const cut of cuts) await cut.heal();
      await sleep(12_000);
    }
    const failing = occasion(stage, 'all writes to DynamoDB and S3 fail', 30_000);
    failing.say();
    await disturb(
      failing,
      { service: 'dynamodb', operation: 'PutItem', kind: 'error' },
      { service: 's3', operation: /^PUT /, kind: 'error' },
    );
  });

/** Single connections go silent, and the agent is restarted. The archive keeps its 5 s through the silence. */
export const briefFaults: Story = (stage) =>
  expectSameLeader(stage.scene, async () => {
    const [leader] = leaderFirst(stage.scene);
    // Until then, the limit is that of a new leader.
    await sleep(30_000);
    for (const service of ['s3', 'dynamodb', 's3', 'route53']) {
      void silenceNextCall(occasion(stage, 'connectionGoesSilent', 0), leader, service);
      await sleep(15_000);
    }
    ofHost.agentCrashes(leader, occasion(stage, 'agentCrashes', 0));
  });

/** A leader with a slow disk hands over to the follower whose agent runs, whichever that is. */
export const successorIsSilent: Story = async (stage) => {
  const { scene } = stage;
  const [slow, silent, working] = leaderFirst(scene);
  const leads = () => leaderFirst(scene)[0].instanceId;
  const check = () => leads() !== silent.instanceId || scene.watch.violated('a member with a silent agent leads');
  const timer = setInterval(check, 500);
  await Promise.all([
    ofHost.agentHangs(silent, occasion(stage, 'agentHangs', 50_000)),
    ofHost.diskIsSlow(slow, occasion(stage, 'diskIsSlow', 45_000)),
  ]);
  clearInterval(timer);
  if (leads() !== working.instanceId) throw new Error(`${leads()} leads`);
};
