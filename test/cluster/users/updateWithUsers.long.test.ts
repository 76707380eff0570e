/** Updates a cluster of 2.0 that has declared users, with auth off. The tests build on each other. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { etcd } from '../support/archive.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, prepareTestCluster, type TestCluster, within } from '../support/cluster.ts';
import { keepEndpoints } from '../support/commands.ts';
import { deployAndRollBack } from '../support/failingDeployment.ts';
import { assemblyOf, lastOfTwoZero } from '../support/olderSources.ts';
import { itemOf } from '../support/record.ts';
import { awaitCleanStatus, expectWatchesEnded, isServed, keepWriting, watchEverywhere } from './access.ts';

const options = { members: 3, etcd, tls: true } as const;
const users = { app1: { root: true }, shop: { readWrite: ['/shop/'] }, reader: { read: ['/public/'] } };

let cluster: TestCluster;
let shop: TlsIdentity;
let reader: TlsIdentity;

beforeAll(async () => {
  const assembly = assemblyOf(lastOfTwoZero, { etcdVersion: etcd, members: 3, users, auth: false });
  cluster = await createdCluster({ ...options, assembly });
  keepEndpoints(cluster);
  [shop, reader] = [await clientIdentity(cluster, 'shop'), await clientIdentity(cluster, 'reader')];
});
afterAll(() => cluster?.close());

const prepare = (settings: Record<string, unknown>) => prepareTestCluster({ ...options, settings });

test('without auth, the update is refused, and nothing has changed', async () => {
  const before = await itemOf(cluster, 'settings');
  await expect(deployCluster(cluster.localAws, await prepare({ users }))).rejects.toThrow(/auth to true.*to false/);
  expect(await itemOf(cluster, 'settings')).toEqual(before);
  expect(await isServed(cluster, reader, 'get', '/shop/a')).toEqual([true, true, true]);
});

test('with true, old watches end and no write is lost, and the rollback locks out no client', async () => {
  const ended = await watchEverywhere(cluster, reader, '/shop/a');
  const kept = await watchEverywhere(cluster, shop, '/shop/a');
  const expectNoWriteLost = await keepWriting(cluster, shop);
  const readAgents = async () => (await cluster.members()).map(({ status }) => status?.agentVersion).join();
  const ofTwoZero = await readAgents();
  await deployAndRollBack(cluster, (await prepare({ users, auth: true })).assembly, {
    beforeRollback: () => expectWatchesEnded(cluster, '/shop/a', { ended, kept }),
  });
  await within(600_000, 'the agents of 2.0', async () => (await readAgents()) === ofTwoZero);
  await awaitCleanStatus(cluster);
  await expectNoWriteLost();
  expect(await isServed(cluster, shop, 'put', '/shop/b', 'b')).toEqual([true, true, true]);
  expect(await isServed(cluster, reader, 'get', '/public/a')).toEqual([true, true, true]);
});

test('once auth is on, the setting is not needed, and removing the last users withdraws them', async () => {
  for (const settings of [{ users, auth: true }, { users }, {}]) {
    await deployCluster(cluster.localAws, await prepare(settings));
    await awaitCleanStatus(cluster);
  }
  expect(await isServed(cluster, shop, 'get', '/shop/a')).toEqual([false, false, false]);
});
