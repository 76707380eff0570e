/** Maintenance that runs out of time, or is disturbed. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { authorityPartition } from '#model/record/authorityRecord.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { nameHolder } from '../../../tasks/lock/decide/lockRules.ts';
import type { TaskEvent } from '../../../tasks/steps/dispatch.ts';
import { succeeds, type TestCluster } from '../support/cluster.ts';
import { entered, rotate, stopAt } from '../support/executions.ts';
import { groupOf, settled } from '../support/group.ts';
import { foundLongAgo, maintain, publishImage, runningImages, startMaintenance } from '../support/maintenance.ts';
import { lockOf, putItem } from '../support/record.ts';
import { createCluster, emergencyImage, expectAtRest, inSeconds, patching, readVersions } from './maintainedCluster.ts';
import { inWindow } from './stoppedWindow.ts';

const newPatch = latestPatch('3.5');

/** Runs Maintenance, whose time ends during the given state: its task answers only then. */
async function maintainUntilState(cluster: TestCluster, state: string) {
  const { lambda } = cluster.localAws.services;
  const { invoke } = lambda;
  const { until } = inSeconds(45);
  lambda.invoke = async (name, event) => {
    const result = await invoke(name, event);
    if ((event as TaskEvent).state === state) await sleep(Math.max(0, Date.parse(until) - Date.now()));
    return result;
  };
  try {
    return await maintain(cluster, { until });
  } finally {
    lambda.invoke = invoke;
  }
}

test('it begins no member after its time, frees the lock, and continues later', async () => {
  const cluster = await createCluster(patching);
  const image = publishImage(cluster.localAws);
  const { output } = await succeeds(maintainUntilState(cluster, 'Choose the next instance'));
  expect(JSON.parse(output ?? '').steps).toHaveLength(1);
  expect(runningImages(cluster).filter((one) => one === image)).toHaveLength(1);
  await expectAtRest(cluster);
  await settled(cluster, 3);

  await foundLongAgo(cluster, newPatch);
  expect(await maintainUntilState(cluster, 'Choose the next member')).toMatchObject({ error: 'TimeIsUp' });
  expect(await readVersions(cluster)).toEqual(['3.5.31', '3.5.31', newPatch]);
  await expectAtRest(cluster);

  await succeeds(maintain(cluster, {}));
  await settled(cluster, 3);
  expect([await readVersions(cluster), runningImages(cluster)]).toEqual([
    Array(3).fill(newPatch),
    Array(3).fill(image),
  ]);
});

test('it completes a patch during which an instance is lost', async () => {
  const cluster = await createCluster(patching);
  await foundLongAgo(cluster, newPatch);
  const execution = await startMaintenance(cluster, {});
  await entered(cluster, execution, 'Install the release');
  await cluster.localAws.services.ec2.lose((await groupOf(cluster)).instances[0] ?? '');
  await succeeds(cluster.ended(execution));
  expect(await readVersions(cluster)).toEqual(Array(3).fill(newPatch));
  await expectAtRest(cluster);
});

test('it frees the lock of its own stopped rotation, but not that of an operator', async () => {
  const cluster = await createCluster(patching);
  const [old] = runningImages(cluster);
  publishImage(cluster.localAws);
  await stopAt(cluster, await startMaintenance(cluster, {}), 'Wait until a new member has joined');
  await succeeds(maintain(cluster, { scheduled: true }));
  await expectAtRest(cluster);
  await settled(cluster, 3, 300_000);
  expect(await emergencyImage(cluster)).toBe(old);

  const holder = await rotate(cluster, { reason: 'maintenance: new image' });
  await stopAt(cluster, holder, 'Wait until a new member has joined');
  expect(await maintain(cluster, {})).toMatchObject({
    error: 'PreflightFailed',
    cause: expect.stringContaining(nameHolder({ holder, purpose: 'RotateInstances' })),
  });
  expect(await lockOf(cluster)).toMatchObject({ holder });
});

test('a window does its work in spite of an expired client, and names it in its result', async () => {
  const cluster = await createCluster(inWindow, { members: 1 });
  const expired = { name: 'kube', serial: '1', notAfter: '1999-01-01T00:00:00.000Z' };
  await putItem(cluster, { cluster: authorityPartition('etcd'), item: 'named#kube#newest', ...expired });
  const runMaintenance = async (input: object) => JSON.parse((await succeeds(maintain(cluster, input))).output ?? '');
  expect(await runMaintenance({ scheduled: true })).not.toHaveProperty('warnings');

  const image = publishImage(cluster.localAws);
  const warnings = [expect.stringContaining('have expired: kube')];
  expect(await runMaintenance({ dryRun: true })).toMatchObject({ warnings });
  expect(await runMaintenance({ scheduled: true })).toMatchObject({ steps: [], warnings });
  expect(runningImages(cluster)).toEqual([image]);
});

test('it does not begin the only member after its time', async () => {
  const cluster = await createCluster(patching, { members: 1 });
  await foundLongAgo(cluster, newPatch);
  const before = await groupOf(cluster);
  expect(await maintainUntilState(cluster, 'Begin the upgrade')).toMatchObject({ error: 'TimeIsUp' });
  expect([await readVersions(cluster), await groupOf(cluster)]).toEqual([['3.5.31'], before]);
  expect((await lockOf(cluster))?.holder).toBeUndefined();
});
