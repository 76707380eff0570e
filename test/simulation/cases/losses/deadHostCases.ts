/** A host dies during a patch, and AWS notices that late or never. */

import { expect, test } from '@jest/globals';
import { lossStates } from '../../../../workflows/states/stateNames.ts';
import { expectAtRest } from '../../../cluster/maintenance/maintainedCluster.ts';
import { readAdvisedInput, setAlarm } from '../../../cluster/support/alarmGate.ts';
import { succeeds } from '../../../cluster/support/cluster.ts';
import { upgrade } from '../../../cluster/support/executions.ts';
import { groupOf, settled } from '../../../cluster/support/group.ts';
import { beforeState } from '../../../cluster/support/lambdas.ts';
import { foundLongAgo, maintain } from '../../../cluster/support/maintenance.ts';
import { expectUpgraded, findRunning } from '../../../cluster/support/upgrade.ts';
import { until } from '../schedules/waits.ts';
import { createGated, freeze, lose, losses, minuteMs, old, readFindings, to } from './support.ts';

test.each([
  ['dead host', 'Check the alarms (after 2 of 3)', old],
  ['dead host', 'Upgrade member 2 of 3', to],
  ['terminated instance', 'Check the alarms (after 2 of 3)', old],
] as const)('after an alarm and a %s at "%s", a window ends on the old patch', async (loss, state, release) => {
  const cluster = await createGated();
  await foundLongAgo(cluster, to);
  void beforeState(cluster.localAws, state, async () => {
    await losses[loss](cluster, await findRunning(cluster, release));
    await setAlarm(cluster, 'ALARM');
  });
  expect((await maintain(cluster, { scheduled: true })).cause).toContain('has rolled back the patch');
  await expectUpgraded(cluster, old, 3);
  await expectAtRest(cluster);
});

test('a way back waits ten minutes for a host that AWS never reports, and the status names the wait and its failure', async () => {
  const cluster = await createGated();
  await foundLongAgo(cluster, to);
  const ended = maintain(cluster, { scheduled: true });
  await beforeState(cluster.localAws, 'Check the alarms (after 2 of 3)', async () => {
    await freeze(cluster, await findRunning(cluster, old), 600 * minuteMs);
    await setAlarm(cluster, 'ALARM');
  });
  await beforeState(cluster.localAws, lossStates.check, () => {});
  const sinceMs = Date.now();
  expect(await readFindings(cluster)).toContain('etcd-appliance upgrade --stop');
  expect((await ended).cause).toContain('failed to roll back the patch');
  expect(Date.now() - sinceMs).toBeLessThan(10 * minuteMs);
  expect(await readFindings(cluster)).toContain('failed to roll back the patch');
});

test('an alarm halts an upgrade that waits for a dead host', async () => {
  const cluster = await createGated();
  void beforeState(cluster.localAws, 'Upgrade member 2 of 3', async () =>
    freeze(cluster, await findRunning(cluster, old)),
  );
  void beforeState(cluster.localAws, lossStates.check, () => setAlarm(cluster, 'ALARM'));
  const { error, path } = await upgrade(cluster, { to });
  expect([error, path.includes(lossStates.plan)]).toEqual(['ApplicationAlarm', false]);
});

test('a hop by replacement that halts while it waits for a successor keeps no surplus instance', async () => {
  const cluster = await createGated();
  const { localAws } = cluster;
  const ended = upgrade(cluster, { to, strategy: 'replace' });
  const lost = await findRunning(cluster, old);
  await beforeState(localAws, 'Terminate the old instance', async () => {
    await lose(cluster, lost);
    await until(async () => ((await groupOf(cluster)).instances.includes(lost) ? 'the group keeps it' : null));
  });
  await beforeState(localAws, lossStates.check, () => setAlarm(cluster, 'ALARM'));
  expect((await ended).error).toBe('ApplicationAlarm');
  expect(await groupOf(cluster)).toMatchObject({ desired: 3, suspended: ['AZRebalance'] });
  await settled(cluster, 3, 10 * minuteMs);
  await succeeds(upgrade(cluster, readAdvisedInput(await ended)));
  await expectUpgraded(cluster, old, 3);
});
