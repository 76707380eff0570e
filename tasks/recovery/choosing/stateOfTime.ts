/** Finds the state of a time in the archive, or the newest one. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Fault } from '#model/reports/faults.ts';
import type { UsableArchive } from '../archive/usableArchive.ts';
import { type PlannedState, planRestore, type RefusedTime } from '../decide/restorePlan.ts';
import { describeEndOfLog, refuseWithoutBackup } from './missingState.ts';

/** The archive or its record reach a time within this long (agent/duties/archive/archiver.ts). */
const reachedWithinMs = 20_000;
const pollMs = 2_000;

/**
 * Runs `planRestore`. For a time of the last seconds, it waits until the archive has reached it.
 * @param to ISO 8601; null: the newest state
 * @returns null if there is no backup from then or before
 * @throws Fault `PreflightFailed` with the nearest times that can be restored, or with the backups that are not usable
 */
export async function findStateOfTime(to: string | null, archive: UsableArchive): Promise<PlannedState | null> {
  const toMs = to === null ? null : Date.parse(to);
  if (toMs !== null && toMs > Date.now()) throw new Fault('PreflightFailed', `${to} is in the future`);
  for (let waitMs = (toMs ?? 0) + reachedWithinMs - Date.now(); ; waitMs -= pollMs) {
    const plan = await planRestore(toMs, archive);
    if (plan.kind === 'restorable') return plan.state;
    if (plan.kind === 'noBackup') return null;
    if (plan.kind === 'damagedBackup') return refuseWithoutBackup(plan.backup, archive);
    if (plan.kind === 'untimed') throw new Fault('PreflightFailed', describeRefusedTime(plan));
    if (waitMs <= 0) {
      const causes = await describeEndOfLog(plan.reached, archive);
      throw new Fault('PreflightFailed', [describeRefusedTime(plan), ...causes].join('. '));
    }
    await sleep(pollMs);
  }
}

function describeRefusedTime({ kind, toMs, earlierMs, laterMs }: RefusedTime): string {
  const formatTime = (atMs: number) => new Date(Math.ceil(atMs)).toISOString();
  const reason = kind === 'untimed' ? ': clients wrote while no agent added timestamps to the archive' : '';
  const later = laterMs === null ? '' : `, and the next one from ${formatTime(laterMs)}`;
  return `the archive has no state of ${formatTime(toMs)}${reason}. The nearest earlier one is from ${formatTime(earlierMs)}${later}`;
}
