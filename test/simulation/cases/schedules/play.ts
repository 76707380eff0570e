/** Plays one schedule. This file and what it imports run in a simulated process. */

import { setTimeout as sleep } from 'node:timers/promises';
import { slowTimes } from '../../../../infra/local/aws/slowTimes.ts';
import { deployCluster } from '../../../../infra/local/start/deploy.ts';
import type { Restoration } from '../../../../tasks/rotation/decide/rotationRecord.ts';
import {
  openTestCluster,
  prepareTestCluster,
  succeeds,
  type TestClusterOptions,
} from '../../../cluster/support/cluster.ts';
import { auditTrail, itemOf, itemsOf, lockOf, rotationOf } from '../../../cluster/support/record.ts';
import { seeded, steadySeed } from '../../machinery/random.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import { remediesEnd } from '../health/sickness.ts';
import { holdAlarmInvariants } from './alarmInvariants.ts';
import { drawHabits } from './autoScaling.ts';
import { startClient } from './client.ts';
import { checkEnd, narrateMachines } from './ending.ts';
import { type FaultName, outageFaults, tolerated } from './faults.ts';
import { awaitFixedStart, deployAtFixedTimes } from './fixedTimes.ts';
import { type Injection, injectFaults } from './injectFaults.ts';
import {
  clientsCanWrite,
  clocksIgnored,
  oldClusterIsFenced,
  oneCluster,
  quorumKept,
  resultsAreComplete,
  votersKept,
} from './invariants.ts';
import { calm, complete } from './operator.ts';
import { watchPage } from './pageAnswers.ts';
import { holdPromises } from './promises.ts';
import type { Detour } from './scenario.ts';
import { scenarios } from './scenarios.ts';
import { createScene, hostsOf, type Scene } from './scene.ts';
import { fitToSchedule, type Schedule } from './schedule.ts';
import { converged, execute, failureOf, until } from './waits.ts';

/** @throws Error if the operation cannot be completed, or the cluster does not converge afterwards */
export async function play(simulation: Simulation, schedule: Schedule): Promise<void> {
  const scenario = scenarios[schedule.scenario];
  const cluster = await openTestCluster(fitToSchedule(schedule, chooseCluster(schedule)));
  const scene = createScene(simulation, cluster, scenario.size);
  scene.checks.add(oneCluster(scene)).add(quorumKept(scene)).add(remediesEnd(scene)).add(clientsCanWrite(scene));
  scene.checks.add(votersKept(scene)).add(oldClusterIsFenced(scene));
  clocksIgnored(scene);
  drawHabits(scene, schedule.seed);
  const client = startClient(scene);
  scene.checks.add(resultsAreComplete(scene, client));
  holdPromises(scene, client);
  holdAlarmInvariants(scene, client, scenario, schedule.steps.length);
  if (schedule.watchesPage) void watchPage(scene, schedule.steps.length > 0);
  const isFirst = /ClusterBootstrap|AdoptCluster/.test(scenario.machine) && scenario.deployedLater === undefined;
  const before = isFirst ? null : await prepare(scene, schedule);
  scene.weather.databaseMiB = schedule.databaseMiB ?? 0;
  const stage = { scene, client, random: seeded(schedule.seed) };
  await scenario.story?.(stage);
  const first = hostsOf(scene).map(({ instanceId }) => instanceId);

  if (schedule.isSlow && scenario.machine !== 'ClusterBootstrap') await letFunctionsIdle(scene);
  const startsBefore = startsOf(scene);
  const injection = injectFaults(scene, schedule);
  await complete(stage, scenario, await operate(scene, schedule, injection), first);
  const { machine, afterwards } = scenario;
  if (afterwards)
    await complete(stage, { machine, request: afterwards }, await execute(scene, machine, afterwards), first);
  injection.end();
  if (scene.doomed.size === 0 && schedule.steps.some(({ fault }) => outageFaults.includes(fault)))
    throw new Error('the operation has ended before its outage');
  await scenario.expected?.(stage);
  const starts = startsOf(scene) - startsBefore;
  const isGentle = schedule.steps.every(({ fault }) => tolerated.includes(fault) || fault === 'operatorStops');
  const extra = starts - (scenario.starts ?? starts);
  const saved = isResumed(schedule) ? (scenario.savesOnResume ?? 0) : 0;
  if (
    isGentle &&
    (extra < -saved || extra > (await discardedByResumption(scene, schedule)) + (await countBalancing(scene, first)))
  )
    throw new Error(`members have started etcd ${starts} times, not ${scenario.starts} times`);
  await checkEnd(scene, client, before);
  if (scenario.cluster.etcd.startsWith('3.')) await until(() => sleep(5_000).then(client.lostInArchive));
  await narrateMachines(scene);
}

async function letFunctionsIdle({ cluster }: Scene): Promise<void> {
  // An adoption follows its deployment, and is refused until Run Command knows the instances.
  if (cluster.outputs.FirstExecutionArn === undefined) await sleep(slowTimes.registrationMs);
  cluster.localAws.services.lambda.deactivateFunctions();
}

function chooseCluster({ scenario, seed, revised }: Schedule): TestClusterOptions {
  const options = { ...scenarios[scenario].cluster, ...(revised && { revised }) };
  return seed === steadySeed ? deployAtFixedTimes(options) : options;
}

/**
 * Runs the executions of a scenario.
 * @returns as `failureOf`, for the last one
 */
async function operate(
  scene: Scene,
  { scenario, steps, isSlow }: Schedule,
  injection: Injection,
): Promise<string | null> {
  const { machine, detours = [], request, actions, hasDryRun, failsWithAgent, survivesLoss } = scenarios[scenario];
  const kinds = new Set(steps.map(({ fault }) => fault));
  const tolerates = (fault: FaultName) => tolerated.includes(fault) && !(failsWithAgent && fault === 'agentCrashes');
  const isTolerated = kinds.size === steps.length && [...kinds].every(tolerates);
  function expected(failure: string | null): string | null {
    const { failsAt } = injection.detour;
    const mustSucceed = isTolerated || survivesLoss;
    if (mustSucceed && failsAt === undefined && failure !== null)
      throw new Error(`the execution had to succeed: ${failure}`);
    if (isTolerated && failsAt !== undefined && !failure?.includes('docs/runbook.md#'))
      throw new Error(`the execution had to fail at "${failsAt}" and name a section of the runbook: ${failure}`);
    return failure;
  }
  if (machine === 'ClusterBootstrap') expected(await failureOf(scene, scene.cluster.outputs.FirstExecutionArn ?? ''));
  // A second bootstrap only confirms a cluster whose members do not change.
  if (survivesLoss && machine === 'ClusterBootstrap') await calm(scene).then(() => converged(scene));
  // Its plan is in the transcript.
  const dryRuns: Detour[] = steps.length === 0 && hasDryRun ? [{ input: { ...request, dryRun: true } }] : [];
  // With slow times, each would take minutes, and their launches together would raise the alarm for a missing member.
  for (const detour of isSlow ? [] : [...dryRuns, ...detours]) {
    injection.detour = detour;
    detour.prepare?.(scene.cluster);
    expected(await execute(scene, machine, detour.input ?? request));
  }
  injection.detour = {};
  const resumes = actions?.includes('resume') && (await lockOf(scene.cluster))?.holder !== undefined;
  return expected(await execute(scene, machine, resumes ? { action: 'resume' } : request));
}

function startsOf({ serving }: Scene): number {
  return serving?.world.etcd.nodes.reduce((sum, { starts }) => sum + starts, 0) ?? 0;
}

function isResumed({ steps }: Schedule): boolean {
  return steps.some(({ fault }) => fault === 'operatorStops');
}

/** Returns 1 if a rotation has replaced a new instance again, to balance the zones. */
async function countBalancing({ cluster }: Scene, first: readonly string[]): Promise<number> {
  return (await rotationOf(cluster))?.instances.some((id) => !first.includes(id)) ? 1 : 0;
}

/** Counts the new instances that a resumption has terminated. */
async function discardedByResumption({ cluster }: Scene, schedule: Schedule): Promise<number> {
  if (!scenarios[schedule.scenario].discardsOnResume || !isResumed(schedule)) return 0;
  return (await auditTrail(cluster)).filter(({ after }) => (after as Partial<Restoration> | undefined)?.terminate)
    .length;
}

/** Waits for a cluster with an archive. Returns its record as JSON. */
async function prepare(scene: Scene, schedule: Schedule): Promise<string> {
  const { scenario, seed } = schedule;
  const { redeployed } = scenarios[scenario];
  const { cluster } = scene;
  await succeeds(cluster.ended(cluster.firstExecution));
  if (redeployed) await deployCluster(cluster.localAws, await prepareTestCluster(fitToSchedule(schedule, redeployed)));
  await until(async () => ((await itemOf(cluster, 'backup'))?.last ? null : 'there is no backup'));
  if (seed === steadySeed) await awaitFixedStart();
  scene.watch.say('OPERATOR', 'has a cluster');
  return JSON.stringify(await itemsOf(cluster, ''));
}
