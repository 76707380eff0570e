/** A forgotten Patroni with the section `etcd`, which uses the v2 API. */
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { createdCluster, succeeds } from '../cluster/support/cluster.ts';
import { whyNoDiscovery } from '../cluster/support/etcdDiscovery.ts';
import { upgrade } from '../cluster/support/executions.ts';
import { lockOf } from '../cluster/support/record.ts';
import { startedSince, startsOf } from '../cluster/support/upgrade.ts';
import { onTestFinished } from '../jest/lifecycle.ts';
import { openClientHost } from './clientHost.ts';
import { startLoad } from './load.ts';
import { saveLogs } from './moving.ts';
import { patroni, startPatroni } from './patroni.ts';

test('an upgrade that may delete the v2 keys refuses while Patroni uses them, and Patroni notices nothing', async () => {
  const why = await whyNoDiscovery();
  if (why !== null) throw new Error(`Patroni cannot use the local DNS: ${why}`);
  await patroni().install();
  const etcd = latestPatch('3.5');
  const cluster = await createdCluster({ members: 3, etcd });
  onTestFinished(cluster.close);
  await succeeds(upgrade(cluster, { to: etcd, v2Api: true }));
  const host = openClientHost(cluster);
  onTestFinished(() => host.close().then(() => saveLogs('patroniV2', [host.folder])));
  const hosts = (await cluster.members()).map(({ address }) => `${address}:2379`).join();
  const database = await startPatroni(host, `etcd:\n  hosts: ${hosts}\n`, {});
  const load = startLoad({ ...database, name: 'Patroni', host, renew: async () => undefined }, 200);
  const starts = await startsOf(cluster);

  const refused = await upgrade(cluster, { to: latestPatch('3.6'), v2Keys: 'delete' });
  expect(refused).toMatchObject({ error: 'V2ApiInUse', cause: expect.stringContaining('/service/orders/leader') });
  expect((await lockOf(cluster))?.holder).toBeUndefined();
  expect(await startedSince(cluster, starts)).toEqual([0, 0, 0]);

  expect(await database.run('patronictl list')).toMatch(/first .* Leader .*\n.*second .* Replica/);
  expect((await load.stop()).lostWrites).toEqual([]);
  expect((await load.writes()).filter(({ error }) => error !== null)).toEqual([]);
  expect(database.incidents()).toEqual([]);
});
