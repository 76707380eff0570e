/** RollingUpgrade from 3.7 to 3.5 and back, with real etcd and under load. Each fault has a file, to fit a shard. */
import { expect } from '@jest/globals';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { startClients, underUpgrade } from '../support/clients.ts';
import { succeeds } from '../support/cluster.ts';
import { testRestore, upgrade } from '../support/executions.ts';
import { sampleRunning } from '../support/sampling.ts';
import { createdWith, expectUpgraded } from '../support/upgrade.ts';
import { faults, upgradeWithFaults } from './eachState.ts';

interface Downgrade {
  readonly size: 3 | 5;
  readonly tls: boolean;
  readonly fault: keyof typeof faults;
}

export async function expectDownAndBack({ size, tls, fault }: Downgrade): Promise<void> {
  const cluster = await createdWith('3.7.5', size, 180, { tls });
  onTestFinished(cluster.close);
  const servers = sampleRunning(cluster);
  const clients = await startClients(cluster, underUpgrade('3.5.37'));
  const { struck, report } = await upgradeWithFaults(cluster, '3.5.37', faults[fault]);
  const hops = ['3.7.5', '3.6.18'].map((from) => `${from}: Upgrade member 1 of ${size}`);
  expect(struck).toEqual(expect.arrayContaining([...hops, '3.5.37: Release the lock']));
  // After a stop at the last state, a new upgrade reports that nothing is left to do.
  if (fault !== 'the execution is stopped')
    expect(report).toMatchObject({ from: '3.7.5', hops: [{ to: '3.6.18' }, { to: '3.5.37' }] });
  await expectUpgraded(cluster, '3.5.37', size);
  // The newest backup is still one of 3.6.
  await succeeds(testRestore(cluster, {}));
  await succeeds(upgrade(cluster, { to: '3.7.5' }));
  await clients.wereServed();
  expect((await servers.stop()).fewest).toBeGreaterThanOrEqual(size - 1);
  await expectUpgraded(cluster, '3.7.5', size);
}
