/** Lets a patch crash, and follows the first advice. This file and what it imports run in a simulated process. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'expect';
import { formatFinding } from '#model/reports/findings.ts';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { awaitHealthState, stateNames } from '../../../../workflows/states/stateNames.ts';
import { listAdvisedStarts } from '../../../cluster/support/advisedStarts.ts';
import { createdCluster, succeeds, type TestCluster } from '../../../cluster/support/cluster.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import { recovered, startUpgrade, stop, upgrade } from '../../../cluster/support/executions.ts';
import { groupOf, type Member, settled, stayingMembers } from '../../../cluster/support/group.ts';
import { beforeState } from '../../../cluster/support/lambdas.ts';
import { backedUp, foundLongAgo, maintain, startMaintenance } from '../../../cluster/support/maintenance.ts';
import { lockOf } from '../../../cluster/support/record.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import { startClient } from '../schedules/client.ts';
import { oneCluster } from '../schedules/invariants.ts';
import { createScene } from '../schedules/scene.ts';
import { buildCluster, old, type Plan, patch } from './plan.ts';

export async function playCrashingPatch(simulation: Simulation, plan: Plan): Promise<void> {
  const cluster = await createdCluster(buildCluster(plan));
  const scene = createScene(simulation, cluster);
  scene.mayRestart = plan.trouble === 'lostMajority';
  scene.checks.add(oneCluster(scene));
  const client = startClient(scene);
  try {
    await installAndCrash(simulation, cluster, plan);
    const goesBackByItself = plan.by === 'window' && plan.trouble !== 'stop' && plan.moment !== 'afterEnd';
    if (!goesBackByItself) await followFirstAdvice(cluster, plan);
    // The next window must not repeat the patch.
    const { output } = await succeeds(maintain(cluster, { scheduled: true }));
    expect(JSON.parse(output ?? '').ways[0]).toMatchObject({ machine: 'Maintenance', input: {} });

    await expectOldPatch(cluster, plan);
    expect(client.firstWriteAfter(0)).toBeDefined();
    expect(client.lostInCluster()).toBeNull();
  } finally {
    client.stop();
    await cluster.close();
  }
}

async function expectOldPatch(cluster: TestCluster, { members, farMembers = 0 }: Plan): Promise<void> {
  expect((await lockOf(cluster))?.holder).toBeUndefined();
  // `settled` knows only one region.
  const serving = farMembers === 0 ? await settled(cluster, members, 600_000) : await stayingMembers(cluster);
  const states = serving.map(({ status }) => [status?.etcd.version, status?.health.verdict]);
  expect(states).toEqual(Array(members).fill([old, 'healthy']));
  expect(await groupOf(cluster)).toMatchObject({ desired: members - farMembers, suspended: [] });
}

/** An agent reports a crash loop after five exits. */
const crashLoopMs = 15_000;
const anyMemberStep = /^Upgrade member/;

/** Returns the states that the upgrade enters until the moment of the crash, in their order. */
function listStatesUntilCrash({ moment, patched, members }: Plan): readonly (string | RegExp)[] {
  const repeat = (state: string | RegExp) => Array(patched).fill(state);
  if (moment === 'atFirstStart') return [];
  if (moment === 'afterJoin') return repeat(stateNames.awaitNewMemberHealth);
  if (moment === 'beforeLeave') return repeat(stateNames.awaitMemberGone);
  const healthChecks = repeat(new RegExp(`^${awaitHealthState}`));
  if (moment === 'afterMember') return healthChecks;
  if (moment === 'afterUpgrade') return [...healthChecks, stateNames.freeOwnLock];
  return [...healthChecks, patched < members ? anyMemberStep : /^Wait until the member reports/];
}

async function installAndCrash(simulation: Simulation, cluster: TestCluster, plan: Plan): Promise<void> {
  const { moment, trouble } = plan;
  if (moment === 'atFirstStart')
    for (const { instanceId } of await cluster.members())
      simulation.weather.failingStarts.add(`${instanceId} with ${patch}`);
  const execution = await startPatch(cluster, plan);
  if (moment === 'afterEnd') {
    await succeeds(cluster.ended(execution));
    return crashPatch(simulation, cluster, plan);
  }
  const states = listStatesUntilCrash(plan);
  for (const [index, state] of states.entries())
    await beforeState(
      cluster.localAws,
      state,
      () => index === states.length - 1 && crashPatch(simulation, cluster, plan),
    );
  if (trouble === 'stop') await stop(cluster, execution);
  expect((await cluster.ended(execution)).status).not.toBe('SUCCEEDED');
  if (trouble === 'abandonment') await succeeds(upgrade(cluster, { action: 'abandon' }));
}

async function startPatch(cluster: TestCluster, { by, strategy }: Plan): Promise<string> {
  if (by === 'hand') return startUpgrade(cluster, { to: patch, strategy });
  await backedUp(cluster);
  await foundLongAgo(cluster, patch);
  return startMaintenance(cluster, { scheduled: true });
}

async function crashPatch(simulation: Simulation, cluster: TestCluster, plan: Plan): Promise<void> {
  const members = await stayingMembers(cluster);
  const patched = members.filter(runsPatch);
  expect(patched).toHaveLength(plan.patched);
  const crashing = patched.filter((_, position) => plan.crashing.includes(position));
  crash(simulation, crashing);
  // One crashing member stays: without it, there would be no reason to go back.
  const others = members.filter((member) => member !== crashing[0]).map(({ instanceId }) => instanceId);
  const victim = others[plan.victim % others.length] ?? '';
  const { ec2 } = cluster.localAws.services;
  if (plan.trouble === 'lostInstance') await ec2.lose(victim);
  if (plan.trouble === 'lostMajority') await Promise.all(others.map((instanceId) => ec2.lose(instanceId)));
  if (plan.trouble === 'deadHost') await ec2.freeze(victim, { unhealthyAtMs: Date.now() + 240_000, shutdownMs: 0 });
  if (plan.trouble === 'laterCrashes') void crashOnWayBack(simulation, cluster);
  // A window that has no other work ends at once.
  if (plan.moment === 'afterUpgrade') await sleep(crashLoopMs);
}

async function crashOnWayBack(simulation: Simulation, cluster: TestCluster): Promise<void> {
  await beforeState(cluster.localAws, stateNames.storeRelease, () => {});
  await beforeState(cluster.localAws, anyMemberStep, async () =>
    crash(simulation, (await stayingMembers(cluster)).filter(runsPatch)),
  );
}

const runsPatch = ({ status }: Member): boolean => status?.etcd.version === patch;

function crash({ weather }: Simulation, members: readonly Member[]): void {
  for (const { instanceId, status } of members) {
    weather.failingStarts.add(`${instanceId} with ${patch}`);
    process.kill(status?.etcd.pid ?? Number.NaN, 'SIGKILL');
  }
}

async function followFirstAdvice(cluster: TestCluster, { trouble }: Plan): Promise<void> {
  await sleep(trouble === 'lateOperator' ? 4 * 60_000 : crashLoopMs);
  const problems = problemsOf(await readStatusHere(cluster)).map(formatFinding);
  const advice = problems.find((text) => /RollingUpgrade with|RecoverCluster/.test(text)) ?? problems.join('\n');
  if (trouble === 'lostMajority') {
    expect(advice).not.toContain('start RollingUpgrade');
    await recovered(cluster);
    return;
  }
  expect(advice).toContain('start RollingUpgrade');
  const [first] = listAdvisedStarts(advice);
  expect(first?.machine).toBe('RollingUpgrade');
  await succeeds(upgrade(cluster, first?.input));
}
