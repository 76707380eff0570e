/** The cases of sick.long.test.ts. They assert seconds, so they run only in simulated time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test } from '@jest/globals';
import type { Diagnosis } from '#model/rules/diagnosis.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { createdCluster, eventually, statusOf, succeeds, type TestCluster } from '../../../cluster/support/cluster.ts';
import { runRotation } from '../../../cluster/support/executions.ts';
import { leaderFirst, type Member, settled } from '../../../cluster/support/group.ts';
import { pause } from '../../../cluster/support/instanceFaults.ts';
import { cutFromPeers } from '../../../cluster/support/partitions.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import type { Sickness } from '../../machinery/weather.ts';
import { makeSick, remediesEnd } from './sickness.ts';

const shedsWithinMs = 30_000;

let simulation: Simulation;
let cluster: TestCluster;
let members: Record<'leader' | 'follower' | 'third', Member>;

// biome-ignore lint/suspicious/noExportsInTest: inSimulation.ts calls it, and no test imports this file
export function useSimulation(given: Simulation): void {
  simulation = given;
  simulation.checks.add(remediesEnd(simulation));
}

/** Each test has a cluster of its own, since remedies back off. */
async function open(etcd = latestPatch('3.5')): Promise<void> {
  cluster = await createdCluster({ members: 3, etcd, links: true });
  await sleep(10_000);
  const [leader, follower, third] = leaderFirst(await settled(cluster, 3));
  members = { leader, follower, third };
}

afterEach(() => cluster?.close());

const model = () => simulation.clusters.at(-1)?.world.etcd;
const nodeOf = ({ instanceId }: Member) => model()?.nodes.find((node) => node.instanceId === instanceId);
const listStopped = () => Object.entries(members).flatMap(([role, member]) => (nodeOf(member)?.stops ? role : []));
const diagnosisOf = async ({ address }: Member) => (await statusOf(address))?.diagnosis;

function sicken({ address, instanceId }: Member, sickness: Sickness, forMs: number): Promise<void> {
  const root = cluster.localAws.services.ec2.machine(instanceId)?.root ?? '';
  return makeSick(simulation.weather, { address, root }, sickness, forMs);
}

/** The same members serve, and no start has counted as a crash. */
async function expectRecovered(): Promise<void> {
  const summary = (some: readonly Member[]) =>
    some.map(({ status }) => `${status?.member?.id} ${status?.etcd.crashes}`).sort();
  expect(summary(await settled(cluster, 3))).toEqual(summary(Object.values(members)));
}

const unableToServe = ['stalledDisk', 'crawlingDisk', 'stopped', 'deadlock', 'noDescriptors'] as const;

test.each(unableToServe.flatMap((sickness) => [['follower', sickness] as const, ['leader', sickness] as const]))(
  'a %s loses its clients within 30 s: %s',
  async (role, sickness) => {
    await open();
    const ended = sicken(members[role], sickness, shedsWithinMs + 1_000);
    await sleep(shedsWithinMs);
    const stopped = listStopped();
    await ended;
    expect(stopped).toEqual([role]);
    await expectRecovered();
  },
);

test.each<[Sickness, Partial<Diagnosis>]>([
  ['stalledDisk', { condition: 'hung', cause: 'disk' }],
  ['crawlingDisk', { condition: 'slow', cause: 'disk' }],
  ['stopped', { condition: 'hung', cause: 'stopped' }],
  ['delay', { condition: 'slow', cause: 'network' }],
  ['packetLoss', { condition: 'serving' }],
  ['noDescriptors', { condition: 'slow', cause: 'fileDescriptors' }],
])('nothing moves if all are sick: %s', async (sickness, expected) => {
  await open();
  const ended = Promise.all(Object.values(members).map((member) => sicken(member, sickness, 90_000)));
  await sleep(80_000);
  const diagnoses = await Promise.all(Object.values(members).map(diagnosisOf));
  await ended;
  expect(diagnoses).toMatchObject([expected, expected, expected]);
  await expectRecovered();
  expect({ stopped: listStopped(), moves: model()?.moves }).toEqual({ stopped: [], moves: 0 });
});

test('a leader with a slow network hands over within 30 s, and keeps running', async () => {
  await open();
  const ended = sicken(members.leader, 'delay', 90_000);
  await sleep(shedsWithinMs);
  const movesInTime = model()?.moves;
  await ended;
  expect({ movesInTime, moves: model()?.moves, stopped: listStopped() }).toEqual({
    movesInTime: 1,
    moves: 1,
    stopped: [],
  });
});

test('neither a long hash nor a pause of the whole instance restarts etcd', async () => {
  await open();
  await sicken(members.follower, 'hashing', 120_000);
  const paused = await pause(cluster.localAws, members.follower.instanceId);
  await sleep(60_000);
  paused.end();
  await sleep(shedsWithinMs);
  expect(listStopped()).toEqual([]);
});

test('a slow member that waits for its names to move returns when the quorum needs it', async () => {
  await open();
  const ended = sicken(members.follower, 'crawlingDisk', 45_000);
  await eventually('the stop', async () => nodeOf(members.follower)?.pid === null, shedsWithinMs);
  const failed = await pause(cluster.localAws, members.third.instanceId);
  await sleep(8_000);
  const pid = nodeOf(members.follower)?.pid;
  failed.end();
  await ended;
  expect(pid).not.toBeNull();
});

test('a member that its clients overload is not restarted, and says so', async () => {
  await open();
  const ended = sicken(members.follower, 'overload', 300_000);
  await sleep(280_000);
  const diagnosis = await diagnosisOf(members.follower);
  await ended;
  expect({ diagnosis, stopped: listStopped() }).toMatchObject({ diagnosis: { isLoaded: true }, stopped: [] });
});

test('a disk that stays slow costs one restart', async () => {
  await open();
  await sicken(members.follower, 'crawlingDisk', 300_000);
  expect(nodeOf(members.follower)?.stops).toBe(1);
  await expectRecovered();
});

test('the restarts of an etcd that hangs again and again back off', async () => {
  await open();
  for (const untilMs = Date.now() + 300_000; Date.now() < untilMs; await sleep(2_000))
    await sicken(members.follower, 'stopped', untilMs - Date.now());
  expect(nodeOf(members.follower)?.stops).toBe(3);
});

test('a follower of 3.3 that is cut off sheds its clients, although its statistics say that it leads', async () => {
  await open('3.3.27');
  await cutFromPeers(cluster, members.follower.instanceId);
  await sleep(20_000);
  expect(listStopped()).toEqual(['follower']);
});

test.each<[string, Sickness]>([
  [latestPatch('3.5'), 'crawlingDisk'],
  ['3.3.27', 'stalledDisk'],
])('a rotation replaces the named member of %s: %s', async (etcd, sickness) => {
  await open(etcd);
  const { instanceId } = members.follower;
  const ended = sicken(members.follower, sickness, 180_000);
  await sleep(15_000);
  await succeeds(runRotation(cluster, { reason: 'sick', instances: [instanceId] })).finally(() => ended);
  expect((await settled(cluster, 3)).map((member) => member.instanceId)).not.toContain(instanceId);
});
