/** Describes the alarms in the status. They are minutes behind the cluster, so they do not change the exit code. Pure. */

import { parseAlarmName } from '../../../../tasks/cluster/decide/alarmStates.ts';
import type { StatusFacts } from '../facts.ts';

export function describeAlarmsOn({
  alarms,
}: StatusFacts): readonly { readonly text: string; readonly heading: string }[] {
  return (alarms?.on ?? []).map(({ id, since, problem, heading }) => ({
    text: `${id}, since ${since}: ${problem}`,
    heading,
  }));
}

export function summarizeAlarms(
  { on, unread }: NonNullable<StatusFacts['alarms']>,
  gate?: StatusFacts['upgradeAlarms'],
): string {
  const gaps = unread.map(({ region, reason }) => `not known in ${region} (${reason})`);
  const firing = (gate?.firing ?? []).map((alarm) => `"${parseAlarmName(alarm)}" of upgradeAlarms`);
  return (
    [...on.map(({ id }) => id), ...firing, ...gaps, ...(gate?.unknown ? [gate.unknown] : [])].join(', ') || 'none fires'
  );
}
