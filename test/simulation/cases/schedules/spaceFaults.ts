/** Faults that leave little space. Clients can still write, unless the product takes what is left. */
import { setTimeout as sleep } from 'node:timers/promises';
import { mebibyte } from '#model/data/volumeSpace.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { type Fault, forMinutes } from './fault.ts';
import { onHost } from './hostFaults.ts';
import type { Story } from './scenario.ts';
import { until } from './waits.ts';

/** The client needs a tenth of it during the longest fault. */
const leftOfQuota = 256 * 1024;

export const spaceFaults = {
  volumeIsNearlyFull: onHost(async ({ machine }, occasion) => {
    const { nearlyFullVolumes } = occasion.scene.weather;
    const { dataVolume } = layoutBelow(machine.root);
    // Too little for the next file of the log, and for a join.
    const freeMiB = occasion.random.pick([1, 40, 100]);
    occasion.say(`with ${freeMiB} MiB, for ${forMinutes(occasion)} ms`);
    nearlyFullVolumes.set(dataVolume, freeMiB * mebibyte);
    await sleep(forMinutes(occasion));
    nearlyFullVolumes.delete(dataVolume);
  }),
  async databaseIsNearQuota(moment) {
    const { weather } = moment.scene;
    moment.say(`for ${forMinutes(moment)} ms`);
    weather.nearQuota = { freeBytes: leftOfQuota };
    await sleep(forMinutes(moment));
    weather.nearQuota = null;
  },
} satisfies Record<string, Fault>;

/** The input of RestoreKeys that undoes `largeKeysAreDeleted`. */
export const undoingDeletion = { prefix: 'large/', to: { revision: 70 }, put: true };

/** Writes and deletes keys that take more than `databaseIsNearQuota` leaves. */
export const largeKeysAreDeleted: Story = async ({ scene }) => {
  const keys = Array.from({ length: 10 }, (_, at) => Buffer.from(`large/${at}`).toString('base64'));
  const value = Buffer.alloc(leftOfQuota / 8).toString('base64');
  async function afterRevision(revision: number, path: string): Promise<void> {
    const now = () => scene.serving?.keysAt(scene.serving.requests.entries.length).revision ?? 0;
    await until(async () => (now() > revision ? null : `the revision is ${now()}`));
    const [disk] = scene.serving?.disks.values() ?? [];
    for (const key of keys) if (disk) await scene.serving?.api.call(disk, path, { key, value });
  }
  await afterRevision(20, '/kv/put');
  await afterRevision(undoingDeletion.to.revision, '/kv/deleterange');
  await sleep(10_000);
};
