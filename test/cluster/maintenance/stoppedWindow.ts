/** Stops the work of a maintenance window, and checks the later windows. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { StopExecutionCommand } from '@aws-sdk/client-sfn';
import { expect } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { historyOf } from '../../../infra/cli/executions/follow.ts';
import { startedExecution } from '../../../infra/cli/executions/nested.ts';
import { eventually, succeeds, type TestCluster } from '../support/cluster.ts';
import { entered, upgrade } from '../support/executions.ts';
import { settled } from '../support/group.ts';
import { foundLongAgo, maintain, publishImage, runningImages, startMaintenance } from '../support/maintenance.ts';
import { lockOf } from '../support/record.ts';
import { createCluster, patching, readVersions } from './maintainedCluster.ts';

export const inWindow = { ...patching, maintenanceWindow: 'daily 23:59-23:58' };

/** Stops this execution or the one below it of that machine, with an error of the operator's own, as the console offers. */
export async function stopBelow(cluster: TestCluster, executionArn: string, machine: string): Promise<void> {
  if (executionArn.includes(`-${machine}:`))
    return void (await cluster.states.send(new StopExecutionCommand({ executionArn, error: 'Harm' })));
  const nested = (await historyOf(cluster.states, executionArn)).flatMap((event) => startedExecution(event) ?? []);
  return stopBelow(cluster, nested.at(-1) ?? '', machine);
}

/** A stop does not end a running function of Lambda, which can still write the lock. */
async function awaitLastTask(cluster: TestCluster): Promise<void> {
  await eventually('the end of the last task', async () => {
    const before = await lockOf(cluster);
    await sleep(5_000);
    return isDeepStrictEqual(await lockOf(cluster), before);
  });
}

export async function expectIdleWindow(cluster: TestCluster): Promise<void> {
  const before = await lockOf(cluster);
  const { output } = await succeeds(maintain(cluster, { scheduled: true }));
  expect(JSON.parse(output ?? '').ways[0]).toMatchObject({ machine: 'Maintenance', input: {} });
  expect(await lockOf(cluster)).toEqual(before);
}

export async function expectPatchStaysStopped(machine: string, state: string): Promise<void> {
  const cluster = await createCluster(inWindow);
  await foundLongAgo(cluster, latestPatch('3.5'));
  const execution = await startMaintenance(cluster, { scheduled: true });
  await entered(cluster, execution, state);
  await stopBelow(cluster, execution, machine);
  const end = machine === 'Maintenance' ? { status: 'ABORTED' } : { error: 'MaintenanceStopped' };
  expect(await cluster.ended(execution)).toMatchObject(end);
  await awaitLastTask(cluster);
  await expectIdleWindow(cluster);
  await settled(cluster, 3);
  if (state !== 'Plan the upgrade') await succeeds(upgrade(cluster, { action: 'rollBack' }));
  await expectIdleWindow(cluster);
  expect(await readVersions(cluster)).toEqual(Array(3).fill('3.5.31'));

  await succeeds(maintain(cluster, {}));
  expect(await readVersions(cluster)).toEqual(Array(3).fill(latestPatch('3.5')));
  const image = publishImage(cluster.localAws);
  await succeeds(maintain(cluster, { scheduled: true }));
  expect(runningImages(cluster)).toEqual(Array(3).fill(image));
}
