/** Measures one partial failure without an operator. This file and what it imports run in a simulated process. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createdCluster } from '../cluster/support/cluster.ts';
import { type Experience, startClients } from '../simulation/cases/partial/clients.ts';
import { causeFailure, leadFrom } from '../simulation/cases/partial/failures.ts';
import { buildCluster, countMembers, type Plan } from '../simulation/cases/partial/plan.ts';
import { oneCluster } from '../simulation/cases/schedules/invariants.ts';
import { createScene } from '../simulation/cases/schedules/scene.ts';
import { leaderFirst } from '../simulation/cases/schedules/storySteps.ts';
import type { Simulation } from '../simulation/machinery/simulatedMachine.ts';

/** A client that has failed this recently has not recovered. */
const recentMs = 15_000;

/** Returns the seconds until the last failed attempt: of the clients at the members, and of those with DNS names. */
export async function measurePartialFailure(simulation: Simulation, plan: Plan): Promise<readonly string[]> {
  const scene = createScene(simulation, await createdCluster(buildCluster(plan)), countMembers(plan));
  scene.checks.add(oneCluster(scene));
  await leadFrom(scene, plan);
  const clients = startClients(scene);
  await sleep(5_000);
  const [first, beganAtMs] = [leaderFirst(scene), Date.now()];
  for (const failure of plan.failures) await causeFailure(scene, first, failure);
  // A restart replaces the client of a member.
  const atMembers = new Set<Experience>();
  while (Date.now() < beganAtMs + plan.lastsSeconds * 1_000) {
    for (const seen of clients.atMembers()) atMembers.add(seen);
    await sleep(1_000);
  }
  return [[...atMembers], clients.inRegions].map((all) => {
    const lastMs = Math.max(...all.map(({ failedAtMs }) => failedAtMs));
    if (lastMs < beganAtMs) return 'none failed';
    return Date.now() - lastMs < recentMs ? 'still fail' : String(Math.round((lastMs - beganAtMs) / 1_000));
  });
}
