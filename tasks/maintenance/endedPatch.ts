/** Finds a crash on a patch whose upgrade this Maintenance has finished or abandoned. It runs only between its steps. */

import type { Stop } from '#model/record/maintenanceRecord.ts';
import { readItem } from '../aws/record.ts';
import { isOwnStep } from '../executions/decide/executionNames.ts';
import type { PreflightFacts } from '../rotation/decide/rotationPreflight.ts';
import { findCrashingPatch } from '../upgrade/decide/revival.ts';
import { recordStop } from './stops.ts';

/** Records and returns a stop if members crash on the patch, and can return from it. */
export async function stopIfPatchCrashes(
  execution: string,
  { lock, groups, reports }: PreflightFacts,
): Promise<Stop | null> {
  if (lock?.holder !== undefined) return null;
  const [upgrade, runs] = await Promise.all([readItem('upgrade'), readItem('maintenance-runs')]);
  if (upgrade === null || !isOwnStep(upgrade.execution)) return null;
  const size = groups.reduce((sum, { desiredCapacity }) => sum + desiredCapacity, 0);
  const patch = findCrashingPatch(upgrade, reports, size);
  // If the upgrade of this window was refused, the record has the patch of an earlier one.
  if (patch === null || patch.to !== runs?.patch) return null;
  const what = `etcd ${patch.to} crashed on ${patch.members.join(', ')} after the patch`;
  const patchStop = { at: new Date().toISOString(), what, returnsTo: patch.from };
  return recordStop({ execution, works: true, patchEtcd: true, failure: undefined, patchStop });
}
