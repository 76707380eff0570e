/** ClusterBootstrap as synthesized, with real agents and real etcd. */

import { afterEach, describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { isAll, testInAll } from '../../inAll.ts';
import { createdCluster, openTestCluster, succeeds, type TestCluster } from '../support/cluster.ts';
import { bootstrap } from '../support/executions.ts';

let cluster: TestCluster;

afterEach(() => cluster?.close());

/** Other files create three members of each version. */
const sizes: readonly [members: number, etcd: string][] = [
  [1, '2.3.8'],
  [5, '2.3.8'],
  [5, '3.4.15'],
  [1, latestPatch('3.7')],
  [5, latestPatch('3.7')],
];

describe('ClusterBootstrap', () => {
  test.each(isAll ? sizes : sizes.slice(0, 1))(
    'creates a cluster of %i members with etcd %s',
    async (members, etcd) => {
      cluster = await createdCluster({ members, etcd, tls: true });

      const found = await cluster.members();
      expect(found).toHaveLength(members);
      for (const { status } of found) {
        expect(status).toMatchObject({
          phase: 'running',
          health: { verdict: 'healthy' },
          etcd: { version: etcd, crashes: 0 },
        });
      }
      expect(new Set(found.map(({ status }) => status?.member?.clusterId)).size).toBe(1);

      const [first, ...others] = found;
      await write(first?.address ?? '', etcd, 'color', `of ${members}`);
      for (const { address } of others) expect(await read(address, etcd, 'color')).toBe(`of ${members}`);
    },
  );

  test('two executions at once create one cluster, and a third one succeeds', async () => {
    cluster = await openTestCluster({ members: 3, etcd: latestPatch('3.5') });
    const input = { cluster: cluster.outputs.ClusterName };
    await Promise.all([succeeds(cluster.ended(cluster.firstExecution)), succeeds(bootstrap(cluster, input))]);
    const clusterIds = (await cluster.members()).map(({ status }) => status?.member?.clusterId);
    expect(new Set(clusterIds).size).toBe(1);

    await succeeds(bootstrap(cluster, input));
  });

  // All invalid inputs: test/tasks/bootstrap/decide/bootstrap.test.ts.
  testInAll('fails with an invalid input and names the field', async () => {
    cluster = await openTestCluster({ members: 1, etcd: latestPatch('3.5') });
    const end = await bootstrap(cluster, { cluster: 'etcd', members: 3 });
    expect(end).toMatchObject({ status: 'FAILED', error: 'InvalidInput', cause: expect.stringContaining('members') });
    expect(end.cause).toContain('docs/runbook.md#invalid-input');
  });
});
