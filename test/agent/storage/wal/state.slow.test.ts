import { describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { readLogState } from '#storage/wal/state.ts';
import { createEtcdClient } from '../../../../agent/clients/etcd/etcdClient.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { newest, started } from '../../../etcdVersions.ts';
import { ownAddress } from '../../../loopback.ts';
import { memberName, startEtcd } from '../../etcdServer.ts';

const versions = started('2.3.8', latestPatch('3.5'), newest, '2.0.5', '3.0.17', '3.4.15', latestPatch('3.6'));

describe('a real log', () => {
  test.each(versions)('of etcd %s', async (version) => {
    const address = ownAddress(1);
    const server = await startEtcd(version, address);
    const client = createEtcdClient({ address, version, timeoutMs: 5_000 });
    await eventually('a write', async () => {
      await client.writeAndRead(memberName);
      return true;
    });
    const { clusterId, members } = await client.members();
    const index = await client.raftIndex();
    await server.kill();

    const state = readLogState(server.dataDir);
    await server.stop();
    expect(state).toMatchObject({ clusterId, memberId: members[0]?.id, term: 2, lastTerm: 2 });
    // etcd may have written the cluster version after the call.
    expect(state?.lastIndex).toBeGreaterThanOrEqual(index);
    expect(state?.lastIndex).toBeLessThanOrEqual(index + 2);
    expect(state?.commit).toBeLessThanOrEqual(state?.lastIndex ?? 0);
  });
});
