import { maintenanceSettings } from '../aws/environment.ts';
import { hasEnded } from '../aws/executions.ts';
import { readLock } from '../aws/record.ts';
import type { Handler } from '../operations.ts';
import { withTrialCleanUp } from '../rotation/imageTrial.ts';
import { handler as restoreGroup } from '../rotation/restoreGroup.ts';
import { explain, namesStop } from '../shared/decide/explanation.ts';
import { resumeRebalancing } from '../shared/rebalancing.ts';
import { freeLock } from '../shared/underLock.ts';
import { recordLateAlarm, recordLateCrash } from '../upgrade/alarmGate.ts';
import { finishUpgrade } from '../upgrade/steps.ts';
import { isOwnStep } from './decide/stops.ts';
import { recordStop } from './stops.ts';

/**
 * Abandons a halted operation of this or an earlier Maintenance. No operator is there to decide, and some repairs of the
 * agents run only while the lock is free. Members of different images and patch releases can run side by side.
 * An upgrade that an operator, an alarm or a crash has stopped keeps its lock, so that it can be rolled back.
 */
export const handler: Handler<'freeOwnLock'> = async ({ execution, run, progress }) => {
  if (run.dryRun && !run.scheduled) return { freed: false };
  const { patchEtcd } = maintenanceSettings();
  if (progress?.failure !== undefined && !namesStop(explain(progress.failure).cause)) await checkHaltedPatch();
  const stop = await recordStop({ execution, works: !run.dryRun, patchEtcd, failure: progress?.failure });
  const lock = await readLock();
  if (stop !== null && lock?.purpose === 'RollingUpgrade') return { freed: false };
  if (lock?.holder === undefined || !isOwnStep(lock.holder) || !(await hasEnded(lock.holder))) return { freed: false };
  const held = { execution: lock.holder, token: lock.token, leaseSeconds: 60 };
  await withTrialCleanUp(restoreGroup)(held);
  if (lock.purpose === 'RollingUpgrade') await finishUpgrade({ ...held, abandoned: true });
  await resumeRebalancing(held);
  return { freed: await freeLock(lock, execution, `Maintenance abandoned its ${lock.purpose}`) };
};

/** Once a patch is abandoned, its alarm would count as one that had fired beforehand, and a crashing member stay down. */
async function checkHaltedPatch(): Promise<void> {
  const lock = await readLock();
  if (lock?.purpose !== 'RollingUpgrade' || lock.holder === undefined || lock.alarmHalt !== undefined) return;
  if (!isOwnStep(lock.holder) || !(await hasEnded(lock.holder))) return;
  const held = { execution: lock.holder, token: lock.token, leaseSeconds: 60 };
  await recordLateAlarm(held);
  await recordLateCrash(held);
}
