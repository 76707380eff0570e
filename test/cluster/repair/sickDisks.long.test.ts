/** The rows of sickMatrix.ts for disks. */
import { setTimeout as sleep } from 'node:timers/promises';
import { onTestFinished, testIf } from '../../jest/lifecycle.ts';
import { statusOf } from '../support/cluster.ts';
import type { Member } from '../support/group.ts';
import { expectSurvived, openMatrixCluster, singleVictims, whyNoMatrix } from './sickMatrix.ts';
import { type SlowDisk, slowDown, whyNoSlowDisks } from './slowDisks.ts';
import { createStallingVolumes, whyNoStalledVolumes } from './stalledVolumes.ts';

const why = (await whyNoMatrix()) ?? whyNoStalledVolumes() ?? whyNoSlowDisks();
if (why !== null) process.stderr.write(`Sick disks are not tested: ${why}\n`);

testIf(why === null).each(singleVictims)('a stalled disk of %s', async (victim) => {
  const volumes = createStallingVolumes();
  onTestFinished(volumes.detachAll);
  const cluster = await openMatrixCluster({ beforeBoot: volumes.attach });
  await expectSurvived(cluster, victim, {
    name: 'stalled disk',
    begin: ({ instanceId }) => volumes.stall(instanceId),
    diagnosis: { condition: 'hung', cause: 'disk' },
    // Once etcd has ended, and the volume has counted as failed.
    alsoRight: ['damaged'],
    movesLeader: true,
  }).finally(volumes.detachAll);
});

/** Also slows down each later etcd of the member, since a restart does not cure a disk. */
async function keepSlow({ address, status }: Member, delayMs: number): Promise<() => Promise<unknown>> {
  const first = status?.etcd.pid ?? Number.NaN;
  const slowed = new Map<number, SlowDisk>([[first, await slowDown(first, delayMs)]]);
  let lasts = true;
  async function follow(): Promise<void> {
    for (; lasts; await sleep(1_000)) {
      const pid = (await statusOf(address))?.etcd.pid;
      if (pid != null && !slowed.has(pid)) slowed.set(pid, await slowDown(pid, delayMs));
    }
  }
  const followed = follow();
  return async () => {
    lasts = false;
    await followed;
    return Promise.all([...slowed.values()].map(({ end }) => end()));
  };
}

testIf(why === null).each(singleVictims)('a slow disk of %s', async (victim) => {
  await expectSurvived(await openMatrixCluster(), victim, {
    name: 'slow disk',
    begin: (member) => keepSlow(member, 2_000),
    diagnosis: { condition: 'slow', cause: 'disk' },
    movesLeader: true,
  });
});
