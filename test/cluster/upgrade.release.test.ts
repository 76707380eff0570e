/** RollingUpgrade as synthesized, with real agents and real etcd of every minor, under load. */

import { afterEach, expect, test } from 'vitest';
import { write } from '../../infra/local/rehearse/kv.ts';
import { ladder, newest } from '../etcdVersions.ts';
import { startClients, underUpgrade } from './clients.ts';
import { succeeds, type TestCluster, within } from './cluster.ts';
import { startUpgrade, upgrade } from './executions.ts';
import { stayingMembers } from './group.ts';
import { sampleRunning } from './sampling.ts';
import { createdWith, expectUpgraded, runs } from './upgrade.ts';

let cluster: TestCluster;
afterEach(() => cluster?.close());

test('one execution upgrades three members from 2.0.0 to the newest release through every minor, under load', async () => {
  cluster = await createdWith('2.0.0', 3);
  const everywhere = async (minor: string) => (await runs(cluster)).every((one) => one.endsWith(` ${minor}.0`));
  const servers = sampleRunning(cluster);
  const early = await startClients(cluster, underUpgrade('2.0.0'));
  const execution = await startUpgrade(cluster, { to: newest, v2Keys: 'delete' });
  let hasEnded = false;
  const ended = cluster.ended(execution).finally(() => {
    hasEnded = true;
  });
  ended.catch(() => undefined);
  // The clients use the v2 API, which the upgrade keeps until it deletes the v2 keys before 3.6.
  await within(1_500_000, 'every member runs 3.4', async () => (await everywhere('3.4')) || hasEnded);
  await early.wereServed();
  const late = await startClients(cluster, underUpgrade('3.4.15'));
  const end = await succeeds(ended);
  await late.wereServed();
  const { fewest, samples } = await servers.stop();
  expect(samples).toBeGreaterThan(50);
  expect(fewest).toBeGreaterThanOrEqual(2);
  await expectUpgraded(cluster, newest, 3);
  const report = JSON.parse(end.output ?? '{}') as { hops: { to: string }[] };
  expect(report.hops.map(({ to }) => to)).toEqual([
    '2.0.5',
    '2.1.1',
    ...ladder.slice(0, 8),
    // Restarted without the v2 API.
    '3.5.36',
    ...ladder.slice(8),
  ]);
});

const rows: readonly [size: number, from: string, to: string, strategy: 'inPlace' | 'replace'][] = [
  [3, '2.3.8', '3.0.17', 'replace'],
  [5, '2.3.8', '3.0.17', 'inPlace'],
  [5, '3.5.36', '3.6.17', 'inPlace'],
  [3, '3.5.36', '3.6.17', 'replace'],
];

test.each(rows)('an upgrade of %i members from %s to %s (%s) works under load', async (size, from, to, strategy) => {
  cluster = await createdWith(from, size);
  const before = await cluster.localAws.instances();
  // More than the 10,000 entries per snapshot and the 5,000 kept for followers, so that etcd compacts the log.
  if (from === '2.3.8') await fill(before[0]?.address ?? '', 16_000);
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

/** Writes concurrently through the v2 API. */
async function fill(address: string, count: number): Promise<void> {
  let next = 0;
  const writer = async () => {
    while (next < count) {
      next++;
      await write(address, '2.3.8', `fill-${next % 100}`, String(next));
    }
  };
  await Promise.all(Array.from({ length: 32 }, writer));
}
