/**
 * Gives up a region, for MultiregionMigration and RecoverCluster. All else follows from the mark: tasks and agents no
 * longer call the region, the leader's agent removes its members one by one, and its own agents stop etcd.
 */

import { environment } from '../aws/environment.ts';
import { audit, readGivenUpRegions, readItem } from '../aws/record.ts';
import { writeOwnRecord } from '../lock/operationRecord.ts';
import type { LockHolder } from '../sharedTasks.ts';

/** Idempotent. The caller has checked that the voters of the region are no quorum. */
export async function giveUpRegion(holder: LockHolder, region: string): Promise<void> {
  const rotation = await readItem('rotation');
  // Its group will never be restored, and later operations must not wait for that.
  if (rotation?.region === region && rotation.restoredAt === undefined)
    await writeOwnRecord({ ...rotation, token: holder.token, restoredAt: new Date().toISOString() });
  const givenUp = await readGivenUpRegions();
  if (!givenUp.includes(region)) await writeMark(holder, [...givenUp, region], `region ${region} given up`);
}

/** Lets instances of the region join again. Idempotent. */
export async function readmitRegion(holder: LockHolder, region: string): Promise<void> {
  const givenUp = await readGivenUpRegions();
  const others = givenUp.filter((one) => one !== region);
  if (givenUp.includes(region)) await writeMark(holder, others, `region ${region} admitted again`);
}

async function writeMark({ execution, token }: LockHolder, regions: readonly string[], what: string): Promise<void> {
  await writeOwnRecord({ cluster: environment('CLUSTER'), item: 'given-up', token, regions });
  const at = new Date().toISOString();
  await audit({ at, who: execution, what, why: 'requested by an operator', after: regions }, `given-up-${token}`);
}
