/** ClusterBootstrap in two regions with a round trip between them. */
import { afterEach, describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { setRoundTrip } from '../../../infra/local/start/deploy.ts';
import { createdCluster, succeeds, type TestCluster, testRegions, within } from '../support/cluster.ts';
import { bootstrap } from '../support/executions.ts';
import { timingOf } from '../support/record.ts';

let cluster: TestCluster;
afterEach(() => cluster?.close());

const [home, away] = testRegions;

describe('ClusterBootstrap in two regions', () => {
  test('creates a cluster led from the home region', async () => {
    const members = [4, 1] as const;
    cluster = await createdCluster({ members, etcd: latestPatch('3.5'), roundTripMs: 80 });
    const zones = (await cluster.members()).map(({ status }) => status?.zone.slice(0, -1));
    expect([home, away].map((region) => zones.filter((zone) => zone === region).length)).toEqual(members);
    await within(120_000, 'one leader, in the home region', async () => {
      const seen = await cluster.members();
      const ids = new Set(seen.map(({ status }) => status?.member?.clusterId));
      const leading = seen.filter(({ status }) => status?.member?.isLeader);
      return ids.size === 1 && leading.length === 1 && leading[0]?.status?.zone.startsWith(home);
    });
  });

  test('keeps the timing and restarts no member in a second execution', async () => {
    cluster = await createdCluster({ members: [2, 1], etcd: latestPatch('3.5'), roundTripMs: 10 });
    const before = await timingOf(cluster);
    expect(before).toMatchObject({ writtenBy: cluster.firstExecution });
    await setRoundTrip(cluster.localAws, 200);
    const again = await succeeds(bootstrap(cluster, { cluster: 'etcd' }));
    expect(again.path).toContain('Record the timing');
    expect(await timingOf(cluster)).toEqual(before);
    for (const { status } of await cluster.members()) expect(status?.etcd.starts).toBe(1);
  });
});
