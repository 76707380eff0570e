/** MigrateToTls moves a cluster from plain HTTP to TLS under load, through members that serve both. */

import { expect, test } from '@jest/globals';
import { getMinorFacts, latestPatch } from '#model/versions/minors.ts';
import { createEtcdClient } from '../../../agent/clients/etcd/etcdClient.ts';
import { presentToEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import { exchange } from '../../../agent/clients/http.ts';
import { isAll } from '../../inAll.ts';
import { expectAdvertised } from '../support/advertisedUrls.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { eventually, succeeds, type TestCluster } from '../support/cluster.ts';
import { isOffered } from '../support/dns.ts';
import { migrate } from '../support/executions.ts';
import { startRegisters } from '../support/registers.ts';
import { createdWith, expectServing, startedSince, startsOf } from '../support/upgrade.ts';

/** Whether etcd answers plain HTTP on the port. */
async function servesPlain(address: string, port: number): Promise<boolean> {
  const url = `http://${address}:${port}/version`;
  const answer = await exchange({ method: 'GET', url, timeoutMs: 3_000 }).catch(() => null);
  return answer?.status === 200;
}

async function underLoad(cluster: TestCluster, etcd: string, to: string): Promise<void> {
  const registers = startRegisters({ cluster, etcd });
  const before = await startsOf(cluster);
  await succeeds(migrate(cluster, { to }));
  await registers.stop(await cluster.members());
  expect(await startedSince(cluster, before)).toEqual([1, 1, 1]);
  const expectNewUrls = () => expectAdvertised(cluster, etcd, [cluster.outputs.DiscoveryDomain ?? '']);
  // etcd 2.x serves before it has published its URLs, and repeats a lost proposal only after some seconds.
  if (etcd.startsWith('2.')) await eventually('the member list has the new URLs', expectNewUrls);
  else await expectNewUrls();
}

/** `npm test -- --all` adds a 2.x, which serves TLS and HTTP on different ports. */
const versions = [latestPatch('3.5'), ...(isAll ? ['2.3.8'] : [])];

test.each(versions)('etcd %s migrates to both transports, then to TLS only, without losing a write', async (etcd) => {
  const cluster = await createdWith(etcd, 3);
  try {
    // Clients without certificates work during the first migration.
    await underLoad(cluster, etcd, 'both');
    await expectServing(cluster, 'both');
    const offered = () => Promise.all(['_etcd-client', '_etcd-client-ssl'].map((name) => isOffered(cluster, name)));
    await eventually('DNS has records for both transports', async () => (await offered()).join() === 'true,true');
    // Clients with a certificate work during the second one. On 2.x a port cannot serve both.
    presentToEtcd(await clientIdentity(cluster), !getMinorFacts(etcd).tls.onePort);
    await underLoad(cluster, etcd, 'tls');
    await expectServing(cluster, 'tls');
    for (const { address } of await cluster.members()) {
      for (const port of [2379, 2380]) expect(await servesPlain(address, port)).toBe(false);
      const { members } = await createEtcdClient({ address, version: etcd, timeoutMs: 3_000 }).members();
      expect(members).toHaveLength(3);
      for (const { peerUrls } of members) expect(peerUrls[0]).toMatch(/^https:/);
    }
    await eventually('DNS has records for TLS only', async () => (await offered()).join() === 'false,true');
  } finally {
    presentToEtcd(null);
    await cluster.close();
  }
});
