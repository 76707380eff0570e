/** The tests of replacedCluster.slow.test.ts. They write a clone's markers into the zone of one simulated cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { createdCluster, type TestCluster } from '../../../cluster/support/cluster.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import { recover } from '../../../cluster/support/executions.ts';
import { rebootInstance, settled } from '../../../cluster/support/group.ts';
import { itemOf } from '../../../cluster/support/record.ts';
import { newest } from '../../../etcdVersions.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import { type Client, startClient } from '../schedules/client.ts';
import { oneCluster } from '../schedules/invariants.ts';
import { createScene, type Scene } from '../schedules/scene.ts';

let simulation: Simulation;
let cluster: TestCluster;
let scene: Scene;
let client: Client;
let zoneId: string;

// biome-ignore lint/suspicious/noExportsInTest: inSimulation.ts calls it
export function useSimulation(given: Simulation): void {
  simulation = given;
}

beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd: newest });
  scene = createScene(simulation, cluster);
  scene.checks.add(oneCluster(scene));
  client = startClient(scene);
  zoneId = (await itemOf(cluster, 'settings'))?.hostedZone.id ?? '';
  await sleep(60_000);
});
afterAll(() => {
  client.stop();
  return cluster.close();
});

const stopsWithinMs = 75_000;
const ofClone = (since = new Date().toISOString()): string =>
  `"etcd-appliance cluster=etcd home=eu-west-3 since=${since}"`;

function setMarkers(Value: string): void {
  const { zones } = cluster.localAws.services.route53;
  const zone = zones.get(zoneId);
  const recordSets = zone.recordSets.map((set) =>
    set.Type === 'TXT' ? { ...set, ResourceRecords: [{ Value }] } : set,
  );
  zones.replace({ ...zone, recordSets });
}

/** As the deletion of the clone's stack does. */
function deleteNames(): void {
  const { zones } = cluster.localAws.services.route53;
  const zone = zones.get(zoneId);
  zones.replace({ ...zone, recordSets: zone.recordSets.filter(({ Type }) => Type === 'SOA' || Type === 'NS') });
}

function takeAway(...services: readonly string[]): () => void {
  const { disturbances } = cluster.localAws.services;
  const rules = services.map((service) => disturbances.add({ service, kind: 'drop', caller: /\/i-/ }));
  return () => {
    for (const rule of rules) rule.remove();
  };
}

async function countRunning(): Promise<number> {
  return (await cluster.members()).filter(({ status }) => status?.etcd.pid !== null).length;
}

async function expectWayBack(): Promise<void> {
  deleteNames();
  await settled(cluster, 3, 60_000);
  const backAtMs = Date.now();
  await sleep(15_000);
  expect([scene.writtenAtMs > backAtMs, client.lostInCluster()]).toEqual([true, null]);
}

test('a marker that is foreign, unreadable or older than the cluster stops nothing', async () => {
  for (const marker of ['"of an operator"', ofClone('tomorrow'), ofClone('2020-01-01T00:00:00.000Z')]) {
    setMarkers(marker);
    await sleep(stopsWithinMs);
    expect([marker, await countRunning()]).toEqual([marker, 3]);
  }
  await expectWayBack();
});

test('all members stop and stay stopped, the archive has every write, and deleting the clone is the way back', async () => {
  setMarkers(ofClone());
  await sleep(stopsWithinMs);
  const stoppedAtMs = Date.now();
  expect(await countRunning()).toBe(0);
  // Over a whole round of the duties, since another duty must not clear the problem.
  for (let look = 0; look < 6; look++, await sleep(1_000))
    expect(problemsOf(await readStatusHere(cluster))).toMatchObject([
      { heading: 'cluster-replaced', text: expect.stringContaining('in eu-west-3 has taken over') },
    ]);
  expect(await client.lostInArchive()).toBeNull();
  expect((await recover(cluster, {})).cause).toContain('#cluster-replaced');

  const endOutage = takeAway('route53', 'dynamodb');
  for (const { instanceId } of await cluster.members()) await rebootInstance(cluster, instanceId);
  await sleep(60_000);
  expect([await countRunning(), scene.writtenAtMs < stoppedAtMs]).toEqual([0, true]);
  endOutage();
  await expectWayBack();
});

test('the members stop without DynamoDB and S3, and upload their last writes when those return', async () => {
  const endOutage = takeAway('dynamodb', 's3');
  await sleep(20_000);
  setMarkers(ofClone());
  await sleep(stopsWithinMs);
  expect(await countRunning()).toBe(0);
  endOutage();
  await sleep(60_000);
  expect(await client.lostInArchive()).toBeNull();
});
