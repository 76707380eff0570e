import { maintenanceSettings } from '../aws/environment.ts';
import { hasEnded } from '../aws/executions.ts';
import { readItem } from '../aws/record.ts';
import { isOwnStep } from '../executions/decide/executionNames.ts';
import { toFailure } from '../executions/decide/explainError.ts';
import type { Handler } from '../operations.ts';
import { withTrialCleanUp } from '../rotation/imageTrial.ts';
import { handler as restoreGroup } from '../rotation/restoreGroup.ts';
import { unlessVoterIsNeeded } from '../steps/keepNeededVoters.ts';
import { resumeRebalancing } from '../steps/rebalancing.ts';
import { freeLock } from '../steps/underLock.ts';
import { finishUpgrade } from '../upgrade/steps.ts';
import { checkHaltedPatch } from './haltedPatch.ts';
import { recordStop } from './stops.ts';

/**
 * Abandons a halted operation of this or an earlier Maintenance. No operator is there to decide, and some repairs of the
 * agents run only while the lock is free. Members of different images and patch releases can run side by side.
 * An upgrade keeps its lock for the way back if an operator has stopped it, or if its patch is not known to be harmless.
 */
export const handler: Handler<'freeOwnLock'> = async ({ execution, run, progress }) => {
  if (run.dryRun && !run.scheduled) return { freed: false };
  const { patchEtcd } = maintenanceSettings();
  const { failure } = progress;
  const round = { execution, works: !run.dryRun, patchEtcd, failure };
  const stop = await recordStop(round);
  const lock = await readItem('lock');
  if (lock?.holder === undefined || !isOwnStep(lock.holder) || !(await hasEnded(lock.holder))) return { freed: false };
  const held = { execution: lock.holder, token: lock.token, leaseSeconds: 60 };
  if (lock.purpose === 'RollingUpgrade') {
    if (stop !== null) return { freed: false };
    const patchStop = await checkHaltedPatch(held, lock, failure === undefined ? '' : toFailure(failure).error);
    if (patchStop !== null) {
      await recordStop({ ...round, patchStop });
      return { freed: false };
    }
  }
  await unlessVoterIsNeeded(withTrialCleanUp(restoreGroup)(held));
  if (lock.purpose === 'RollingUpgrade') await finishUpgrade({ ...held, abandoned: true });
  await resumeRebalancing(held);
  return { freed: await freeLock(lock, execution, `Maintenance abandoned its ${lock.purpose}`) };
};
