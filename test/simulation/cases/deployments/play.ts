/** Plays the deployments of a plan. This file and what it imports run in a simulated process. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'expect';
import { updateBehaviours } from '../../../../infra/cdk/settings/updateBehaviours.ts';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { createdCluster, prepareTestCluster } from '../../../cluster/support/cluster.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import { starterOf, stop } from '../../../cluster/support/executions.ts';
import { deployAndRollBack } from '../../../cluster/support/failingDeployment.ts';
import { itemOf, lockOf } from '../../../cluster/support/record.ts';
import { membersByRegion } from '../../../cluster/support/regionMembers.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import { oneCluster, quorumKept } from '../schedules/invariants.ts';
import { createScene, hostsOf, type Scene } from '../schedules/scene.ts';
import { converged, execute, failureOf, until } from '../schedules/waits.ts';
import { startFirstClient } from './client.ts';
import {
  buildCluster,
  type Change,
  type Deployment,
  findMembers,
  isDeclaredRefused,
  listNames,
  type Members,
  nextRelease,
  type Operation,
  type Plan,
} from './plan.ts';

/** What the operator may expect, by the declarations and the manual. */
interface Expectation {
  /** The changes of all completed deployments. */
  settings: Change;
  /** In those settings. */
  deployedMembers: Members;
  /** At the end. */
  members: Members;
  /** How often each member restarts for settings. Changes in quick succession can share a restart. */
  restarts: { least: number; most: number };
}

interface Run {
  readonly scene: Scene;
  readonly plan: Plan;
  readonly expected: Expectation;
  /** ARN, once the operation has started. */
  execution?: string;
}

/** The agents read the settings and restart the next member well within this time. */
const quietMs = 75_000;
/** With a load balancer, a member also waits until its target is unused. */
const targetDrainMs = 180_000;

export async function playDeployments(simulation: Simulation, plan: Plan): Promise<void> {
  const options = buildCluster(plan);
  const cluster = await createdCluster(options);
  const scene = createScene(simulation, cluster);
  scene.checks.add(oneCluster(scene)).add(quorumKept(scene));
  const client = await startFirstClient(cluster);
  await until(async () => ((await itemOf(cluster, 'backup'))?.last ? null : 'there is no backup'));
  const members = [options.members].flat();
  const expected = { settings: {}, deployedMembers: members, members, restarts: { least: 0, most: 0 } };
  const run: Run = { scene, plan, expected };
  const firstStarts = countStarts(scene);

  const { operation } = plan;
  if (operation && operation.state !== 'beforeRollback') await beginOperation(run, operation);
  for (const deployment of plan.deployments) await deploy(run, deployment);
  if (operation) await completeOperation(run, operation);

  await awaitQuiet(run);
  await client.judge();
  await expectMembers(run, [...firstStarts.keys()]);
  expectRestarts(run, firstStarts);
  await until(async () => problemsOf(await readStatusHere(cluster))[0]?.text ?? null);
}

const isLocked = async ({ cluster }: Scene): Promise<boolean> => (await lockOf(cluster))?.holder !== undefined;

async function beginOperation(run: Run, { machine, request, state, afterSeconds, members }: Operation): Promise<void> {
  const { scene, expected } = run;
  await converged(scene);
  run.execution = await starterOf(machine)(scene.cluster, request);
  expected.members = members ?? expected.members;
  if (state === 'ended') return expect(await failureOf(scene, run.execution)).toBeNull();
  await until(async () => ((await isLocked(scene)) ? null : `${machine} has not taken the lock`), 120_000);
  await sleep(afterSeconds * 1_000);
  if (state === 'halted') await stop(scene.cluster, run.execution);
}

async function completeOperation(
  { scene, execution = '' }: Run,
  { machine, request, state }: Operation,
): Promise<void> {
  const resumption = machine === 'RotateInstances' ? request : { action: 'resume' };
  const isHalted = state === 'halted' && (await isLocked(scene));
  expect(await (isHalted ? execute(scene, machine, resumption) : failureOf(scene, execution))).toBeNull();
}

async function deploy(run: Run, deployment: Deployment): Promise<void> {
  const { scene, plan, expected } = run;
  const { change, failsIn, pauseSeconds } = deployment;
  const settings = { ...expected.settings, ...change };
  const deployedMembers = findMembers(change) ?? expected.deployedMembers;
  // A deployment leaves the capacity of a region whose number it does not change.
  const members = deployedMembers.map((count, at) =>
    count === expected.deployedMembers[at] ? Number(expected.members[at]) : count,
  );
  const isResized = members.join() !== expected.members.join();
  const isRefused = async () => listNames(change).some(isDeclaredRefused) || (isResized && (await isLocked(scene)));
  const { assembly } = await prepareTestCluster(buildCluster(plan, settings));

  async function beforeRollback(): Promise<void> {
    await sleep(pauseSeconds * 1_000);
    if (plan.operation === undefined || run.execution !== undefined) return;
    expected.members = members;
    await beginOperation(run, plan.operation);
  }
  const [wasRefusedAtFirst, recorded] = [await isRefused(), await itemOf(scene.cluster, 'settings')];
  const deploying = failsIn
    ? deployAndRollBack(scene.cluster, assembly, { stack: failsIn, beforeRollback })
    : scene.cluster.localAws.deploy(assembly);
  const refusal = await deploying.then(() => null, String);
  scene.watch.say('OPERATOR', 'has deployed', { ...deployment, refusal });

  if (refusal !== null) {
    if (!wasRefusedAtFirst || !refusal.includes('Custom::Preflight'))
      throw new Error(`${JSON.stringify(change)} has failed: ${refusal}`);
    return expect(await itemOf(scene.cluster, 'settings')).toEqual(recorded);
  }
  // The operation may have ended just before the preflight.
  if (wasRefusedAtFirst && (await isRefused())) throw new Error(`${JSON.stringify(change)} was not refused`);
  if (!failsIn) Object.assign(expected, { settings, deployedMembers, members });
  allowRestarts(expected, deployment);
  await sleep(pauseSeconds * 1_000);
}

function allowRestarts({ restarts }: Expectation, { change, failsIn }: Deployment): void {
  for (const { effect, removalUndoes } of listNames(change).map((name) => updateBehaviours[name])) {
    if (effect !== 'restart') continue;
    const isUndone = failsIn !== undefined && removalUndoes;
    restarts.most += isUndone ? 2 : 1;
    if (!isUndone) restarts.least = 1;
  }
}

/** Returns how often etcd has started on each running instance. */
function countStarts(scene: Scene): ReadonlyMap<string, number> {
  const nodes = scene.serving?.world.etcd.nodes ?? [];
  return new Map(
    hostsOf(scene).map(({ instanceId }) => [
      instanceId,
      nodes.find((node) => node.instanceId === instanceId)?.starts ?? 0,
    ]),
  );
}

function awaitQuiet({ scene, expected }: Run): Promise<void> {
  return until(async () => {
    await converged(scene);
    const before = [...countStarts(scene)].join();
    await sleep(quietMs + (expected.settings.loadBalancer ? targetDrainMs : 0));
    return [...countStarts(scene)].join() === before ? null : 'members keep starting';
  });
}

/** @param first ids of the first instances */
async function expectMembers({ scene, plan, expected }: Run, first: readonly string[]): Promise<void> {
  const found = await membersByRegion(scene.cluster);
  expect(found.map(({ length }) => length)).toEqual([expected.members[0], expected.members[1] ?? 0]);
  for (const { instanceId, etcd } of found.flat()) {
    expect(etcd.version === nextRelease).toBe(plan.operation?.machine === 'RollingUpgrade');
    if (plan.operation?.machine === 'RotateInstances') expect(first).not.toContain(instanceId);
  }
}

function expectRestarts({ scene, plan, expected: { restarts } }: Run, firstStarts: ReadonlyMap<string, number>): void {
  for (const [instanceId, starts] of countStarts(scene)) {
    const before = firstStarts.get(instanceId);
    // A new instance, and the restart of an upgrade, can already have the new settings.
    const forOperation = before === undefined || plan.operation?.machine === 'RollingUpgrade' ? 1 : 0;
    const count = starts - (before ?? 0);
    if (count < restarts.least || count > restarts.most + forOperation)
      throw new Error(
        `etcd has started ${count} times on ${instanceId}, but the declarations allow ${restarts.least} to ${restarts.most + forOperation}`,
      );
  }
}
