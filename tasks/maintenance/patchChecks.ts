/** Checks a patch release that is due against the application. */

import type { Wording } from '#model/reports/findings.ts';
import { warnOfClientEffects } from '#model/versions/clientEffects.ts';
import { readItem } from '../aws/record.ts';
import {
  listAlarmProblems,
  warnOfMissingData,
  warnOfShortWindow,
  warnOfSlowAlarms,
} from '../cluster/decide/alarmStates.ts';
import { readAlarmStates } from '../cluster/readAlarmStates.ts';
import { type MaintenanceFacts, warnOfWaitingPatch } from './decide/facts.ts';
import type { Job } from './tasks.ts';

export interface PatchChecks {
  /** Why this Maintenance skips the patch. Its other work continues. */
  readonly skipsFor: readonly string[];
  readonly warnings: readonly Wording[];
}

export async function checkPatch(facts: MaintenanceFacts, jobs: readonly Job[]): Promise<PatchChecks> {
  const to = jobs.find(({ name }) => name === 'patch')?.input.to;
  if (to === undefined) return { skipsFor: [], warnings: [] };
  const { alarmGate } = (await readItem('settings')) ?? {};
  const states = alarmGate && (await readAlarmStates(alarmGate.alarms));
  return {
    skipsFor: (states ? listAlarmProblems(states) : []).map((problem) => `etcd ${to} is skipped, because ${problem}`),
    warnings: [
      ...warnOfWaitingPatch(to, facts.releases),
      // Auth can be enabled by hand, which the settings do not show.
      ...warnOfClientEffects(facts.versions?.[0] ?? to, [to], true),
      ...warnOfMissingData(states?.withoutData),
      ...(states ? warnOfSlowAlarms(states, alarmGate.bakeSeconds) : []),
      ...warnOfShortWindow(alarmGate, facts.instances.length),
    ],
  };
}

/** Returns whether the last upgrade was abandoned before its last bake time had passed. */
export async function lacksBakeTime(): Promise<boolean> {
  const upgrade = await readItem('upgrade');
  return upgrade?.bakeSeconds !== undefined && upgrade.current !== undefined;
}
