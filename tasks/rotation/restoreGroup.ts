import type { RotationRecord } from '#model/record/rotationRecord.ts';
import { environment } from '../aws/environment.ts';
import type { GroupState } from '../aws/group.ts';
import { readGroup, readGroups, resumeProcesses, setDesiredCapacity, terminateInstance } from '../aws/group.ts';
import { audit, readItem } from '../aws/record.ts';
import { unlessSilent } from '../aws/silentRegion.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { warnOfZones } from '../cluster/decide/zones.ts';
import { dismissInstance } from '../cluster/lostInstances.ts';
import { renewLease } from '../lock/lease.ts';
import { writeOwnRecord } from '../lock/operationRecord.ts';
import type { Handler } from '../operations.ts';
import type { LockHolder } from '../sharedTasks.ts';
import { requireDispensable } from '../steps/keepNeededVoters.ts';
import { findRotatedGroup } from './decide/rotatedGroups.ts';
import { listRemainingInstances, planRestoration, type Restoration, withReplacement } from './decide/rotationRecord.ts';
import type { RotationReport } from './tasks.ts';

/** Restores the processes and the desired capacity of the group, also after a rotation that crashed. */
export const handler: Handler<'restoreGroup'> = async (input) => {
  await renewLease(input);
  const stored = await readItem('rotation');
  const at = new Date().toISOString();
  const cluster = environment('CLUSTER');
  if (stored === null) return { cluster, reason: '', beganAt: at, endedAt: at, replaced: [] };
  if (stored.execution === input.execution) return restoreAndReport(input, stored, at);
  // An upgrade has to be abandoned before a silent region can be given up. The group then stays as it is.
  const { reason, beganAt, replaced } = stored;
  return (
    (await unlessSilent(restoreAndReport(input, stored, at))) ?? { cluster, reason, beganAt, endedAt: at, replaced }
  );
};

async function restoreAndReport(input: LockHolder, stored: RotationRecord, at: string): Promise<RotationReport> {
  const record = stored.restoredAt === undefined ? await restoreAndRecord(input, stored, at) : stored;
  const { cluster, reason, beganAt, replaced, restoredAt: endedAt = at } = record;
  const report = { cluster, reason, beganAt, endedAt, replaced };
  // The abandonment of a later upgrade must not depend on the groups.
  if (record.execution !== input.execution && record.until === undefined) return report;
  const groups = await readGroups();
  // An instance that has left its group for another reason needs no replacement.
  const remaining = groups.flatMap((group) => listRemainingInstances(record, group));
  return { ...report, ...(record.until !== undefined && { remaining }), ...warnOfZones(groups) };
}

async function restoreAndRecord(holder: LockHolder, record: RotationRecord, at: string): Promise<RotationRecord> {
  const { execution, token } = holder;
  const group = findRotatedGroup(record, await readGroups());
  const restoration = await restoreGroup(holder, record, group);
  // The rotation's own termination would have lowered the capacity.
  const wasOldLost = restoration.desiredCapacity !== null && !stayingIds([group]).includes(record.current?.old ?? '');
  const restored = { ...(wasOldLost ? withReplacement(record, at) : record), token, restoredAt: at };
  await writeOwnRecord(restored);
  const what = 'Auto Scaling group restored after a rotation';
  await audit({ at, who: execution, what, why: record.reason, after: restoration }, `restored-${token}`);
  return restored;
}

/** Restores only the capacity: the processes stay suspended. Idempotent. */
export async function removeSurplus(
  holder: LockHolder,
  record: RotationRecord,
  groups: readonly GroupState[],
): Promise<void> {
  await restoreGroup(holder, { ...record, suspended: [] }, findRotatedGroup(record, groups));
}

/**
 * Idempotent.
 * @param group the group that the rotation has changed
 * @throws Fault as requireDispensable. The processes are resumed then, and the capacity stays
 */
export async function restoreGroup(
  holder: LockHolder,
  record: RotationRecord,
  group: GroupState,
): Promise<Restoration> {
  const { region } = group;
  const lock = await readItem('lock');
  const restoration = planRestoration(record, group, lock?.instances);
  await resumeProcesses(region, restoration.resume);
  // A recovery has stopped all members, and has stored their data.
  if (lock?.purpose !== 'RecoverCluster')
    await requireDispensable(listEndangered(restoration, group), holder.execution);
  if (restoration.terminate !== null) {
    await dismissInstance(holder, restoration.terminate);
    try {
      await terminateInstance(region, restoration.terminate);
    } catch (error) {
      const current = await readGroup(region);
      if (current.instances.some(({ instanceId }) => instanceId === restoration.terminate)) throw error;
      // It has left the group since, and the group may replace it.
      return restoreGroup(holder, record, current);
    }
  }
  if (restoration.desiredCapacity !== null) await setDesiredCapacity(region, restoration.desiredCapacity);
  return restoration;
}

/** Returns the instances that a restoration can terminate. If it names none, Auto Scaling chooses among all. */
function listEndangered({ terminate, desiredCapacity }: Restoration, group: GroupState): readonly string[] {
  if (terminate !== null) return [terminate];
  const staying = stayingIds([group]);
  return desiredCapacity !== null && staying.length > desiredCapacity ? staying : [];
}
