/** Loses the members of a cluster, waits, and recovers it. This file and what it imports run in a simulated process. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'expect';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { listWaysWithoutHalt } from '../../../../infra/cli/status/problems/waysWithoutHalt.ts';
import { rpoSeconds } from '../../../../tasks/recovery/decide/unrecordedQuorum.ts';
import { createdCluster } from '../../../cluster/support/cluster.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import { recover, recovered } from '../../../cluster/support/executions.ts';
import { backedUp } from '../../../cluster/support/maintenance.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import { type Client, startClient } from '../schedules/client.ts';
import { oneCluster } from '../schedules/invariants.ts';
import { createScene, type Host, type Scene } from '../schedules/scene.ts';
import { leaderFirst } from '../schedules/storySteps.ts';
import { converged, until } from '../schedules/waits.ts';
import { buildCluster, type LossPlan } from './plan.ts';
import { skipTime, strikeHost } from './play.ts';

export async function playLoss(simulation: Simulation, plan: LossPlan): Promise<void> {
  const cluster = await createdCluster(buildCluster(plan));
  const scene = createScene(simulation, cluster, plan.members);
  scene.mayRestart = true;
  scene.checks.add(oneCluster(scene));
  const client = startClient(scene);
  try {
    await backedUp(cluster);
    await sleep(20_000);
    expect(client.firstWriteAfter(0)).toBeDefined();
    const survivor = await loseMembers(scene, client, plan);
    await sleep((plan.hookSeconds ?? 0) * 1_000 + 120_000);
    if (survivor !== undefined) await startSurvivor(scene, survivor);
    skipTime(scene, plan.waitsHours * 3_600_000);
    await sleep(180_000);

    // No cluster has started by itself.
    const status = await readStatusHere(cluster);
    expect(problemsOf(status).map(({ heading }) => heading)).toContain('all-members-lost');
    expect(listWaysWithoutHalt(status)).toMatchObject([{ machine: 'RecoverCluster' }]);
    const isConfirmed = await recoverWithoutHabit(scene);
    await converged(scene);
    if (!isConfirmed) expect(client.lostInCluster()).toBeNull();
    // While EC2 knows when the voters ended, the loss of a cluster that was archiving needs no confirmation.
    if (plan.missing.length === 0 && plan.waitsHours < 1) expect(isConfirmed).toBe(false);
  } finally {
    client.stop();
    await cluster.close();
  }
}

/** Returns the instance that was stopped while the others served. */
async function loseMembers(scene: Scene, client: Client, plan: LossPlan): Promise<Host | undefined> {
  const { disturbances, ec2 } = scene.cluster.localAws.services;
  const hosts = leaderFirst(scene);
  const survivor = plan.hasSurvivor ? hosts.at(-1) : undefined;
  const rules = plan.missing.map((service) => disturbances.add({ service, caller: /\/i-/, kind: 'error' }));
  await sleep(5_000);
  if (survivor !== undefined) await strikeHost(scene, survivor, 'stop');
  await sleep(plan.outageSeconds * 1_000);
  const members = leaderFirst(scene).filter(({ instanceId }) => instanceId !== survivor?.instanceId);
  await Promise.all(members.map(({ instanceId }) => ec2.lose(instanceId)));
  client.stop();
  client.mayLose(rpoSeconds.longest * 1_000);
  for (const rule of rules) rule.remove();
  return survivor;
}

/** It stores its data, and ends. */
async function startSurvivor(scene: Scene, survivor: Host): Promise<void> {
  const { ec2 } = scene.cluster.localAws.services;
  await strikeHost(scene, survivor, 'return');
  await until(async () => {
    const state = ec2.instances().find(({ instanceId }) => instanceId === survivor.instanceId)?.state ?? 'terminated';
    return state === 'terminated' ? null : 'the survivor has not left';
  });
}

/** Confirms only after a refusal. Returns whether it had to. */
async function recoverWithoutHabit({ cluster }: Scene): Promise<boolean> {
  const first = await recover(cluster, {});
  if (first.status === 'SUCCEEDED') return false;
  expect(first.cause).toContain('"confirm"');
  expect(await recovered(cluster, { confirm: 'etcd' })).toHaveProperty('loss');
  return true;
}
