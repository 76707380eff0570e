/** RollingUpgrade from 3.7 to 3.5 and back, with real etcd and under load. Each fault has a file, to fit a shard. */
import { expect } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { startClients, underUpgrade } from '../support/clients.ts';
import { succeeds } from '../support/cluster.ts';
import { testRestore, upgrade } from '../support/executions.ts';
import { sampleRunning } from '../support/sampling.ts';
import { createdWith, expectUpgraded } from '../support/upgrade.ts';
import { faults, upgradeWithFaults } from './eachState.ts';

const oldest = latestPatch('3.5');
const middle = latestPatch('3.6');
const newest = latestPatch('3.7');

interface Downgrade {
  readonly size: 3 | 5;
  readonly tls: boolean;
  readonly fault: keyof typeof faults;
}

export async function expectDownAndBack({ size, tls, fault }: Downgrade): Promise<void> {
  const cluster = await createdWith(newest, size, 180, { tls });
  onTestFinished(cluster.close);
  const servers = sampleRunning(cluster);
  const clients = await startClients(cluster, underUpgrade(oldest));
  const { struck, report } = await upgradeWithFaults(cluster, oldest, faults[fault]);
  const hops = [newest, middle].map((from) => `${from}: Upgrade member 1 of ${size}`);
  expect(struck).toEqual(expect.arrayContaining([...hops, `${oldest}: Release the lock`]));
  // After a stop at the last state, a new upgrade reports that nothing is left to do.
  if (fault !== 'the execution is stopped')
    expect(report).toMatchObject({ from: newest, hops: [{ to: middle }, { to: oldest }] });
  await expectUpgraded(cluster, oldest, size);
  // The newest backup is still one of 3.6.
  await succeeds(testRestore(cluster, {}));
  await succeeds(upgrade(cluster, { to: newest }));
  await clients.wereServed();
  expect((await servers.stop()).fewest).toBeGreaterThanOrEqual(size - 1);
  await expectUpgraded(cluster, newest, size);
}
