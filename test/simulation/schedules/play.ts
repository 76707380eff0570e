/** Plays one schedule. This file and what it imports run in a simulated process. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { BackupRecord } from '#etcd/backups.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import type { TaskEvent } from '../../../tasks/shared/dispatch.ts';
import { openTestCluster, prepareTestCluster, succeeds } from '../../cluster/cluster.ts';
import { resolved } from '../../cluster/dns.ts';
import { itemOf } from '../../cluster/record.ts';
import { seeded } from '../random.ts';
import type { Simulation } from '../simulatedMachine.ts';
import { startClient } from './client.ts';
import type { Call } from './fault.ts';
import { faultNames, faults, tolerated } from './faults.ts';
import { oneCluster, onlyHolderActs, quorumKept } from './invariants.ts';
import { complete } from './operator.ts';
import type { Scenario } from './scenario.ts';
import { scenarios } from './scenarios.ts';
import { hostsOf, type Scene } from './scene.ts';
import type { Schedule, Step } from './schedule.ts';
import { converged, execute, failureOf, until } from './waits.ts';

/** @throws Error if the operation cannot be completed, or the cluster does not converge afterwards */
export async function play(simulation: Simulation, schedule: Schedule): Promise<void> {
  const scenario = scenarios[schedule.scenario];
  const cluster = await openTestCluster(scenario.cluster);
  const scene: Scene = {
    ...{ ...simulation, cluster, serving: undefined, mayRestart: false },
    ...{ faults: 0, struckAtMs: 0, lasting: new Set(), doomed: new Set() },
  };
  scene.checks.add(oneCluster(scene)).add(quorumKept(scene));
  const client = startClient(scene);
  const creates = scenario.machine === 'ClusterBootstrap';
  if (!creates) await prepare(scene, scenario);
  await scenario.story?.({ scene, client, random: seeded(schedule.seed) });
  const first = hostsOf(scene).map(({ instanceId }) => instanceId);

  const endFaults = injectFaults(scene, schedule);
  const { machine, request } = scenario;
  const failure = await (creates ? failureOf(scene, cluster.firstExecution) : execute(scene, machine, request));
  if (failure !== null && schedule.steps.length < 2 && schedule.steps.every(({ fault }) => tolerated.includes(fault)))
    throw new Error(`the execution had to succeed: ${failure}`);
  await complete(scene, scenario, failure, first);
  endFaults();

  client.stop();
  await until(async () => groupProblem(scene) ?? (await dnsProblem(scene)));
  const lost = client.lostInCluster();
  if (lost !== null) throw new Error(lost);
  if (scenario.cluster.etcd.startsWith('3.')) await until(() => sleep(5_000).then(client.lostInArchive));
}

/** Waits for a cluster with an archive. */
async function prepare(scene: Scene, { redeployed }: Scenario): Promise<void> {
  const { cluster } = scene;
  await succeeds(cluster.ended(cluster.firstExecution));
  if (redeployed) await deployCluster(cluster.localAws, await prepareTestCluster(redeployed));
  await until(async () => ((await itemOf<BackupRecord>(cluster, 'backup'))?.last ? null : 'there is no backup'));
}

/** Causes the faults of the schedule as states call their tasks. @returns a function that ends this */
function injectFaults(scene: Scene, { scenario, seed, steps }: Schedule): () => void {
  const { lambda } = scene.cluster.localAws.services;
  const { invoke } = lambda;
  const starts = onlyHolderActs(scene);
  const entered = new Set<string>();
  let calls = 0;

  function cause({ fault, at }: Step, call: Call, state: string): void {
    // Independent of the other steps, so that a schedule can be shrunk.
    const random = seeded((seed * 1_000 + calls) * faultNames.length + faultNames.indexOf(fault));
    const forMs = Math.round(random.between(1_000, at === 'each' ? 8_000 : 40_000));
    const say = (details = '') => {
      scene.faults++;
      scene.watch.count(`${state}: ${fault}`);
      scene.watch.say('FAULT', `${fault} at "${call.event.state}" ${details}`);
    };
    const ended = Promise.resolve(faults[fault]({ scene, scenario: scenarios[scenario], call, random, forMs, say }));
    scene.lasting.add(ended);
    void ended.then(() => scene.lasting.delete(ended));
  }

  lambda.invoke = (name, given) => {
    const event = given as TaskEvent;
    // Agents call the certificate signer.
    if (event.state === undefined) return invoke(name, given);
    const call: Call = { event, invoke: () => starts(event).then(() => invoke(name, event)) };
    const state = `${event.execution.split(':').at(-2)?.split('-').at(-1)}: ${event.state}`;
    for (const step of steps)
      if (step.at === 'each' ? !entered.has(state) : step.at === calls) cause(step, call, state);
    entered.add(state);
    calls++;
    const result = call.invoke();
    // The function of a stopped execution can still act.
    scene.lasting.add(result);
    return result.finally(() => scene.lasting.delete(result));
  };
  return () => void Object.assign(lambda, { invoke });
}

/** The groups have their settings back. */
function groupProblem(scene: Scene): string | null {
  const groups = scene.cluster.localAws.regions().flatMap((region) => {
    const { instanceId = '' } = hostsOf(scene).find((host) => host.region === region) ?? {};
    return region.services.autoscaling.group(region.services.autoscaling.groupOf(instanceId) ?? '') ?? [];
  });
  const suspended = groups.flatMap(({ suspendedProcesses = [] }) => suspendedProcesses);
  if (suspended.length > 0) return `processes of the group are suspended: ${JSON.stringify(suspended)}`;
  const desired = groups.reduce((sum, { desiredCapacity }) => sum + desiredCapacity, 0);
  return desired === 3 ? null : `the desired capacity is ${desired}`;
}

/** DNS has exactly the members. */
async function dnsProblem(scene: Scene): Promise<string | null> {
  const members = await converged(scene);
  const names = members.map(({ instanceId }) => instanceId).sort();
  const found = await resolved(scene.cluster, members[0]?.transport === 'tls').catch(() => null);
  const agrees = [found?.server, found?.client].every((listed) => listed?.join() === names.join());
  return agrees ? null : `DNS has ${JSON.stringify(found)}, but the members are ${names}`;
}
