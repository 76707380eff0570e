/** Names etcd's alarms in the data that a recovery will probably choose, before any member is stopped. */
import { Fault } from '#model/reports/faults.ts';
import { describeAlarmSteps, findAlarmRefusal, listReportedAlarms } from './decide/alarmPlan.ts';
import type { Outlook } from './decide/clientEffects.ts';
import type { RecoveryFacts } from './decide/recoveryPlan.ts';
import type { RecoveryPlan } from './tasks.ts';

/**
 * @param outlook null if the data is chosen already
 * @throws Fault `PreflightFailed` if the data is marked as corrupt, and the request does not accept that
 */
export function planAlarms(
  { cluster, request: { to, acceptCorrupt }, from, reports }: RecoveryFacts,
  outlook: Outlook | null,
): Pick<RecoveryPlan, 'acceptCorrupt' | 'alarms' | 'steps'> {
  const isOfMembers = outlook !== null && to === null && from === null;
  const alarms = outlook?.alarms ?? (isOfMembers ? listReportedAlarms(reports) : []);
  const refusal = findAlarmRefusal(alarms, acceptCorrupt);
  if (refusal !== null) throw new Fault('PreflightFailed', `cluster ${cluster} was not changed: ${refusal}`);
  return {
    ...(acceptCorrupt && { acceptCorrupt }),
    ...(alarms.length > 0 && { alarms }),
    steps: describeAlarmSteps(alarms),
  };
}
