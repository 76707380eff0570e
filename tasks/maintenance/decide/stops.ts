/** Decides whether an operator, an alarm or a crash has stopped Maintenance. Pure. */

import type { MaintenanceRuns, Stop } from '#model/record/maintenanceRecord.ts';
import type { LockRecord, UpgradeRecord } from '#model/record/record.ts';
import type { Finding } from '#model/reports/findings.ts';
import { toStart } from '#model/reports/wayOut.ts';
import { compareVersions, parseMinor } from '#model/versions/versions.ts';
import { nameAlarms } from '../../cluster/decide/alarmStates.ts';
import { isOwnStep } from '../../executions/decide/executionNames.ts';

export interface StopFacts {
  readonly runs: Pick<MaintenanceRuns, 'token' | 'stop' | 'resumedAt' | 'patch'>;
  /** Of executions of Maintenance, and of their steps. */
  readonly stops: readonly Stop[];
  readonly upgrade: UpgradeRecord | null;
  readonly patchEtcd: boolean;
}

/** Returns the stop after which no operator has started Maintenance, or null. */
export function stopInForce({ runs, stops, upgrade, patchEtcd }: StopFacts): Stop | null {
  const reversals = patchEtcd && upgrade !== null && runs.token === undefined ? reversalsIn(upgrade, runs.patch) : [];
  return runs.stop ?? [...stops, ...reversals].find(({ at }) => at > (runs.resumedAt ?? '')) ?? null;
}

/**
 * Returns the stop for a cluster that goes back to an earlier patch, which the next window would install again.
 * @param left the releases that members have run until now; others are ignored
 * @param at ISO 8601
 */
export function findReturnStop(left: readonly (string | null | undefined)[], to: string, at: string): Stop | null {
  const patch = left.find((one) => one && parseMinor(one) === parseMinor(to) && compareVersions(to, one) < 0);
  return patch === undefined ? null : { at, what: `the cluster went back from etcd ${patch} to ${to}` };
}

/** Up to release 1.4, a return wrote no stop. Only the record of its upgrade has it, until the next daily check. */
function reversalsIn({ execution, from, to, done, endedAt }: UpgradeRecord, patch: string | undefined): Stop[] {
  if (endedAt === undefined || done.length === 0 || isOwnStep(execution)) return [];
  // A rollback ends with the release that the upgrade began with, so `from` does not show it.
  return [findReturnStop([from, patch], to, endedAt) ?? []].flat();
}

/** Returns a stop if an alarm or a crash has halted a patch of Maintenance after it had changed a member. */
export function listHarmfulPatchStops(lock: LockRecord | null, patch = ''): readonly Stop[] {
  const { holder = '', alarmHalt, crashHalt } = lock ?? {};
  if (!isOwnStep(holder)) return [];
  if (alarmHalt && !alarmHalt.isUntouched)
    return [{ at: alarmHalt.at, what: `${nameAlarms(alarmHalt.alarms)} halted the patch to etcd ${patch}` }];
  return crashHalt ? [{ at: crashHalt.at, what: `a crash (${crashHalt.what}) halted the patch` }] : [];
}

export function describeStop({ at, what }: Stop): Finding {
  return {
    text: `${what} at ${at}. No window changes the cluster until an operator resumes the maintenance`,
    ways: [toStart('resume the maintenance', 'Maintenance')],
  };
}

/** For the audit trail. */
export const stopText = ({ at, what }: Stop): string =>
  `${what} at ${at}. No window changes the cluster until an operator runs 'maintain'`;
