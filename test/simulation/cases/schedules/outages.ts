/** Faults that AWS reports late, or that only a recovery repairs. Each schedule of a scenario `outage` has one. */

import { setTimeout as sleep } from 'node:timers/promises';
import { quorum } from '#model/rules/membership.ts';
import { runAws } from '../../../cluster/support/console.ts';
import { stop } from '../../../cluster/support/executions.ts';
import { runs } from '../../etcd/etcdNode.ts';
import type { Fault, Moment } from './fault.ts';
import { diskOf, doom, type Host, hostsOf, type Scene, serves } from './scene.ts';
import { loseQuorum } from './storySteps.ts';
import { execute, until } from './waits.ts';

/** Waits until every voter runs and stays, so that no other fault decides what is lost. Returns them from a random one on. */
async function awaitVoters({ scene, random }: Moment): Promise<readonly Host[]> {
  await sleep(random.between(0, 3_000));
  let hosts: readonly Host[] = [];
  await until(async () => {
    const { serving, doomed } = scene;
    const voters = serving?.world.etcd.members().filter(({ learner }) => !learner) ?? [];
    hosts = hostsOf(scene).filter((host) => {
      const node = diskOf(scene, host)?.node;
      const votes = voters.some(({ id }) => id === node?.data?.memberId && !doomed.has(id));
      return node !== undefined && votes && runs(node) && host.targetLifecycleState !== 'Terminated';
    });
    return serving && serves(serving) && hosts.length >= Math.max(3, voters.length) ? null : 'a voter is missing';
  });
  const first = random.below(hosts.length);
  return [...hosts.slice(first), ...hosts.slice(0, first)];
}

async function strikeVoter(moment: Moment, details: string): Promise<Host> {
  const [host] = await awaitVoters(moment);
  if (host === undefined || !doom(moment.scene, [host])) throw new Error('the quorum needs every voter');
  moment.scene.struckAtMs = Date.now();
  moment.say(`${host.instanceId} ${details}`);
  return host;
}

/** The agents leave the hook of such an instance to its timeout. Once the member is removed, that wait shows nothing. */
function endHookAfterRemoval(scene: Scene, { region, instanceId, address }: Host): void {
  const timer = setInterval(() => {
    if (scene.serving?.world.etcd.members().some(({ peerUrl }) => new URL(peerUrl).hostname === address)) return;
    clearInterval(timer);
    setTimeout(() => region.services.ec2.lose(instanceId), 90_000);
  }, 5_000);
}

/** Other faults can hit the recovery too. */
const recoveryAttempts = 8;

/** The operator starts the recovery once a minute, and stops the execution that its refusal names. */
async function recover(scene: Scene): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    await sleep(60_000);
    const failure = await execute(scene, 'RecoverCluster', {});
    if (failure === null) return;
    if (attempt === recoveryAttempts) throw new Error(`the cluster cannot be recovered: ${failure}`);
    const [, named] = /stop the execution ([\w:-]+)/.exec(failure) ?? [];
    if (named !== undefined) await stop(scene.cluster, named);
  }
}

export const outages = {
  async hostDies(moment) {
    const noticedAfterMs = Math.round(moment.random.between(60_000, 300_000));
    const host = await strikeVoter(moment, `and AWS notices it after ${noticedAfterMs} ms`);
    await host.region.services.ec2.freeze(host.instanceId, {
      unhealthyAtMs: Date.now() + noticedAfterMs,
      shutdownMs: 0,
    });
    endHookAfterRemoval(moment.scene, host);
  },
  async instanceIsStopped(moment) {
    const host = await strikeVoter(moment, '');
    await runAws(
      moment.scene.cluster,
      `ec2 stop-instances --instance-ids ${host.instanceId} --region ${host.region.name}`,
    );
    endHookAfterRemoval(moment.scene, host);
  },
  async quorumIsLost(moment) {
    const { scene, say } = moment;
    const voters = await awaitVoters(moment);
    const lost = voters.slice(quorum(voters.length) - 1);
    say(lost.map(({ instanceId }) => instanceId).join(', '));
    for (const host of lost) scene.doomed.add(diskOf(scene, host)?.node.data?.memberId ?? '');
    await loseQuorum(scene, lost);
    await recover(scene);
  },
} satisfies Record<string, Fault>;
