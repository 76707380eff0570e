/** Describes the alarms in the status. They are minutes behind the cluster, so they do not change the exit code. Pure. */
import type { StatusFacts } from './facts.ts';

export function describeAlarmsOn({
  alarms,
}: StatusFacts): readonly { readonly text: string; readonly heading: string }[] {
  return (alarms?.on ?? []).map(({ id, since, problem, heading }) => ({
    text: `${id}, since ${since}: ${problem}`,
    heading,
  }));
}

export function summarizeAlarms({ on, unread }: NonNullable<StatusFacts['alarms']>): string {
  const gaps = unread.map(({ region, reason }) => `not known in ${region} (${reason})`);
  return [...on.map(({ id }) => id), ...gaps].join(', ') || 'none is on';
}
