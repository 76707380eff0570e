import { logIfProgrammingError } from '../../agent/host/errors.ts';
import { setDesiredCapacity } from '../aws/group.ts';
import { readItem } from '../aws/record.ts';
import { writeOwnRecord } from '../lock/operationRecord.ts';
import { findUnrestoredRotation } from '../rotation/decide/rotationRecord.ts';
import type { LockHolder } from '../sharedTasks.ts';
import { giveUpRegion } from '../steps/giveUpRegion.ts';

/** Gives up the region. The moves then wait until the leader's agent has removed its members. Idempotent. */
export async function beginGivingUp(holder: LockHolder, region: string): Promise<void> {
  await giveUpRegion(holder, region);
  await endHaltedRotation(holder);
  // If the region's Auto Scaling still answers, it terminates the instances and launches no successors.
  await setDesiredCapacity(region, 0).catch(logIfProgrammingError);
}

/**
 * A rotation that the silent region has halted would later restore a capacity from before this change. A remaining
 * region keeps the instance that the rotation has added, with which the plan has counted.
 */
async function endHaltedRotation({ token }: LockHolder): Promise<void> {
  const rotation = findUnrestoredRotation(await readItem('rotation'));
  if (rotation === null) return;
  await writeOwnRecord({ ...rotation, token, restoredAt: new Date().toISOString() });
}
