/** The comparison of members that are compacted at their current revision. Each is a real etcd with the same writes. */
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { HashAnswer, HashOutcome, HashRequest } from '#model/data/hashRequests.ts';
import { Compacted } from '#model/data/memberData.ts';
import { peerUrl } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { getDatabasePath } from '#storage/bbolt/database.ts';
import { hashOfDatabase } from '#storage/mvcc/hash.ts';
import { callEtcd } from '../../../../agent/clients/etcd/etcdCall.ts';
import { createEtcdClient } from '../../../../agent/clients/etcd/etcdClient.ts';
import { readHash } from '../../../../agent/clients/etcd/etcdHash.ts';
import { compareData } from '../../../../agent/duties/comparison/compareData.ts';
import { createHashAnswering } from '../../../../agent/duties/comparison/fileHash/answerRequests.ts';
import { compareFiles } from '../../../../agent/duties/comparison/fileHash/compareFiles.ts';
import type { HashFile } from '../../../../agent/duties/comparison/fileHash/hashProcess.ts';
import type { ClusterState } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { write } from '../../../../infra/local/rehearse/kv.ts';
import { readRestoredHash } from '../../../../tasks/recovery/testing/restoredHash.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { started } from '../../../etcdVersions.ts';
import { isAll } from '../../../inAll.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { ownAddress } from '../../../loopback.ts';
import { partly } from '../../../partly.ts';
import { type EtcdServer, startEtcd } from '../../etcdServer.ts';
import { knownMember } from '../../model/members.ts';
import { overwriteText } from '../../overwriteText.ts';
import { contextWith } from '../context.ts';

const timeoutMs = 30_000;
const hashFile: HashFile = async ({ database, revision }) => ({
  state: 'hashed',
  ...(await hashOfDatabase(database, revision)),
});

describe.each(
  started(latestPatch('3.5'), ...(isAll ? ['3.3.27', '3.4.15', latestPatch('3.6'), latestPatch('3.7')] : [])),
)('etcd %s', (version) => {
  let servers: EtcdServer[] = [];
  const clientOf = ({ address }: EtcdServer) => createEtcdClient({ address, version, timeoutMs });
  const readRevisions = () => Promise.all(servers.map((server) => clientOf(server).revision()));

  async function deleteAndCompact(key: string): Promise<void> {
    for (const server of servers) {
      await callEtcd({
        address: server.address,
        version,
        path: '/kv/deleterange',
        body: { key: btoa(key) },
        timeoutMs,
      });
      await clientOf(server).compact(Number(await clientOf(server).revision()));
    }
  }

  beforeAll(async () => {
    servers = await Promise.all([1, 2, 3].map((n) => startEtcd(version, ownAddress(n))));
    for (const server of servers) {
      await eventually(
        'a leader',
        () =>
          clientOf(server)
            .linearizableRead()
            .then(() => true),
        60_000,
      );
      await write(server.address, version, 'account', 'balance=100', timeoutMs);
      await write(server.address, version, 'other', 'value', timeoutMs);
    }
    await deleteAndCompact('other');
  });
  afterAll(() => Promise.all(servers.map((server) => server.stop())));

  /** @param outcomes what the agents of these members note instead of a hash */
  function createAgents(outcomes: Record<number, HashOutcome> = {}) {
    let request: HashRequest | null = null;
    const answers = new Map<string, HashAnswer>();
    const state = partly<ClusterState>({
      members: servers.map(({ address }, n) => knownMember(`i-${n}`, { id: `${n}`, peerUrls: [peerUrl(address)] })),
      peers: servers.map(({ address }) => ({ address, version })),
    });
    const rounds = servers.map(({ dataDir }, n) => {
      const own = contextWith({
        layout: { dataDir },
        observe: async () => ({ member: { id: `${n}` }, status: { learner: false } }),
        record: {
          'hash-request': async () => request,
          writeHash: async (answer) => void answers.set(`i-${n}`, partly(answer)),
        },
      });
      return createHashAnswering(
        own,
        async () => ({ state: 'failed', reason: 'not requested' }),
        async (...task) => outcomes[n] ?? hashFile(...task),
      );
    });
    const context = contextWith({
      clock: { sleep: () => sleep(50).then(() => Promise.all(rounds.map((round) => round()))) },
      readClusterView: async () => ({ state }),
      record: {
        async writeHashRequest(written) {
          request = partly(written);
        },
        data: async () => null,
        readHash: async (name) => answers.get(name) ?? null,
      },
    });
    return {
      compare: () => compareData(state, context),
      compareAsLarge: () => compareFiles(context, state, { databaseBytes: 1e9 }),
    };
  }

  function damageThird(): void {
    const database = getDatabasePath(servers[2]?.dataDir ?? '');
    overwriteText(database, 'balance=100', 'balance=900');
    onTestFinished(() => overwriteText(database, 'balance=900', 'balance=100'));
  }

  test('a changed value is found at any size, also by two agents at once, and no key is written', async () => {
    const revisions = await readRevisions();
    const { compare, compareAsLarge } = createAgents();
    expect((await compare()).result).toMatchObject({ agreeing: ['0', '1', '2'], odd: [] });
    damageThird();
    for (const { result } of await Promise.all([compare(), sleep(10).then(compareAsLarge)]))
      expect(result).toMatchObject({ agreeing: ['0', '1'], odd: ['2'] });
    expect(await readRevisions()).toEqual(revisions);
  });

  test.each<[string, HashOutcome]>([
    ['cannot read the file', { state: 'failed', reason: 'damaged' }],
    ['is of an earlier release', { state: 'compacted' }],
  ])('a member whose agent %s neither agrees nor differs', async (_, outcome) => {
    expect((await createAgents({ 2: outcome }).compare()).result).toMatchObject({ agreeing: ['0', '1'], odd: [] });
    expect((await createAgents({ 1: outcome, 2: outcome }).compareAsLarge()).result.verdict).toBe('unknown');
  });

  test('a restore test gets the agreed hash from the right data only, and never a cached one', async () => {
    const { agreed } = await createAgents().compare();
    const { revision = 0, hash, compactRevision } = agreed ?? {};
    const { address, dataDir } = servers[2] as EtcdServer;
    const restored = { address, version, folder: dirname(dataDir) };
    await expect(readHash(restored, revision, timeoutMs)).rejects.toThrow(Compacted);
    expect(await readRestoredHash(restored, revision, timeoutMs)).toEqual({ hash, compactRevision });
    expect(await readRestoredHash(restored, revision - 1, timeoutMs)).toBeNull();
    damageThird();
    expect((await readRestoredHash(restored, revision, timeoutMs))?.hash).not.toBe(hash);
  });

  test('members without any key agree', async () => {
    await deleteAndCompact('account');
    expect((await createAgents().compare()).result).toMatchObject({ agreeing: ['0', '1', '2'] });
  });
});
