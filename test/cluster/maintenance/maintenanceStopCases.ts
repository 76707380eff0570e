/** What an operator has stopped or taken back, no window repeats. */

import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { testInAll } from '../../inAll.ts';
import { succeeds } from '../support/cluster.ts';
import { entered, upgrade } from '../support/executions.ts';
import { settled } from '../support/group.ts';
import { foundLongAgo, maintain, publishImage, runningImages, startMaintenance } from '../support/maintenance.ts';
import { createCluster, expectAtRest, readVersions } from './maintainedCluster.ts';
import { expectIdleWindow, expectPatchStaysStopped, inWindow, stopBelow } from './stoppedWindow.ts';

testInAll.each([
  ['RollingUpgrade', 'Pause before the next member'],
  ['UpgradeHop', 'Pause before the next member'],
  ['Maintenance', 'Pause before the next member'],
  ['RollingUpgrade', 'Plan the upgrade'],
  ['Maintenance', 'Plan the upgrade'],
])('after a stop of %s at "%s", only an operator repeats the patch', expectPatchStaysStopped);

test('a stopped rotation ends it with the group restored', async () => {
  const cluster = await createCluster(inWindow);
  const before = runningImages(cluster);
  publishImage(cluster.localAws);
  const execution = await startMaintenance(cluster, { scheduled: true });
  await entered(cluster, execution, 'Wait until a new member has joined');
  await stopBelow(cluster, execution, 'RotateInstances');
  expect(await cluster.ended(execution)).toMatchObject({ error: 'MaintenanceStopped' });
  await expectAtRest(cluster);
  await settled(cluster, 3, 300_000);
  await expectIdleWindow(cluster);
  expect(runningImages(cluster)).toEqual(before);
});

testInAll('no window installs a patch again that an operator has taken back', async () => {
  const cluster = await createCluster(inWindow);
  await foundLongAgo(cluster, latestPatch('3.5'));
  await succeeds(maintain(cluster, { scheduled: true }));
  await succeeds(upgrade(cluster, { to: '3.5.31' }));
  await expectIdleWindow(cluster);
  expect(await readVersions(cluster)).toEqual(Array(3).fill('3.5.31'));
});
