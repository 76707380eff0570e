/** RollingUpgrade in place and by replacement, with three and five members, under load. */

import { afterEach, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { releaseOfTwoThree } from '../../etcdVersions.ts';
import { startClients, underUpgrade } from '../support/clients.ts';
import { succeeds, type TestCluster } from '../support/cluster.ts';
import { upgrade } from '../support/executions.ts';
import { stayingMembers } from '../support/group.ts';
import { sampleRunning } from '../support/sampling.ts';
import { compactLog, createdWith, expectUpgraded } from '../support/upgrade.ts';

let cluster: TestCluster;
afterEach(() => cluster?.close());

const rows: readonly [size: number, from: string, to: string, strategy: 'inPlace' | 'replace'][] = [
  [3, releaseOfTwoThree, '3.0.17', 'replace'],
  [5, releaseOfTwoThree, '3.0.17', 'inPlace'],
  [3, latestPatch('3.5'), latestPatch('3.6'), 'replace'],
];

test.each(rows)('an upgrade of %i members from %s to %s (%s) works under load', async (size, from, to, strategy) => {
  cluster = await createdWith(from, size);
  const before = await cluster.localAws.instances();
  if (from === releaseOfTwoThree) await compactLog(before[0]?.address ?? '', from);
  const servers = sampleRunning(cluster);
  const clients = await startClients(cluster, underUpgrade(from));
  await succeeds(upgrade(cluster, { to, strategy }));
  await clients.wereServed();
  const { fewest, samples } = await servers.stop();
  expect(samples).toBeGreaterThan(50);
  expect(fewest).toBeGreaterThanOrEqual(size - 1);
  await expectUpgraded(cluster, to, size);
  const kept = (await stayingMembers(cluster)).filter(({ instanceId }) =>
    before.some((one) => one.instanceId === instanceId),
  );
  expect(kept).toHaveLength(strategy === 'replace' ? 0 : size);
});
