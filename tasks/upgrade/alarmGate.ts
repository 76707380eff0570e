/** Reads the application's alarms for the plan of an upgrade, and in its bake times. */

import type { AlarmGate, AlarmHalt } from '#model/record/alarmGate.ts';
import type { UpgradeRecord } from '#model/record/record.ts';
import { Fault } from '#model/reports/faults.ts';
import { joinFindings } from '#model/reports/findings.ts';
import { toAmend } from '#model/reports/wayOut.ts';
import { fallBackTo } from '../../agent/host/errors.ts';
import { readGroups } from '../aws/group.ts';
import { readItem } from '../aws/record.ts';
import {
  listAlarmProblems,
  nameAlarms,
  warnOfMissingData,
  warnOfShortWindow,
  warnOfSlowAlarms,
} from '../cluster/decide/alarmStates.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import type { MemberReport } from '../cluster/decide/memberReports.ts';
import { describeMembers } from '../cluster/queryAgents.ts';
import { readAlarmStates } from '../cluster/readAlarmStates.ts';
import { checkStrength, watchMembers } from '../halts/continueAfterLoss.ts';
import { amendLock, renewLease } from '../lock/lease.ts';
import { readOwnRecord, writeOwnRecord } from '../lock/operationRecord.ts';
import type { Handler } from '../operations.ts';
import type { LockHolder } from '../sharedTasks.ts';
import { chooseBakeSeconds, continueBake, withBakeTimes, withoutBakeTimes } from './decide/alarmGate.ts';
import { withWarnings } from './decide/summaries.ts';
import type { UpgradeFacts } from './decide/upgradeFacts.ts';
import { chooseWayBack, hasChangedCluster, withTimeBefore } from './decide/wayBack.ts';
import { readMembersToRevive } from './laterCrashes.ts';
import { restoreGroupIfHealthy } from './membership.ts';
import type { UpgradePlan, UpgradeTasks } from './tasks.ts';

/**
 * Returns the plan with its bake times.
 * @throws Fault `PreflightFailed` if an alarm fires, or its state is unknown; or as chooseBakeSeconds
 */
export async function gatePlan(
  plan: UpgradePlan,
  { execution, request }: UpgradeTasks['planUpgrade']['input'],
  { lock, upgrade }: Pick<UpgradeFacts, 'lock' | 'upgrade'>,
  gate: AlarmGate | undefined,
): Promise<UpgradePlan> {
  const bakeSeconds = chooseBakeSeconds(plan, request, gate, upgrade);
  if (gate === undefined) return plan;
  if (bakeSeconds === null) return withoutBakeTimes(plan, gate);
  const states = await readAlarmStates(gate.alarms);
  const problems = listAlarmProblems(states);
  // The refusal of a halted upgrade names its ways out, and must not lead to a release that raises the alarm.
  const isHalted = lock?.holder !== undefined && states.firing.length > 0;
  const omits = request.bakeTimeSeconds === undefined ? {} : { omits: ['bakeTimeSeconds'] };
  const ways = isHalted ? [] : [toAmend('upgrade without the alarms', { ignoreAlarms: true }, omits)];
  // After a redrive or a lost instance, the hop's first check halts the execution, and names the way back.
  if (problems.length > 0 && upgrade?.execution !== execution)
    throw new Fault('PreflightFailed', joinFindings(problems, `cluster ${plan.cluster} cannot be upgraded now: `), {
      ways,
    });
  const warnings = [
    ...warnOfMissingData(states.withoutData),
    ...warnOfSlowAlarms(states, bakeSeconds),
    ...warnOfShortWindow(gate, plan.order.length),
  ];
  return withWarnings(withBakeTimes(plan, { ...gate, bakeSeconds }), warnings);
}

/**
 * Reads the alarms and the members once. The first check of a bake time notes its end in the lock, and the last one
 * removes that. So a repeated task can only lengthen it.
 * @throws Fault `ApplicationAlarm`; `AlarmNotReadable`, which the state retries; `MemberNotHealthy`; or as watchMembers
 */
export const checkAlarms: Handler<'checkAlarms'> = async (input) => {
  const lock = await renewLease(input);
  const [record, settings] = await Promise.all([readOwnRecord('upgrade', input.token), readItem('settings')]);
  const { bakeSeconds } = record;
  const alarms = settings?.alarmGate?.alarms;
  if (bakeSeconds === undefined || alarms === undefined)
    return { summary: 'This execution watches no alarm.', isOver: true, waitSeconds: 0 };
  // An earlier attempt of this task has seen an alarm, which may have ended since.
  if (lock.alarmHalt !== undefined) throw toFault(lock.alarmHalt);

  // Before its members, only a hop that continues needs a bake time: a halt or a stop can have cut the last one short.
  const isUntouched =
    input.isBeforeMembers && lock.bake === undefined && !hasChangedCluster(record, await describeAll(input));
  const endsAt = lock.bake?.endsAt ?? new Date(Date.now() + (isUntouched ? 0 : bakeSeconds * 1_000)).toISOString();
  const readAtMs = Date.now();
  const { firing, withoutData, unknown } = await readAlarmStates(alarms);
  if (firing.length > 0) throw toFault(await recordHalt(input, record, firing));
  if (unknown !== null) throw new Fault('AlarmNotReadable', unknown);

  const bake = { alarms, endsAt };
  const check = continueBake(bake, bakeSeconds, withoutData, readAtMs);
  if (isUntouched) await writeOwnRecord(withTimeBefore(record, endsAt));
  else if (check.isOver && withoutData.length > 0)
    await writeOwnRecord({
      ...record,
      alarmsWithoutData: [...new Set([...(record.alarmsWithoutData ?? []), ...withoutData])],
    });
  await amendLock(input, ({ bake: _, ...rest }) => ({ ...rest, ...(!check.isOver && { bake }) }));
  // The states before the first check and after the last one query the members themselves.
  const crash = lock.bake === undefined || check.isOver ? null : await watchMembers(input, lock);
  if (crash === null) return check;
  await recordCrash(input, crash.text);
  throw new Fault('MemberNotHealthy', crash);
};

/**
 * `checkStrength` of an upgrade. An alarm could begin and end while that waits.
 * @throws Fault `ApplicationAlarm`, or as checkStrength
 */
export const checkAlarmsAndStrength: Handler<'checkStrength'> = async (input) => {
  try {
    await recordLateAlarm(input);
    const { alarmHalt } = await renewLease(input);
    if (alarmHalt !== undefined) throw toFault(alarmHalt);
    // The cluster cannot reach its full strength before these members are revived.
    if ((await readMembersToRevive(input)).length > 0) return { isFull: true, waitsFor: [], waitSeconds: 0 };
    return await checkStrength(input);
  } catch (error) {
    // The state retries other errors. A failed restoration must not hide the cause of the halt.
    if (error instanceof Fault) await restoreGroupIfHealthy(input).catch(fallBackTo(null));
    throw error;
  }
};

/** Notes an alarm that fires after a step has failed for another reason, before the next check. */
export async function recordLateAlarm(holder: LockHolder): Promise<void> {
  const [record, settings] = await Promise.all([readGatedUpgrade(holder), readItem('settings')]);
  if (record === null || settings?.alarmGate === undefined) return;
  const { firing } = await readAlarmStates(settings.alarmGate.alarms);
  if (firing.length > 0) await recordHalt(holder, record, firing);
}

/** Returns the holder's upgrade if it is in a hop with bake times, or null. */
async function readGatedUpgrade({ token }: LockHolder): Promise<UpgradeRecord | null> {
  const record = await readItem('upgrade');
  const isGated = record?.token === token && record.bakeSeconds !== undefined && record.current !== undefined;
  return isGated && record.endedAt === undefined ? record : null;
}

/** Notes in the lock that the new release has crashed. A window then takes it back. */
export async function recordCrash(holder: LockHolder, what: string): Promise<void> {
  await renewLease(holder, ({ bake: _, ...lock }) => ({ crashHalt: { at: new Date().toISOString(), what }, ...lock }));
}

async function recordHalt(input: LockHolder, record: UpgradeRecord, alarms: readonly string[]): Promise<AlarmHalt> {
  const at = new Date().toISOString();
  const back = chooseWayBack(record, await describeAll(input));
  const alarmHalt: AlarmHalt = { alarms, at, ...(back === null && { isUntouched: true }) };
  await writeOwnRecord({ ...record, hasAlarmFired: true });
  await renewLease(input, ({ bake: _, ...lock }) => ({ ...lock, alarmHalt }));
  return alarmHalt;
}

async function describeAll({ execution }: LockHolder): Promise<readonly MemberReport[]> {
  return describeMembers(stayingIds(await readGroups()), execution);
}

function toFault({ alarms }: AlarmHalt): Fault {
  return new Fault('ApplicationAlarm', `${nameAlarms(alarms)} fired during the upgrade`);
}
