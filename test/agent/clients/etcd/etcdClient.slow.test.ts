import { createServer, type Server } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { callEtcd } from '../../../../agent/clients/etcd/etcdCall.ts';
import { createEtcdClient, type EtcdClient } from '../../../../agent/clients/etcd/etcdClient.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { newest, started } from '../../../etcdVersions.ts';
import { ownAddress } from '../../../loopback.ts';
import { type EtcdServer, memberName, startEtcd } from '../../etcdServer.ts';

describe.each(started('2.3.8', '3.0.17', '3.4.15', latestPatch('3.5'), newest))('etcd %s', (version) => {
  let server: EtcdServer;
  let client: EtcdClient;
  beforeAll(async () => {
    server = await startEtcd(version, ownAddress(1));
    client = createEtcdClient({ address: server.address, version, timeoutMs: 5_000 });
    await eventually('a first write', async () => {
      await client.writeAndRead(memberName);
      return true;
    });
  });
  afterAll(() => server.stop());

  test('returns its version, and the cluster version once it is decided', async () => {
    const answer = await eventually('the cluster version', async () => {
      const seen = await client.version();
      return seen.cluster === null ? null : seen;
    });
    expect(answer).toMatchObject({ server: version, cluster: `${version.split('.').slice(0, 2).join('.')}.0` });
  });

  test('returns the same member id in every call', async () => {
    const { clusterId, members } = await client.members();
    expect(clusterId).toMatch(/^[1-9a-f][0-9a-f]{10,15}$/);
    expect(members).toEqual([
      {
        id: expect.stringMatching(/^[1-9a-f][0-9a-f]{10,15}$/),
        name: memberName,
        peerUrls: [`http://${server.address}:2380`],
        clientUrls: [`http://${server.address}:2379`],
        isLearner: false,
      },
    ]);
    expect(await client.status()).toEqual({ leaderId: members[0]?.id, isLearner: false });
  });

  test('returns the size of its database from 3.0 on', async () => {
    const database = await client.database(5_000_000);
    if (version.startsWith('2')) expect(database).toBeNull();
    // From 3.6 on etcd reports its quota, which is the default here.
    const quotaBytes = compareVersions(version, '3.6.0') < 0 ? 5_000_000 : 2 * 1024 ** 3;
    if (!version.startsWith('2')) expect(database).toMatchObject({ bytes: expect.any(Number), quotaBytes });
    const { bytes = 0, inUseBytes = 0 } = database ?? {};
    expect(bytes).toBeGreaterThanOrEqual(inUseBytes ?? 0);
  });

  test('reports no alarm', async () => expect(await client.alarms()).toEqual([]));

  test('responds to a probe, which does not change the data', async () => {
    await client.probe(memberName);
    const before = await client.revision();
    for (let count = 0; count < 3; count++) await client.probe(memberName);
    expect(await client.revision()).toBe(before);
  });

  test('compacts its history, also twice', async () => {
    if (version.startsWith('2')) return;
    const revision = (await client.revision()) ?? 0;
    await client.compact(revision);
    await client.compact(revision);
  });

  test.each(['NOSPACE', 'CORRUPT'])(
    'lists the alarm %s, responds to a probe meanwhile, and disarms it',
    async (alarm) => {
      // etcd 3.0 has no CORRUPT alarm.
      if (version.startsWith('2') || (version === '3.0.17' && alarm === 'CORRUPT')) return;
      const { members } = await client.members();
      // An alarm of this member, and one without a member.
      for (const memberId of [members[0]?.id ?? '', '0']) {
        const body = { action: 'ACTIVATE', memberID: BigInt(`0x${memberId}`).toString(), alarm };
        await callEtcd({ address: server.address, version, path: '/maintenance/alarm', body, timeoutMs: 5_000 });
        expect(await client.alarms()).toEqual([{ memberId, alarm }]);
        await expect(client.writeAndRead(memberName)).rejects.toThrow(/space exceeded|corrupt cluster/);
        await client.probe(memberName);
        await client.disarm({ memberId, alarm });
        expect(await client.alarms()).toEqual([]);
      }
    },
  );

  test('returns a written value', async () => expect(await client.writeAndRead('another')).toBeUndefined());

  test('serves a new connection', async () => {
    const newClient = createEtcdClient({ address: server.address, version, timeoutMs: 5_000, newConnection: true });
    expect(await newClient.linearizableRead()).toBeUndefined();
    expect(await newClient.writeAndRead('new')).toBeUndefined();
  });
});

describe('an etcd that accepts the connection and does not respond', () => {
  let mute: Server | undefined;
  afterEach(() => new Promise((resolve) => (mute === undefined ? resolve(null) : mute.close(resolve))));

  test.each(started('2.3.8', '3.0.17', '3.2.32', '3.3.27', latestPatch('3.5')))(
    'as %s: each call fails at its deadline',
    async (version) => {
      const address = ownAddress(2);
      const sockets = new Set<import('node:net').Socket>();
      mute = createServer((socket) => void sockets.add(socket));
      await new Promise<void>((resolve) => mute?.listen(2379, address, resolve));
      const client = createEtcdClient({ address, version, timeoutMs: 50 });
      const newClient = createEtcdClient({ address, version, timeoutMs: 50, newConnection: true });
      const calls: Promise<unknown>[] = [
        newClient.linearizableRead(),
        client.version(),
        client.members(),
        client.status(),
        client.writeAndRead('x'),
        client.probe('x'),
      ];
      if (!version.startsWith('2')) calls.push(client.alarms());
      const ended = await Promise.allSettled(calls);
      for (const end of ended) expect(String((end as PromiseRejectedResult).reason)).toMatch(/50 ms/);
      for (const socket of sockets) socket.destroy();
    },
  );
});
