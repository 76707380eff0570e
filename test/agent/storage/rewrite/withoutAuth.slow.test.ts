/** A restored copy of a cluster with users can be read without one. */
import { expect, test } from '@jest/globals';
import { peerUrl } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { prepareNewCluster } from '#storage/rewrite/newCluster.ts';
import { callGateway } from '../../../../agent/clients/etcd/etcdCall.ts';
import { read, write } from '../../../../infra/local/rehearse/kv.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { newest, started } from '../../../etcdVersions.ts';
import { newFolder } from '../../../folders.ts';
import { isAll } from '../../../inAll.ts';
import { ownAddress } from '../../../loopback.ts';
import { startEtcd } from '../../etcdServer.ts';

const others = ['3.0.17', '3.1.20', '3.2.32', '3.3.27', '3.4.15', latestPatch('3.5'), latestPatch('3.6')];

test.each(started(newest, ...(isAll ? others : [])))('etcd %s', async (version) => {
  const folder = newFolder();
  const address = ownAddress(1);
  const first = await startEtcd(version, address, folder);
  const call = async (path: string, body: object) => {
    const answer = await callGateway({ address, version, path, body, timeoutMs: 10_000 });
    expect([path, answer.status, answer.body]).toEqual([path, 200, expect.any(String)]);
  };
  await eventually('a write', () => write(address, version, 'secret', 'yes').then(() => true), 60_000);
  await call('/auth/user/add', { name: 'root', password: 'a' });
  await call('/auth/role/add', { name: 'root' });
  await call('/auth/user/grant', { user: 'root', role: 'root' });
  await call('/auth/enable', {});
  await expect(read(address, version, 'secret')).rejects.toThrow();
  await first.kill();
  const member = { version, dataDir: first.dataDir, clusterId: 'abcdef01', peerUrl: peerUrl(address) };
  await prepareNewCluster({ ...member, withoutAuth: true });
  await using _restored = await startEtcd(version, address, folder);
  await eventually('a read without a user', async () => (await read(address, version, 'secret')) === 'yes', 60_000);
});
