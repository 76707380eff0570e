/** The application's alarms as the gate of an upgrade. alarmGate.long.test.ts runs these in simulated time. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import {
  createCluster,
  expectAtRest,
  inSeconds,
  patching,
  readVersions,
} from '../../../cluster/maintenance/maintainedCluster.ts';
import { listAdvisedStarts } from '../../../cluster/support/advisedStarts.ts';
import {
  compositeAlarm,
  createAlarms,
  fireAt,
  gated,
  metricAlarm,
  readAdvisedInput,
  setAlarm,
} from '../../../cluster/support/alarmGate.ts';
import { succeeds, type TestCluster } from '../../../cluster/support/cluster.ts';
import { redrive, startUpgrade, stop, upgrade } from '../../../cluster/support/executions.ts';
import { beforeState, brokenTask } from '../../../cluster/support/lambdas.ts';
import {
  foundLongAgo,
  maintain,
  publishImage,
  runningImages,
  startMaintenance,
} from '../../../cluster/support/maintenance.ts';
import { expectUpgraded, findRunning } from '../../../cluster/support/upgrade.ts';
import { readFindings } from '../losses/support.ts';

const [old, to] = ['3.5.31', latestPatch('3.5')];
const settings = { ...gated, ...patching, maintenanceWindow: 'daily 23:59-23:58', bakeTimeSeconds: 30, events: false };
const createGated = () => createCluster(settings, { opened: createAlarms });
const naming = (text: string) => expect.stringContaining(text);

async function createWithPatchDue(): Promise<TestCluster> {
  const cluster = await createGated();
  await foundLongAgo(cluster, to);
  return cluster;
}

test('the plan refuses an alarm that is missing or fires, unless the input overrides that', async () => {
  const cluster = await createCluster(settings);
  expect(await upgrade(cluster, { to })).toMatchObject({ error: 'PreflightFailed', cause: naming(metricAlarm) });
  createAlarms(cluster.localAws);
  await setAlarm(cluster, 'ALARM', compositeAlarm);
  expect(await upgrade(cluster, { to })).toMatchObject({ error: 'PreflightFailed', cause: naming(compositeAlarm) });
  expect(await readVersions(cluster)).toEqual([old, old, old]);

  await succeeds(upgrade(cluster, { to, ignoreAlarms: true }));
  await expectUpgraded(cluster, to, 3);
  await succeeds(upgrade(cluster, { to: old }));
  await expectUpgraded(cluster, old, 3);
});

test('an alarm without data passes, with a warning in the result', async () => {
  const cluster = await createGated();
  await setAlarm(cluster, 'INSUFFICIENT_DATA');
  const { output = '' } = await succeeds(upgrade(cluster, { to, bakeTimeSeconds: 0 }));
  expect(JSON.parse(output).warnings).toEqual([naming(metricAlarm)]);
});

test('an alarm that fires only in the middle of the default bake time halts, and so does a redrive while it fires', async () => {
  const cluster = await createCluster({ upgradeAlarms: gated.upgradeAlarms }, { opened: createAlarms });
  const execution = await startUpgrade(cluster, { to });
  await beforeState(cluster.localAws, 'Check the alarms (after 1 of 3)', () => {});
  await sleep(200_000);
  await setAlarm(cluster, 'ALARM');
  await sleep(60_000);
  await setAlarm(cluster, 'OK');
  expect(await cluster.ended(execution)).toMatchObject({ error: 'ApplicationAlarm' });

  await setAlarm(cluster, 'ALARM');
  await redrive(cluster, execution);
  expect(readAdvisedInput(await cluster.ended(execution))).toEqual({ action: 'rollBack' });
  expect(await upgrade(cluster, { action: 'resume' })).toMatchObject({ error: 'PreflightFailed' });
  await succeeds(upgrade(cluster, { action: 'abandon' }));
  expect(await readVersions(cluster)).toEqual([old, old, to]);
});

test.each([
  ['2 of 3', [old, to, to]],
  ['3 of 3', [to, to, to]],
])('a resumption repeats the bake time after member %s, which a stop has cut short', async (position, versions) => {
  const cluster = await createGated();
  const execution = await startUpgrade(cluster, { to });
  await beforeState(cluster.localAws, `Check the alarms (after ${position})`, () => {});
  await sleep(5_000);
  await stop(cluster, execution);
  const resumed = await startUpgrade(cluster, { action: 'resume' });
  await sleep(20_000);
  await setAlarm(cluster, 'ALARM');
  expect(await cluster.ended(resumed)).toMatchObject({ error: 'ApplicationAlarm' });
  expect(await readVersions(cluster)).toEqual(versions);
});

test('an alarm after the first new instance leaves the group restored, and the rollback works', async () => {
  const cluster = await createGated();
  void fireAt(cluster, 'after each instance');
  const halted = await upgrade(cluster, { to, strategy: 'replace' });
  expect(halted.error).toBe('ApplicationAlarm');
  await succeeds(upgrade(cluster, readAdvisedInput(halted)));
  await expectUpgraded(cluster, old, 3);
  await expectAtRest(cluster);
});

test('an alarm that fired beforehand makes a window skip only the patch, and the next one installs it', async () => {
  const cluster = await createWithPatchDue();
  const image = publishImage(cluster.localAws);
  await setAlarm(cluster, 'ALARM');
  const { output = '' } = await succeeds(maintain(cluster, { scheduled: true }));
  expect(JSON.parse(output).waitsFor).toEqual([naming(metricAlarm)]);
  expect(runningImages(cluster)).toEqual([image, image, image]);
  await expectUpgraded(cluster, old, 3);

  await setAlarm(cluster, 'OK');
  void fireAt(cluster, 'before the members');
  await maintain(cluster, { scheduled: true });
  await expectUpgraded(cluster, old, 3);

  await setAlarm(cluster, 'OK');
  await succeeds(maintain(cluster, { scheduled: true }));
  await expectUpgraded(cluster, to, 3);
});

test('Maintenance takes its patch back also after its end', async () => {
  const cluster = await createWithPatchDue();
  const execution = await startMaintenance(cluster, inSeconds(15));
  await beforeState(cluster.localAws, 'Check the alarms (after 1 of 3)', () => {});
  await sleep(15_000);
  await setAlarm(cluster, 'ALARM');
  expect(await cluster.ended(execution)).toMatchObject({ error: 'MaintenanceStopped' });
  await expectUpgraded(cluster, old, 3);
});

test('a window takes its patch back if the alarm begins while a lost instance is replaced', async () => {
  const cluster = await createWithPatchDue();
  const { localAws } = cluster;
  void beforeState(localAws, 'Check the alarms (after 1 of 3)', async () =>
    localAws.services.ec2.lose(await findRunning(cluster, old)),
  );
  void beforeState(localAws, 'Plan again', () => setAlarm(cluster, 'ALARM'));
  expect(await maintain(cluster, { scheduled: true })).toMatchObject({ error: 'MaintenanceStopped' });
  await expectUpgraded(cluster, old, 3);
});

test('a way back that fails is not repeated, and keeps the lock for the operator', async () => {
  const cluster = await createWithPatchDue();
  void fireAt(cluster, 'after 3 of 3').then(() =>
    beforeState(cluster.localAws, 'Upgrade member 2 of 3', () => brokenTask),
  );
  expect(await maintain(cluster, { scheduled: true })).toMatchObject({
    cause: naming('failed to roll back the patch'),
  });
  await succeeds(maintain(cluster, { scheduled: true }));
  expect(await readVersions(cluster)).toEqual([old, to, to]);
  await succeeds(upgrade(cluster, { action: 'resume' }));
  await expectUpgraded(cluster, old, 3);
});

test('a window also takes back a patch that has halted for another reason while the alarm fires', async () => {
  const cluster = await createWithPatchDue();
  void beforeState(cluster.localAws, 'Upgrade member 2 of 3', () => setAlarm(cluster, 'ALARM').then(() => brokenTask));
  expect(await maintain(cluster, { scheduled: true })).toMatchObject({ error: 'MaintenanceStopped' });
  await expectUpgraded(cluster, old, 3);
});

test('an alarm that an outage of CloudWatch has hidden is not forgotten, and the first advice goes back', async () => {
  const cluster = await createWithPatchDue();
  const { localAws } = cluster;
  void beforeState(localAws, 'Check the alarms (after 3 of 3)', async () => {
    await setAlarm(cluster, 'ALARM');
    const outage = localAws.services.disturbances.add({ service: 'monitoring', kind: 'error' });
    setTimeout(() => outage.remove(), 180_000);
  });
  expect(await maintain(cluster, { scheduled: true })).toMatchObject({ error: 'MaintenanceStopped' });
  await sleep(180_000);
  // Also an operator's maintenance does not abandon the patch.
  await succeeds(maintain(cluster, {}));
  const [first] = listAdvisedStarts(await readFindings(cluster));
  await succeeds(upgrade(cluster, first?.input));
  await expectUpgraded(cluster, old, 3);
});

test.each([
  ['1 of 3', [old, old, to]],
  ['3 of 3', [to, to, to]],
])(
  'alarms that cannot be read after member %s stop the maintenance, and leave the rollback to the operator',
  async (position, versions) => {
    const cluster = await createWithPatchDue();
    const { localAws } = cluster;
    void beforeState(localAws, `Check the alarms (after ${position})`, () =>
      localAws.services.disturbances.add({ service: 'monitoring', kind: 'error' }),
    );
    expect(await maintain(cluster, { scheduled: true })).toMatchObject({ error: 'MaintenanceStopped' });
    await succeeds(maintain(cluster, { scheduled: true }));
    expect(await readVersions(cluster)).toEqual(versions);
    await succeeds(upgrade(cluster, { action: 'rollBack' }));
    await expectUpgraded(cluster, old, 3);
  },
);
