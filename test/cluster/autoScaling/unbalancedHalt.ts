/** A halted hop that a rebalancing would complete. */

import { expect } from 'expect';
import { setAlarm } from '../support/alarmGate.ts';
import type { TestCluster } from '../support/cluster.ts';
import { startUpgrade, stop } from '../support/executions.ts';
import { electLeader, listUsedZones } from '../support/group.ts';
import { beforeState } from '../support/lambdas.ts';

/** The first new instance lands in the first zone, and the leader is replaced last. */
export async function prepareImbalance(cluster: TestCluster): Promise<void> {
  cluster.localAws.services.autoscaling.rebalanceAfter(5_000);
  await electLeader(cluster, ({ zone }) => zone.endsWith('a'));
}

/** Halts a hop by replacement after two of three instances. The last old member then shares its zone with a new one. */
export async function haltWithUnbalancedZones(
  cluster: TestCluster,
  to: string,
  how: 'an alarm' | 'a stop',
): Promise<void> {
  const { localAws } = cluster;
  const execution = await startUpgrade(cluster, { to, strategy: 'replace' });
  await beforeState(localAws, 'Choose the next instance (after each instance)', () => {});
  await beforeState(localAws, 'Check the alarms (after each instance)', () =>
    how === 'a stop' ? stop(cluster, execution) : setAlarm(cluster, 'ALARM'),
  );
  await cluster.ended(execution);
  expect(await listUsedZones(cluster)).toHaveLength(2);
}
