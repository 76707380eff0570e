/** A halted hop in unbalanced zones. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { haltWithUnbalancedZones, prepareImbalance } from '../../../cluster/autoScaling/unbalancedHalt.ts';
import { readVersions } from '../../../cluster/maintenance/maintainedCluster.ts';
import { succeeds } from '../../../cluster/support/cluster.ts';
import { upgrade } from '../../../cluster/support/executions.ts';
import { groupOf, listUsedZones, settled } from '../../../cluster/support/group.ts';
import { lockOf } from '../../../cluster/support/record.ts';
import { expectUpgraded } from '../../../cluster/support/upgrade.ts';
import { until } from '../schedules/waits.ts';
import { createGated, minuteMs, old, readFindings, to } from './support.ts';

test.each(['an alarm', 'a stop'] as const)('no rebalancing completes a hop after %s', async (how) => {
  const cluster = await createGated();
  await prepareImbalance(cluster);
  await haltWithUnbalancedZones(cluster, to, how);
  const { instances } = await groupOf(cluster);
  // The agents resume the processes of a rotation whose lease has expired.
  const { leaseUntilMs = 0 } = (await lockOf(cluster)) ?? {};
  await sleep((how === 'a stop' ? leaseUntilMs - Date.now() : 0) + 3 * minuteMs);
  expect(await readVersions(cluster)).toEqual([old, to, to]);
  expect(await groupOf(cluster)).toMatchObject({ instances, suspended: ['AZRebalance'] });
  if (how === 'an alarm') expect(await readFindings(cluster)).toMatch(/not balanced.*AZRebalance suspended/);

  await succeeds(upgrade(cluster, { action: 'rollBack' }));
  await until(async () => ((await listUsedZones(cluster)).length === 3 ? null : 'the zones are not balanced'));
  await settled(cluster, 3, 10 * minuteMs);
  await expectUpgraded(cluster, old, 3);
});
