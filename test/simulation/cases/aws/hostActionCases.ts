/**
 * Dead hosts and the actions of the EC2 console, one after the other on one cluster. The operator does nothing but run
 * the commands in the first problem of the status.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { formatFinding } from '#model/reports/findings.ts';
import { statusText } from '../../../../infra/cli/status/print/plainText.ts';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { findWaysOut } from '../../../../infra/cli/status/problems/haltedOperation.ts';
import { judgeSurvival, warnOfLayout } from '../../../../infra/cli/status/warnings/survivedLosses.ts';
import { createdCluster, type TestCluster } from '../../../cluster/support/cluster.ts';
import { listAwsCommands, readStatusHere, runAws } from '../../../cluster/support/console.ts';
import { recovered } from '../../../cluster/support/executions.ts';
import { describeGroup, settled, terminate, updateGroup } from '../../../cluster/support/group.ts';
import { newest } from '../../../etcdVersions.ts';
import { isAll, testInAll } from '../../../inAll.ts';
import { testWhere } from '../../../jest/lifecycle.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import { type Client, startClient } from '../schedules/client.ts';
import { oneCluster, quorumKept } from '../schedules/invariants.ts';
import { createScene, hostsOf, type Scene } from '../schedules/scene.ts';
import { leaderFirst } from '../schedules/storySteps.ts';
import { until } from '../schedules/waits.ts';

let simulation: Simulation;
let cluster: TestCluster;
let scene: Scene;
let client: Client;

// biome-ignore lint/suspicious/noExportsInTest: inSimulation.ts calls it
export function useSimulation(given: Simulation): void {
  simulation = given;
}

beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd: newest });
  scene = createScene(simulation, cluster);
  scene.checks.add(oneCluster(scene)).add(quorumKept(scene));
  client = startClient(scene);
  await sleep(60_000);
});
afterAll(() => {
  client.stop();
  return cluster.close();
});
afterEach(async () => {
  // Saves the time of the remaining hooks.
  for (const { InstanceId, LifecycleState } of (await describeGroup(cluster)).Instances ?? [])
    if (LifecycleState === 'Terminating:Wait')
      await runAws(cluster, `ec2 terminate-instances --instance-ids ${InstanceId}`);
  await updateGroup(cluster, { MinSize: 3, DesiredCapacity: 3 });
  await settled(cluster, 3, guaranteeMs);
});

type Ids = readonly string[];
const guaranteeMs = 600_000;
const detectionMs = 20_000;

async function freeze(ids: Ids, shutdownMs = 0): Promise<void> {
  const deadHost = { unhealthyAtMs: Date.now() + detectionMs, shutdownMs };
  await Promise.all(ids.map((id) => cluster.localAws.services.ec2.freeze(id, deadHost)));
}

async function takeOut(operation: string, ids: Ids, decrements: boolean): Promise<void> {
  if (decrements) await updateGroup(cluster, { MinSize: 0 });
  const options = `--auto-scaling-group-name ${cluster.outputs.GroupName} --${decrements ? '' : 'no-'}should-decrement-desired-capacity`;
  await runAws(cluster, `autoscaling ${operation} --instance-ids ${ids.join(' ')} ${options}`);
}

const stop = (ids: Ids): Promise<void> => runAws(cluster, `ec2 stop-instances --instance-ids ${ids.join(' ')}`);

interface Action {
  run(ids: Ids): Promise<unknown>;
  /** What the status reports after `afterMs`. */
  readonly shown: RegExp;
  readonly afterMs?: number;
  /** From this number of instances on, the operator has to act. */
  readonly needsOperatorFrom: number;
  /** Whether the instance still waits in its hook when the successor votes. */
  readonly keepsDisk?: true;
}

const actions: Readonly<Record<string, Action>> = {
  stop: { run: stop, shown: /^.* stopped/, needsOperatorFrom: 2, keepsDisk: true },
  'dead host': { run: freeze, shown: /^.*answer.*Auto Scaling/, needsOperatorFrom: 2, keepsDisk: true },
  unhealthy: {
    run: (ids) =>
      Promise.all(
        ids.map((id) =>
          runAws(cluster, `autoscaling set-instance-health --instance-id ${id} --health-status Unhealthy`),
        ),
      ),
    shown: /marked as unhealthy/,
    afterMs: 2_000,
    needsOperatorFrom: Infinity,
  },
  // It waits only until the successor is in service.
  'instance refresh': {
    async run(ids) {
      for (const id of ids) await terminate(cluster, id).then(() => sleep(3_000));
    },
    shown: /leaving/,
    afterMs: 0,
    needsOperatorFrom: Infinity,
  },
  standby: { run: (ids) => takeOut('enter-standby', ids, false), shown: /^.* on standby/, needsOperatorFrom: 1 },
  'standby with a decrement, and stop': {
    run: (ids) => takeOut('enter-standby', ids, true).then(() => stop(ids)),
    shown: /^.* stopped/,
    needsOperatorFrom: 1,
  },
  detach: { run: (ids) => takeOut('detach-instances', ids, false), shown: /^.* detached/, needsOperatorFrom: 1 },
  'detach with a decrement': {
    run: (ids) => takeOut('detach-instances', ids, true),
    shown: /^.* detached/,
    needsOperatorFrom: 1,
  },
};

const targets = { 'a follower': [2, 3], 'the leader': [0, 1], 'two members': [0, 2], 'all members': [0, 3] } as const;
type Target = keyof typeof targets;

function strike(target: Target): Ids {
  scene.struckAtMs = Date.now();
  return leaderFirst(scene)
    .slice(...targets[target])
    .map(({ instanceId }) => instanceId);
}

async function readStatusText(): Promise<string> {
  const facts = await readStatusHere(cluster);
  return statusText(facts, problemsOf(facts));
}

/** Waits for a status without problems, and checks the model of etcd. Returns the advised commands, which it has run. */
async function expectFullStrength(members = 3): Promise<readonly string[]> {
  const commands: string[] = [];
  await until(async () => {
    await sleep(10_000);
    const [first] = problemsOf(await readStatusHere(cluster));
    for (const command of listAwsCommands(formatFinding(first ?? ''))) {
      commands.push(command);
      await runAws(cluster, command);
      // EC2 starts no instance that is still stopping. The next status advises the start again.
      if (command.includes('stop-instances')) break;
    }
    return first?.text ?? null;
  }, guaranteeMs - 60_000);
  const inService = hostsOf(scene).filter((host) => host.targetLifecycleState === 'InService');
  const voters = scene.serving?.world.etcd.members().filter(({ learner }) => !learner) ?? [];
  expect(voters.map(({ peerUrl }) => new URL(peerUrl).hostname).sort()).toEqual(
    inService.map(({ address }) => address).sort(),
  );
  expect([voters.length, client.lostInCluster()]).toEqual([members, null]);
  expect(client.firstWriteAfter(0)).toBeDefined();
  return commands;
}

function listStates(ids: Ids): readonly string[] {
  return cluster.localAws.services.ec2.instances().flatMap((one) => (ids.includes(one.instanceId) ? one.state : []));
}

const testedTargets = isAll ? (Object.keys(targets) as Target[]) : (['the leader'] as Target[]);

for (const [name, { run, shown, afterMs = 30_000, needsOperatorFrom, keepsDisk }] of Object.entries(actions))
  testWhere(isAll || name === 'dead host' || name === 'stop').each(testedTargets)(`${name}: %s`, async (target) => {
    const ids = strike(target);
    await run(ids);
    await sleep(afterMs);
    const text = await readStatusText();
    expect(text).toMatch(shown);
    expect(text).not.toMatch(/#dead-member|#all-members-lost/);
    const needsOperator = ids.length >= needsOperatorFrom;
    expect((await expectFullStrength()).length > 0).toBe(needsOperator);
    if (keepsDisk && !needsOperator) expect(listStates(ids)).toEqual([expect.stringMatching(/running|stopped/)]);
  });

testInAll('stopped instances return after a start in the last seconds of their hooks', async () => {
  await stop(strike('all members'));
  await sleep(860_000);
  await expectFullStrength();
});

async function hangInShutdown(ids: Ids, forMs: number): Promise<void> {
  await freeze(ids, forMs);
  await runAws(cluster, `ec2 terminate-instances --instance-ids ${ids.join(' ')}`);
  await sleep(20_000);
}

testInAll.each(['a follower', 'the leader'] as const)('dead host that stays in shutting-down: %s', async (target) => {
  const ids = strike(target);
  await hangInShutdown(ids, 240_000);
  expect(await readStatusText()).toMatch(/^.* shutting down/);
  expect([await expectFullStrength(), listStates(ids)]).toEqual([[], ['shutting-down']]);
});

testInAll('a capacity of 2 is a warning, and no problem', async () => {
  await updateGroup(cluster, { MinSize: 2, DesiredCapacity: 2 });
  await expectFullStrength(2);
  const facts = await readStatusHere(cluster);
  expect(judgeSurvival(facts)).toEqual({ members: 0, anyZone: false });
  expect(warnOfLayout(facts)).toHaveLength(1);
});

test('a dead zone with two of five members is replaced', async () => {
  await updateGroup(cluster, { MaxSize: 6, DesiredCapacity: 5 });
  await expectFullStrength(5);
  const fullest =
    [...Map.groupBy(hostsOf(scene), ({ zone }) => zone).values()].find(({ length }) => length === 2) ?? [];
  const ids = fullest.map(({ instanceId }) => instanceId);
  const { autoscaling } = cluster.localAws.services;
  autoscaling.changeHabits({ zonesWithoutCapacity: fullest.map(({ zone }) => zone) });
  await freeze(ids);
  expect([await expectFullStrength(5), listStates(ids)]).toEqual([[], ['running', 'running']]);
  expect(warnOfLayout(await readStatusHere(cluster))).toMatchObject([{ text: expect.stringContaining('3 of 5') }]);
  autoscaling.changeHabits({ zonesWithoutCapacity: [] });
});

testInAll('dead host that stays in shutting-down: all members', async () => {
  const ids = strike('all members');
  scene.mayRestart = true;
  // No disk is left, and the archive can lack this much.
  client.mayLose(5_000);
  await hangInShutdown(ids, 120_000);
  expect(await readStatusText()).toMatch(/^.*EC2 is terminating/);
  expect(findWaysOut(await readStatusHere(cluster))).toMatchObject([{ machine: 'RecoverCluster' }]);
  await sleep(120_000);
  await recovered(cluster);
  await expectFullStrength();
});
