/** A year of a cluster with a maintenance window. Only the schedule starts executions. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'expect';
import { latestPatch } from '#model/versions/minors.ts';
import { imagesOf } from '../../../../infra/local/aws/ec2/images.ts';
import { deployCluster } from '../../../../infra/local/start/deploy.ts';
import { prepareTestCluster, type TestClusterOptions } from '../../../cluster/support/cluster.ts';
import { entered } from '../../../cluster/support/executions.ts';
import { stayingMembers } from '../../../cluster/support/group.ts';
import { dayMs, publishImage, runningImages, scheduled } from '../../../cluster/support/maintenance.ts';
import { lockOf } from '../../../cluster/support/record.ts';
import { expectLabelled } from '../../../jest/expectations.ts';
import type { Story } from './scenario.ts';
import { hostsOf, type Scene } from './scene.ts';
import { failureOf } from './waits.ts';

const broken = 'ami-0badbad0';
const settings = {
  memberHealthyTimeoutSeconds: 40,
  events: false,
  maintenanceWindow: 'sun 03:00-05:00',
  patchEtcd: true,
};
export const patched: TestClusterOptions = {
  members: 3,
  etcd: '3.5.31',
  links: true,
  settings,
  beforeBoot({ imageId }) {
    if (imageId === broken) throw new Error('the image does not boot');
  },
};
/** It changes the launch template. */
export const redeployed = { ...patched, settings: { ...settings, dataVolumeGiB: 30 } };

const firstWindowMs = Date.parse('2026-01-04T03:00:00Z');
/**
 * Images appear on Fridays. The predecessor of a broken image serves for 28 days and until the next window, so with an
 * earlier weekday no weekly window could keep it below 30 days.
 */
const publishedBeforeMs = 1.5 * dayMs;
/** Later weeks repeat the undisturbed ones. `WEEKS=53` runs the whole year. */
const weeks = { broken: 4, deployment: 5, loss: 8, all: Number(process.env.WEEKS) || 11 };

export const year: Story = async ({ scene, client }) => {
  const { cluster } = scene;
  let good = '';
  for (let week = 0; week < weeks.all; week++) {
    const windowMs = firstWindowMs + week * 7 * dayMs;
    const atMs = windowMs - publishedBeforeMs;
    if (week === weeks.deployment) await deployAndLose(scene, good);
    skipTo(scene, windowMs - 5_000);
    if (week === weeks.broken) publishImage(cluster.localAws, { atMs, id: broken });
    else if (week % 2 === 0) good = publishImage(cluster.localAws, { atMs });
    const before = runningImages(cluster);

    const execution = await scheduled(cluster, windowMs);
    if (week === weeks.loss)
      await entered(cluster, execution, 'Wait until a new member has joined').then(() => lose(scene));
    const failure = await failureOf(scene, execution);

    const when = `week ${week}: ${failure}`;
    const isBroken = week === weeks.broken || week === weeks.broken + 1;
    expectLabelled(failure, when).toEqual(isBroken ? expect.stringContaining('NoNewMember') : null);
    expectLabelled((await lockOf(cluster))?.holder, when).toBeUndefined();
    expectLabelled(runningImages(cluster), when).toEqual([good, good, good]);
    const created = before.map((id) => Date.parse(imagesOf(cluster.localAws.context).get(id)?.CreationDate ?? ''));
    expectLabelled((Date.now() - Math.min(...created)) / dayMs, when).toBeLessThan(30);
    // The first window finds the patch. The bucket also has later minors.
    const versions = new Set((await stayingMembers(cluster)).map(({ status }) => status?.etcd.version));
    if (week !== 2) expectLabelled([...versions], when).toEqual([week < 2 ? '3.5.31' : latestPatch('3.5')]);
  }
  expect(client.lostInCluster()).toBeNull();
};

/** Deploys while the newest image is broken. A replacement gets neither that one nor the first deployment's. */
async function deployAndLose(scene: Scene, good: string): Promise<void> {
  await deployCluster(scene.cluster.localAws, await prepareTestCluster(redeployed));
  await lose(scene);
  await sleep(60_000);
  expectLabelled(runningImages(scene.cluster), 'after the deployment').toEqual([good, good, good]);
}

function lose(scene: Scene): Promise<void> {
  scene.struckAtMs = Date.now();
  return scene.cluster.localAws.services.ec2.lose(hostsOf(scene)[0]?.instanceId ?? '');
}

function skipTo({ machine, cluster }: Scene, atMs: number): void {
  const { events } = cluster.localAws.services;
  events.stop();
  machine.timeline.skippedMs += atMs - Date.now();
  events.start();
}
