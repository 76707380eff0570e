/** Checks a halted patch before Maintenance abandons it. Without the lock, nothing would take it back. */

import { isOfHolder } from '#model/record/lockHolder.ts';
import type { Stop } from '#model/record/maintenanceRecord.ts';
import type { LockRecord } from '#model/record/record.ts';
import { readGroups } from '../aws/group.ts';
import { readItem } from '../aws/record.ts';
import { listAlarmProblems } from '../cluster/decide/alarmStates.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { describeMembers, retryTransientProblems } from '../cluster/queryAgents.ts';
import { readAlarmStates } from '../cluster/readAlarmStates.ts';
import { readInTime } from '../halts/readInTime.ts';
import type { LockHolder } from '../sharedTasks.ts';
import { recordCrash, recordLateAlarm } from '../upgrade/alarmGate.ts';
import { judgeHaltedPatch } from './decide/haltedPatch.ts';

/** With the retries, it leaves the task half of its time. */
const readWithinMs = 20_000;

/**
 * Returns a stop unless the patch is harmless. Notes an alarm or a crash in the lock, so that the patch is taken back.
 * @param error as in `HaltedPatch`
 */
export async function checkHaltedPatch(held: LockHolder, lock: LockRecord, error: string): Promise<Stop | null> {
  const upgrade = await readItem('upgrade');
  if (upgrade === null || !isOfHolder(upgrade, lock) || upgrade.from === upgrade.to) return null;
  const patch = { from: upgrade.from, to: upgrade.to };
  // A member can be in an election, or a few exits away from a crash loop.
  const judged = await retryTransientProblems(async () => {
    const [reports, alarmProblems = ['the alarms could not be read']] = await Promise.all([
      readGroups().then((groups) => describeMembers(stayingIds(groups), held.execution, readWithinMs)),
      readInTime(readAlarmProblems(), readWithinMs),
    ]);
    const answer = judgeHaltedPatch({ patch, beganAt: upgrade.beganAt, reports, alarmProblems, error });
    return { answer, passing: answer.verdict === 'unproven' && alarmProblems.length === 0 ? [answer.why] : [] };
  });
  if (judged.verdict === 'harmless') return null;
  await (judged.verdict === 'crashes' ? recordCrash(held, judged.why) : recordLateAlarm(held));
  return { at: new Date().toISOString(), what: `the patch to etcd ${patch.to} halted (${judged.why})` };
}

async function readAlarmProblems(): Promise<readonly string[]> {
  const gate = (await readItem('settings'))?.alarmGate;
  return gate === undefined ? [] : listAlarmProblems(await readAlarmStates(gate.alarms));
}
