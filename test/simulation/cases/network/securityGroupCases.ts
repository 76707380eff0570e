/** Clusters whose members reach each other only as their deployed security groups allow. */
import { afterEach, expect, test } from '@jest/globals';
import { clientPort, peerPort } from '#model/dns/addresses.ts';
import { besidePort } from '#model/security/transport.ts';
import { deployCluster } from '../../../../infra/local/start/deploy.ts';
import { besideOld, oldInstances } from '../../../cluster/support/adoption.ts';
import {
  allInstances,
  createdCluster,
  openTestCluster,
  prepareTestCluster,
  revisedCopy,
  succeeds,
  type TestCluster,
  within,
} from '../../../cluster/support/cluster.ts';
import { checkLastingNames } from '../../../cluster/support/dns.ts';
import { migrate, runRotation } from '../../../cluster/support/executions.ts';
import { addressesOf } from '../../../cluster/support/traffic.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';

const etcd = '2.3.8';
let simulation: Simulation;
let cluster: TestCluster;
afterEach(() => cluster.close());

// biome-ignore lint/suspicious/noExportsInTest: inSimulation.ts calls it
export function useSimulation(given: Simulation): void {
  simulation = given;
}

test('while etcd 2.x serves TLS on its own port, the endpoints lead to three members after a rotation', async () => {
  cluster = await createdCluster({ members: 3, etcd });
  await succeeds(migrate(cluster, { to: 'both' }));
  await succeeds(runRotation(cluster, { reason: 'test' }));
  await within(60_000, 'the names', async () => checkLastingNames(cluster, await addressesOf(cluster)));
});

test('the members of two regions reach each other on that port, and not on an arbitrary one', async () => {
  cluster = await createdCluster({ members: [2, 1], etcd });
  const addresses = (await allInstances(cluster)).map(({ address }) => address);
  const countReached = (port: number): readonly number[] =>
    addresses.map((from) => addresses.filter((to) => simulation.weather.admits(from, to, port)).length);
  expect(countReached(besidePort)).toEqual([3, 3, 3]);
  expect(countReached(22)).toEqual([1, 1, 1]);
});

test('an update that closes the peer port stops all writes, until the next update opens it', async () => {
  const options = { members: 3, etcd };
  cluster = await createdCluster(options);
  const [address] = await addressesOf(cluster);
  const canWrite = (): Promise<boolean> =>
    fetch(`http://${address}:${clientPort}/v2/keys/key`, {
      method: 'PUT',
      body: new URLSearchParams({ value: 'value' }),
      signal: AbortSignal.timeout(2_000),
    }).then(
      ({ ok }) => ok,
      () => false,
    );
  expect(await canWrite()).toBe(true);
  const prepared = await prepareTestCluster(options);
  const closePort = (template: string): string => template.replace(/"ToPort": ?2380/, `"ToPort":${clientPort}`);
  const assembly = revisedCopy(prepared.assembly, cluster.folder, closePort);
  await deployCluster(cluster.localAws, { ...prepared, assembly });
  expect(await canWrite()).toBe(false);
  await deployCluster(cluster.localAws, prepared);
  await within(60_000, 'a write', canWrite);
});

test('in an adoption, only the old members that the settings name reach the peer port', async () => {
  const options = besideOld({ etcd, oldMembers: 3 });
  const { settings = {} } = besideOld({ etcd, oldMembers: 2 });
  cluster = await openTestCluster({ ...options, settings });
  const member = await within(60_000, 'a new instance', async () =>
    (await cluster.localAws.instances()).find(({ state }) => state === 'running'),
  );
  const admitted = oldInstances(cluster).map((old) => simulation.weather.admits(old.address, member.address, peerPort));
  expect(admitted).toEqual([true, true, false]);
});
