/** Plays a plan with partial failures. This file and what it imports run in a simulated process. */

import { setTimeout as sleep } from 'node:timers/promises';
import { createdCluster } from '../../../cluster/support/cluster.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import { starterOf } from '../../../cluster/support/executions.ts';
import type { EndOutage } from '../../../cluster/support/regionOutages.ts';
import { seeded } from '../../machinery/random.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import { startClient } from '../schedules/client.ts';
import { followAdviceToFullStrength } from '../schedules/darkRegion.ts';
import { oneCluster, quorumKept } from '../schedules/invariants.ts';
import { calm } from '../schedules/operator.ts';
import { createScene, type Scene } from '../schedules/scene.ts';
import { leaderFirst } from '../schedules/storySteps.ts';
import { until } from '../schedules/waits.ts';
import { type Clients, startClients } from './clients.ts';
import { causeFailure, leadFrom } from './failures.ts';
import * as invariants from './invariants.ts';
import { followWays, readFindings } from './operator.ts';
import { buildCluster, countMembers, type Plan } from './plan.ts';

const statusEveryMs = 30_000;

export async function playPartialFailures(simulation: Simulation, plan: Plan): Promise<void> {
  const cluster = await createdCluster(buildCluster(plan));
  const scene = createScene(simulation, cluster, countMembers(plan));
  const violated = new Promise<void>((resolve) =>
    scene.checks.add(() => scene.watch.violations.length > 0 && resolve()),
  );
  await Promise.race([endure(scene, plan), violated]);
}

async function endure(scene: Scene, plan: Plan): Promise<void> {
  scene.checks.add(oneCluster(scene)).add(quorumKept(scene));
  const writer = startClient(scene);
  await leadFrom(scene, plan);
  const clients = startClients(scene);
  const listBroken = invariants.followBrokenLinks(scene);
  const checks = [
    invariants.writesGoOn(scene, clients),
    invariants.noMemberIsWorseOff(scene, clients),
    invariants.membersServe(scene, clients),
    invariants.namesServe(scene, clients, plan),
    invariants.namesSpanRegions(scene, clients, plan),
    ...(worksAws(plan) ? [invariants.brokenLinkHasAlarm(scene, listBroken)] : []),
  ];
  setInterval(() => {
    for (const check of checks) check();
  }, 1_000);

  const first = leaderFirst(scene);
  if (plan.operation) await starterOf(plan.operation.machine)(scene.cluster, plan.operation.input);
  const ends: EndOutage[] = [];
  for (const failure of plan.failures) {
    await sleep(failure.afterSeconds * 1_000);
    ends.unshift(await causeFailure(scene, first, failure));
  }
  const following = await operate(scene, clients, plan, listBroken);
  scene.watch.say('FAULT', 'the failures end');
  scene.faults++;
  for (const end of ends) await end();
  await following.advice;
  await returnToFullStrength(scene, clients);
  // The plan of a recovery names the writes that it loses.
  const lost = scene.recoveries.size === 0 ? writer.lostInCluster() : null;
  if (lost !== null) scene.watch.violated(lost);
}

/** Otherwise the agents may be unable to report what they see. */
const worksAws = ({ failures }: Plan): boolean =>
  failures.every(({ kind }) => kind !== 'agents' && kind !== 'services');

/** Reads `status` while the failures last, and follows its advice. Returns the advice that is still being followed. */
async function operate(
  scene: Scene,
  clients: Clients,
  plan: Plan,
  listBroken: ReturnType<typeof invariants.followBrokenLinks>,
): Promise<{ readonly advice: Promise<void> | null }> {
  const random = seeded(plan.seed);
  const beganAtMs = Date.now();
  const expectNoRecovery = invariants.followRecoveryAdvice(scene, clients);
  let advice: Promise<void> | null = null;
  while (Date.now() < beganAtMs + plan.lastsSeconds * 1_000) {
    await sleep(statusEveryMs);
    const [isIdle, readAtMs] = [advice === null, Date.now()];
    const findings = await readFindings(scene);
    const { problems, warnings } = findings;
    expectNoRecovery(findings.ways, readAtMs);
    if (readAtMs - beganAtMs >= invariants.promisedMs && problems.length === 0)
      invariants.expectNoFailingClient(scene, clients);
    if (worksAws(plan))
      invariants.expectNamedLink(scene, listBroken(invariants.promisedMs), [...problems, ...warnings]);
    if (isIdle)
      advice = followWays(scene, random, findings).finally(() => {
        advice = null;
      });
  }
  return { advice };
}

async function returnToFullStrength(scene: Scene, clients: Clients): Promise<void> {
  await calm(scene);
  scene.darkRegion = (await readStatusHere(scene.cluster)).givenUp?.[0]?.region;
  await followAdviceToFullStrength(scene);
  const endedAtMs = Date.now();
  await until(async () => {
    const all = [...clients.atMembers(), ...clients.inRegions.slice(0, 1)];
    const failing = all.find(({ workedAtMs }) => workedAtMs < endedAtMs);
    return failing === undefined ? null : `the client of ${failing.name} still fails`;
  }, 60_000);
  clients.stop();
}
