/** Authentication of etcd with TLS: the agent's calls as the user that its certificate names. */

import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { clientUrl } from '#model/dns/addresses.ts';
import { commonNames } from '#model/security/certificates.ts';
import { takesPartInDowngrades } from '#model/versions/hops.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { createEtcdClient, type EtcdClient } from '../../../agent/clients/etcd/etcdClient.ts';
import { cancelDowngrade, enableDowngrade } from '../../../agent/clients/etcd/etcdDowngrade.ts';
import { presentToEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import { createEtcdMembership, type EtcdMembership } from '../../../agent/clients/etcd/etcdMembership.ts';
import { openSnapshot } from '../../../agent/clients/etcd/etcdSnapshot.ts';
import { currentReleases } from '../../etcdVersions.ts';
import { testWhere } from '../../jest/lifecycle.ts';
import { ownAddress } from '../../loopback.ts';
import {
  createTestAuthority,
  type KeyAndCertificate,
  type TestAuthority,
} from '../../tasks/certificates/testAuthority.ts';
import { eventually, within } from '../support/cluster.ts';
import { ask, startTlsCluster, type TlsCluster } from '../support/tlsMembers.ts';

const noMember = { instanceId: 'i-00000009', address: '127.0.0.1', domain: 'etcd.etcd.internal' };
const versions = ['3.2.32', '3.3.27', '3.4.15', ...currentReleases];

let authority: TestAuthority;
let agent: KeyAndCertificate;
beforeAll(async () => {
  authority = await createTestAuthority();
  agent = await authority.issue('client', noMember);
});
afterAll(() => presentToEtcd(null));

describe.each(versions)('the agent with authentication in etcd %s', (version) => {
  /** Whether users can authenticate to the JSON gateway with a password. */
  const takesPasswords = compareVersions(version, '3.4.0') >= 0;
  let cluster: TlsCluster;
  let address: string;
  let client: EtcdClient;
  const leader = async (): Promise<EtcdMembership> => {
    const { members } = await client.members();
    const { leaderId } = await client.status();
    const { name } = members.find(({ id }) => id === leaderId) ?? {};
    const at = cluster.members.find(({ instanceId }) => instanceId === name)?.address ?? '';
    return createEtcdMembership({ address: at, version, timeoutMs: 5_000 });
  };
  const post = async (path: string, body: object) => {
    const url = `${clientUrl(address, true)}${getMinorFacts(version).gatewayPrefix}${path}`;
    const answer = await ask(url, { shown: agent, ca: authority.certificate }, 'POST', JSON.stringify(body));
    expect([path, answer.status, answer.body]).toEqual([path, 200, expect.anything()]);
  };
  beforeAll(async () => {
    cluster = await startTlsCluster(version, authority);
    [{ address }] = cluster.members;
    presentToEtcd({ ...agent, authorities: authority.certificate });
    client = createEtcdClient({ address, version, timeoutMs: 5_000 });
    await within(40_000, 'a write', () => client.writeAndRead('a').then(() => true));
    expect(await client.authEnabled()).toBe(false);
    await post('/auth/role/add', { name: 'root' });
    for (const name of ['root', commonNames.client]) await post('/auth/user/add', { name, password: 'secret' });
    await post('/auth/user/grant', { user: 'root', role: 'root' });
    if (!takesPasswords) await post('/auth/user/grant', { user: commonNames.client, role: 'root' });
    await post('/auth/enable', {});
  });
  afterAll(() => cluster.stop());

  if (takesPasswords)
    test('is refused without the role, with an error that names the user and the role', async () => {
      expect(await client.authEnabled()).toBe(true);
      for (const call of [client.linearizableRead, () => client.writeAndRead('a')])
        await expect(call()).rejects.toThrow(
          /permission denied \(auth is on.*user etcd-appliance-agent with the role root/,
        );
    });

  test('reads and writes once its user has the role', async () => {
    if (takesPasswords) await grantRoot();
    await client.linearizableRead();
    await client.writeAndRead('a');
    expect(await client.authEnabled()).toBe(true);
  });

  test('reads members, leader, alarms, sizes and indexes', async () => {
    const { clusterId, members } = await client.members();
    expect(clusterId).toMatch(/^[1-9a-f][0-9a-f]{10,15}$/);
    expect(members.map(({ name, peerUrls, isLearner }) => [name, peerUrls.length, isLearner]).sort()).toEqual([
      ['i-00000001', 1, false],
      ['i-00000002', 1, false],
    ]);
    expect(members.map(({ id }) => id)).toContain((await client.status()).leaderId);
    expect(await client.alarms()).toEqual([]);
    expect((await client.database())?.bytes).toBeGreaterThan(0);
    expect(await client.raftIndex()).toBeGreaterThan(0);
    expect(await client.revision()).toBeGreaterThan(1);
  });

  test('defragments, saves a snapshot, and changes members and leader', async () => {
    await client.defragment();
    const { bytes, content } = await openSnapshot(address, version, 10_000);
    expect(bytes).toBeGreaterThan(10_000);
    expect((await buffer(content)).length).toBe(bytes);
    const learners = getMinorFacts(version).learners;
    // etcd treats a member as healthy 5 s after the others have connected to it.
    const added = await eventually('a member is added', async () =>
      (await leader()).add(`https://${ownAddress(9)}:2380`, learners),
    );
    // A follower lists the members as it knows them, and applies a change after the leader has answered.
    const listed = await eventually('the member is listed', async () =>
      (await client.members()).members.find(({ id }) => id === added),
    );
    expect(listed).toMatchObject({ name: '', isLearner: learners });
    if (learners) await expect((await leader()).promote(added)).rejects.toMatchObject({ name: 'EtcdRefusal' });
    await (await leader()).remove(added);
    await eventually('two members are left', async () => (await client.members()).members.length === 2);
    if (compareVersions(version, '3.4.0') < 0) return;
    const { leaderId } = await client.status();
    const [successor] = (await client.members()).members.filter(({ id }) => id !== leaderId);
    await eventually('the other member leads', async () => {
      await (await leader()).moveLeader(successor?.id ?? '').catch(() => undefined);
      return (await client.status()).leaderId === successor?.id;
    });
  });

  testWhere(takesPartInDowngrades(version))('enables and cancels a downgrade', async () => {
    const member = { address, version };
    expect(await cancelDowngrade(member)).toBe(false);
    if (compareVersions(version, '3.6.0') < 0) return;
    await enableDowngrade(member, `3.${Number(version.split('.')[1]) - 1}.0`);
    expect([await cancelDowngrade(member), await cancelDowngrade(member)]).toEqual([true, false]);
  });

  /** Grants the role with the password of the user root. */
  async function grantRoot(): Promise<void> {
    const nameless = await authority.issue('server', noMember);
    const url = `${clientUrl(address, true)}${getMinorFacts(version).gatewayPrefix}`;
    const as = { shown: nameless, ca: authority.certificate };
    const body = JSON.stringify({ name: 'root', password: 'secret' });
    const { token } = JSON.parse((await ask(`${url}/auth/authenticate`, as, 'POST', body)).body) as { token: string };
    const grant = JSON.stringify({ user: commonNames.client, role: 'root' });
    const headers = { authorization: token };
    expect((await ask(`${url}/auth/user/grant`, as, 'POST', grant, headers)).status).toBe(200);
  }
});
