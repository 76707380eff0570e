/** Stops instances, and follows the printed commands. This file and what it imports run in a simulated process. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'expect';
import { formatFinding } from '#model/reports/findings.ts';
import { hookTimeoutMs } from '#model/rules/deadHosts.ts';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { deployCluster } from '../../../../infra/local/start/deploy.ts';
import { createdCluster, prepareTestCluster, succeeds, type TestCluster } from '../../../cluster/support/cluster.ts';
import { listAwsCommands, readStatusHere, runAws } from '../../../cluster/support/console.ts';
import { bootstrap } from '../../../cluster/support/executions.ts';
import { failBootstrap } from '../../../cluster/support/failedBootstrap.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import { startClient } from '../schedules/client.ts';
import { oneCluster } from '../schedules/invariants.ts';
import { createScene, type Host, hostsOf, type Scene } from '../schedules/scene.ts';
import { leaderFirst, setCapacity } from '../schedules/storySteps.ts';
import { converged, until } from '../schedules/waits.ts';
import { listLeftovers, watchLastCopies } from './invariants.ts';
import { buildCluster, buildReturningCluster, countMembers, type Plan, type Strike } from './plan.ts';

const stack = 'etcd-etcd';

export async function playKeptDisks(simulation: Simulation, plan: Plan): Promise<void> {
  const cluster = await deploy(plan);
  const scene = createScene(simulation, cluster, countMembers(plan));
  scene.mayRestart = true;
  scene.checks.add(oneCluster(scene));
  const client = startClient(scene);
  watchLastCopies(scene, client);
  try {
    await sleep(20_000);
    const first = leaderFirst(scene);
    const outage = takeS3Away(scene, plan.withoutS3Seconds);
    await sleep(30_000);
    expect(client.firstWriteAfter(0)).toBeDefined();
    for (const strike of plan.strikes) await applyStrike(scene, first, strike);
    if (plan.sequel === 'delete') await deleteAndReturn(scene, plan);
    else await stayAway(scene, plan);
    await outage;
    // Clones and exports of a cluster that is switched off read only its archive.
    if (plan.sequel === 'switchOff' && plan.strikes.length === 0) expect(await client.lostInArchive()).toBeNull();
    if (plan.sequel === 'switchOff') await setCapacity(scene, scene.size);
    await followStatus(scene);
    if (plan.bootstrapFailsAt !== undefined) await succeeds(bootstrap(cluster, { cluster: 'etcd' }));
    expect(simulation.watch.violations).toEqual([]);
    expect(client.lostInCluster()).toBeNull();
    const ids = first.map(({ instanceId }) => instanceId);
    await until(async () => listLeftovers(scene, ids).map((id) => `${id} is kept at full strength`)[0] ?? null);
    await converged(scene);
  } finally {
    client.stop();
    await cluster.close();
  }
}

function deploy(plan: Plan): Promise<TestCluster> {
  const options = buildCluster(plan);
  return plan.bootstrapFailsAt === undefined ? createdCluster(options) : failBootstrap(options, plan.bootstrapFailsAt);
}

/** The user data of new instances still reads the agent. */
async function takeS3Away({ cluster, watch }: Scene, seconds: number): Promise<void> {
  if (seconds === 0) return;
  watch.say('FAULT', `S3 stores nothing for ${seconds} s`);
  const rule = cluster.localAws.services.disturbances.add({
    service: 's3',
    operation: /^(PUT|POST) /,
    caller: /\/i-/,
    kind: 'error',
  });
  await sleep(seconds * 1_000);
  rule.remove();
}

async function applyStrike(scene: Scene, first: readonly Host[], { afterSeconds, what, victims }: Strike) {
  await sleep(afterSeconds * 1_000);
  const hit = first.filter((_, position) => victims.includes(position));
  await Promise.all(hit.map((host) => strikeHost(scene, host, what)));
}

export async function strikeHost(
  scene: Scene,
  { instanceId, region, machine }: Host,
  what: Strike['what'],
): Promise<void> {
  const { ec2 } = region.services;
  const find = () => ec2.instances().find((one) => one.instanceId === instanceId);
  const run = (action: string) =>
    runCommands(scene, [`ec2 ${action} --instance-ids ${instanceId} --region ${region.name}`]);
  const isDead = find()?.state === 'running' && find()?.deadHost !== undefined;
  const isUp = find()?.state === 'running' && !isDead;
  scene.watch.say('FAULT', `${what}: ${instanceId}`);
  if (what === 'stop' && isUp) await run('stop-instances');
  if (what === 'die' && isUp) await ec2.freeze(instanceId, { unhealthyAtMs: Date.now() + 20_000, shutdownMs: 0 });
  if (what === 'agentHangs') process.kill(machine.agentPid() ?? Number.NaN, 'SIGSTOP');
  if (what !== 'return') return;
  if (isDead) await run('stop-instances --force');
  await until(async () => (find()?.state === 'stopping' ? `${instanceId} is stopping` : null));
  if (find()?.state === 'stopped') await run('start-instances');
}

/** Waits until all hooks have expired. */
async function stayAway(scene: Scene, { sequel, awayDays, hookSeconds }: Plan): Promise<void> {
  if (sequel === 'switchOff') await setCapacity(scene, 0);
  await sleep((hookSeconds === undefined ? hookTimeoutMs : hookSeconds * 1_000) + 120_000);
  // No instance with a working host may wait for a silent one.
  if (sequel === 'switchOff')
    await until(
      async () =>
        hostsOf(scene)
          .filter(({ deadHost }) => !deadHost)
          .map((one) => `${one.instanceId} runs`)[0] ?? null,
    );
  skipTime(scene, awayDays * 86_400_000);
}

/** Sets all clocks forward, without the schedules that would have run meanwhile. */
export function skipTime({ cluster, machine }: Scene, ms: number): void {
  if (ms === 0) return;
  const { events } = cluster.localAws.services;
  events.stop();
  machine.timeline.skippedMs += ms;
  events.start();
}

async function deleteAndReturn(scene: Scene, plan: Plan): Promise<void> {
  const { localAws, outputs } = scene.cluster;
  const prepared = await prepareTestCluster(buildReturningCluster(plan));
  scene.watch.say('OPERATOR', 'deletes the stack');
  const failure = await localAws.destroyStack(stack).then(() => null, String);
  if (failure !== null) {
    scene.watch.say('OPERATOR', `sees ${failure}`);
    expect(failure).toContain(`'aws cloudformation delete-stack --stack-name ${stack}`);
    // While the others have a quorum, no disk is needed.
    expect(new Set(plan.strikes.flatMap(({ victims }) => victims)).size * 2).toBeGreaterThan(scene.size);
    await until(async () => {
      await followFirstAdvice(scene);
      // A dead host is stopped first, and started by the next advice.
      return localAws.services.ec2.instances().some(({ state }) => state !== 'terminated') ? 'instances exist' : null;
    });
    await localAws.destroyStack(stack);
  }
  Object.assign(outputs, await deployCluster(localAws, prepared, { importExisting: true }));
  await succeeds(scene.cluster.ended(outputs.FirstExecutionArn ?? ''));
}

function followStatus(scene: Scene): Promise<void> {
  return until(() => followFirstAdvice(scene), 30 * 60_000);
}

/** Runs the commands in the first problem of the status, apart from those that accept a loss. Returns that problem. */
async function followFirstAdvice(scene: Scene): Promise<string | null> {
  await sleep(10_000);
  // A skipped week lacks its backups, its restore tests and the client's renewal. A failed bootstrap is repeated later.
  const problems = problemsOf(await readStatusHere(scene.cluster)).filter(
    ({ heading }) => !/^(backup|restore|bootstrap|client-certificate)/.test(heading),
  );
  const text = problems[0] === undefined ? null : formatFinding(problems[0]);
  await runCommands(
    scene,
    listAwsCommands(text ?? '').filter((command) => !command.includes('terminate-instances')),
  );
  return text;
}

async function runCommands({ cluster, watch }: Scene, commands: readonly string[]): Promise<void> {
  for (const command of commands) {
    watch.say('OPERATOR', `runs aws ${command}`);
    // An instance can have changed its state since the status.
    await runAws(cluster, command).catch((error: Error) => {
      if (error.name !== 'IncorrectInstanceState') throw error;
    });
  }
}
