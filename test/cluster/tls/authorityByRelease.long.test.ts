import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { presentToEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { deployGeneration, expectAuthorities, versionAt } from '../support/authority.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, succeeds } from '../support/cluster.ts';
import { rotateAuthority } from '../support/executions.ts';
import { lockOf } from '../support/record.ts';
import { expectNoLoss, startTraffic } from '../support/traffic.ts';

const settings = { tls: true };

test.each(['3.1.20', latestPatch('3.7')])(
  'it completes with etcd %s, which then rejects the old client',
  async (etcd) => {
    const cluster = await createdCluster({ members: 3, etcd, settings });
    onTestFinished(cluster.close);
    onTestFinished(() => presentToEtcd(null));
    async function expectAll(client: TlsIdentity, trusted: readonly number[], signs: number): Promise<void> {
      await expectAuthorities(cluster, client, trusted, signs);
      expect((await lockOf(cluster))?.holder).toBeUndefined();
    }
    const firstClient = await clientIdentity(cluster, 'app');
    presentToEtcd(firstClient);
    const traffic = startTraffic({ cluster, etcd });

    await deployGeneration(cluster, { members: 3, etcd }, 2, settings);
    const { output = '{}' } = await succeeds(rotateAuthority(cluster, {}));
    const oldClient: TlsIdentity = { ...firstClient, authorities: JSON.parse(output).certificates };
    presentToEtcd(oldClient);
    await expectAll(oldClient, [1, 2], 1);
    await succeeds(rotateAuthority(cluster, { sign: 'now' }));
    await expectAll(oldClient, [1, 2], 2);

    const newClient = await clientIdentity(cluster, 'app');
    presentToEtcd(newClient);
    await succeeds(rotateAuthority(cluster, { drop: 'now' }));
    await expectAll(newClient, [2], 2);
    for (const { address } of await cluster.members()) {
      expect((await versionAt(address, newClient)).status).toBe(200);
      await expect(versionAt(address, { ...oldClient })).rejects.toThrow();
    }
    await expectNoLoss(traffic, etcd, await cluster.members());
    expect(traffic.acknowledged.length).toBeGreaterThan(100);
  },
);
