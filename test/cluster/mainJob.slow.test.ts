/** What the product is for, with real etcd. `npm test` runs it, so it uses only the `mainReleases`, and needs no root. */
import { expect, test } from '@jest/globals';
import { readFolder, write } from '../../infra/local/rehearse/kv.ts';
import { newest, releaseOfTwoThree } from '../etcdVersions.ts';
import { onTestFinished } from '../jest/lifecycle.ts';
import { dnsAgrees } from './support/afterScenario.ts';
import { archived, restoredKeys, terminateThroughEc2 } from './support/archive.ts';
import { startClients, underUpgrade } from './support/clients.ts';
import { createdCluster, succeeds, type TestCluster } from './support/cluster.ts';
import { recovered, upgrade } from './support/executions.ts';
import { leaderFirst, settled } from './support/group.ts';
import { expectUpgraded } from './support/upgrade.ts';

const orders = (state: string) => new Map(Array.from({ length: 20 }, (_, n) => [`orders/${n}`, `${state}-${n}`]));

async function writeOrders(cluster: TestCluster, etcd: string, state: string) {
  const [leader] = leaderFirst(await settled(cluster, 3));
  for (const [key, value] of orders(state)) await write(leader.address, etcd, key, value);
}

/** Expects three members that DNS names, each with all orders. */
async function expectOrders(cluster: TestCluster, etcd: string, state: string) {
  const members = await settled(cluster, 3);
  for (const { address } of members) expect(await readFolder(address, etcd, 'orders')).toEqual(orders(state));
  await dnsAgrees(cluster, members);
}

test('a cluster of etcd 2.3 is created, and upgraded to 3.0 while its clients write', async () => {
  const etcd = releaseOfTwoThree;
  const cluster = await createdCluster({ members: 3, etcd });
  onTestFinished(cluster.close);
  await writeOrders(cluster, etcd, 'new');
  const clients = await startClients(cluster, underUpgrade(etcd));

  await succeeds(upgrade(cluster, { to: '3.0.17' }));

  await clients.wereServed();
  await expectUpgraded(cluster, '3.0.17', 3);
  await expectOrders(cluster, etcd, 'new');
});

test('a cluster replaces its lost leader, gives back earlier values, and is restored after the loss of all disks', async () => {
  const cluster = await createdCluster({ members: 3, etcd: newest, tls: true });
  onTestFinished(cluster.close);
  await writeOrders(cluster, newest, 'new');
  const beforePayment = await archived(cluster);

  const [leader] = leaderFirst(await settled(cluster, 3));
  await terminateThroughEc2(cluster, [leader]);
  await expectOrders(cluster, newest, 'new');

  await writeOrders(cluster, newest, 'paid');
  await archived(cluster);
  expect(await restoredKeys(cluster, { prefix: 'orders/', to: beforePayment })).toEqual(orders('new'));

  await terminateThroughEc2(cluster, await cluster.members());
  expect(await recovered(cluster)).toMatchObject({ source: 'archive' });
  await expectOrders(cluster, newest, 'paid');
});
