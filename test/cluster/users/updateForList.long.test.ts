/** Members of 2.0 get the list of revoked certificates, under load. The tests build on each other. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { etcd } from '../support/archive.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, prepareTestCluster, type TestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, problemsNow, startCli } from '../support/commands.ts';
import { assemblyOf, lastOfTwoZero } from '../support/olderSources.ts';
import { clearLock } from '../support/record.ts';
import { awaitRestartsForList } from '../support/restartsForList.ts';
import { awaitUpdatedAgents } from '../support/updates.ts';
import { startedSince, startsOf } from '../support/upgrade.ts';
import { awaitCleanStatus, holdLock, isServed, keepWriting } from './access.ts';

const options = { members: 3, etcd, tls: true } as const;
const users = { app1: { root: true }, shop: { readWrite: ['/shop/'] } };
const [everywhere, nowhere] = [Array(3).fill(true), Array(3).fill(false)];

let cluster: TestCluster;
let ofTwoZero: string;
let shop: TlsIdentity;
let expectNoWriteLost: () => Promise<void>;

beforeAll(async () => {
  ofTwoZero = assemblyOf(lastOfTwoZero, { etcdVersion: etcd, members: 3, users });
  cluster = await createdCluster({ ...options, assembly: ofTwoZero });
  keepEndpoints(cluster);
  await awaitCleanStatus(cluster);
  shop = await clientIdentity(cluster, 'shop');
  expectNoWriteLost = await keepWriting(cluster, shop);
});
afterAll(() => cluster?.close());

const mayRead = (identity: TlsIdentity) => isServed(cluster, identity, 'get', '/shop/a');

async function update(): Promise<void> {
  await deployCluster(cluster.localAws, await prepareTestCluster({ ...options, settings: { users } }));
  await awaitUpdatedAgents(cluster);
}

test('each member restarts once after the update, and not again for the way back', async () => {
  const starts = await startsOf(cluster);
  await update();
  await awaitRestartsForList(cluster);
  expect(await mayRead(shop)).toEqual(everywhere);
  await cluster.localAws.deploy(ofTwoZero);
  await awaitUpdatedAgents(cluster);
  await awaitCleanStatus(cluster);
  expect([await mayRead(shop), await startedSince(cluster, starts)]).toEqual([everywhere, [1, 1, 1]]);
});

test('an agent of 2.0 starts its member again with the list that is left', async () => {
  const starts = await startsOf(cluster);
  const [first] = await cluster.members();
  process.kill(Number(first?.status?.etcd.pid), 'SIGKILL');
  await within(120_000, 'the start', async () => (await startedSince(cluster, starts)).includes(1));
  await within(120_000, 'all members', async () => (await mayRead(shop)).every(Boolean));
});

test('with agents of 2.0, the command and the status name the members until they have restarted', async () => {
  const lost = await clientIdentity(cluster, 'lost');
  const ids = (await cluster.members()).map(({ instanceId }) => instanceId).sort();
  const revoke = () => startCli(cluster, 'client-certificate', '--revoke', 'lost', '--yes').ended;
  await holdLock(cluster);
  const { code, stdout } = await revoke();
  expect([code, ids.filter((id) => stdout.includes(id))]).toEqual([1, ids]);
  expect(JSON.stringify(await problemsNow(cluster))).toMatch(/new connections of revoked certificates: i-/);
  await clearLock(cluster);
  await awaitCleanStatus(cluster);
  expect(await revoke()).toMatchObject({ code: 0 });
  expect([await isServed(cluster, lost, 'member', 'list'), await mayRead(shop)]).toEqual([nowhere, everywhere]);
});

test('members that have the list need no restart after the next update, and no write was lost', async () => {
  const starts = await startsOf(cluster);
  await update();
  await awaitCleanStatus(cluster);
  expect([await mayRead(shop), await startedSince(cluster, starts)]).toEqual([everywhere, [0, 0, 0]]);
  await expectNoWriteLost();
});
