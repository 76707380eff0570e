/** The states of the application's alarms, and their words. Pure. */
import { type AlarmGate, longestBakeSeconds } from '#model/record/alarmGate.ts';

/** The lists have the alarms as the settings name them. */
export interface AlarmStates {
  readonly firing: readonly string[];
  readonly withoutData: readonly string[];
  /** Why the state of some is unknown; null if all were read. */
  readonly unknown: string | null;
  /** How long the metric of each alarm has to breach its threshold. Composite alarms have no such time. */
  readonly delays?: readonly { readonly alarm: string; readonly seconds: number }[];
}

interface DescribedAlarm {
  readonly AlarmName?: string | undefined;
  readonly AlarmArn?: string | undefined;
  readonly StateValue?: string | undefined;
  readonly Period?: number | undefined;
  readonly EvaluationPeriods?: number | undefined;
  readonly DatapointsToAlarm?: number | undefined;
  readonly Metrics?: readonly (WithPeriod & { readonly MetricStat?: WithPeriod | undefined })[] | undefined;
}

interface WithPeriod {
  readonly Period?: number | undefined;
}

/** @param alarm a name, or an ARN */
export const parseAlarmName = (alarm: string): string =>
  alarm.replace(/^arn:aws[^:]*:cloudwatch:[^:]*:[^:]*:alarm:/, '');

/** An ARN must match as a whole: another region can have an alarm with the same name. */
export function judgeAlarms(alarms: readonly string[], found: readonly DescribedAlarm[]): AlarmStates {
  const find = (alarm: string) => found.find((one) => [one.AlarmName, one.AlarmArn].includes(alarm));
  const listInState = (state: string | undefined) => alarms.filter((alarm) => find(alarm)?.StateValue === state);
  const missing = listInState(undefined).map((alarm) => `"${alarm}"`);
  return {
    firing: listInState('ALARM'),
    withoutData: listInState('INSUFFICIENT_DATA'),
    delays: alarms
      .map((alarm) => ({ alarm, seconds: getDelaySeconds(find(alarm) ?? {}) }))
      .filter(({ seconds }) => seconds > 0),
    unknown:
      missing.length === 0
        ? null
        : `the setting upgradeAlarms names ${missing.join(', ')}, but the cluster's home region has no such alarm`,
  };
}

/** An alarm on an expression has its period in `Metrics` (CloudWatch API reference: MetricAlarm). */
function getDelaySeconds({ Period, Metrics = [], DatapointsToAlarm, EvaluationPeriods = 1 }: DescribedAlarm): number {
  const period = Period || Math.max(0, ...Metrics.map((query) => query.Period ?? query.MetricStat?.Period ?? 0));
  return period * (DatapointsToAlarm ?? EvaluationPeriods);
}

/** Returns `the alarm "a"`, or `the alarms "a", "b"`. */
export function nameAlarms(alarms: readonly string[]): string {
  return `the alarm${alarms.length === 1 ? '' : 's'} ${alarms.map((alarm) => `"${parseAlarmName(alarm)}"`).join(', ')}`;
}

/** Returns why no upgrade may begin. */
export function listAlarmProblems({ firing, unknown }: AlarmStates): readonly string[] {
  const fires = `${nameAlarms(firing)} ${firing.length === 1 ? 'is' : 'are'} firing`;
  return [...(firing.length > 0 ? [fires] : []), ...(unknown === null ? [] : [unknown])];
}

export function warnOfMissingData(alarms: readonly string[] = []): readonly string[] {
  return alarms.length === 0 ? [] : [`${nameAlarms(alarms)} had no data, which does not halt an upgrade`];
}

export const formatSeconds = (seconds: number): string =>
  seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;

export function warnOfShortWindow(gate: AlarmGate | null | undefined, members: number): readonly string[] {
  if (gate?.windowSeconds === undefined || members * gate.bakeSeconds < gate.windowSeconds) return [];
  return [
    `the bake times of a patch take ${formatSeconds(members * gate.bakeSeconds)}, and the maintenance window has ${formatSeconds(gate.windowSeconds)}, so a patch outlasts it or needs several windows. Lengthen maintenanceWindow, or lower bakeTimeSeconds`,
  ];
}

/** An equal time is too short, because CloudWatch still has to receive and evaluate the last data point. */
export function warnOfSlowAlarms({ delays = [] }: AlarmStates, bakeSeconds: number): readonly string[] {
  return delays
    .filter(({ seconds }) => seconds >= bakeSeconds)
    .map(({ alarm, seconds }) => {
      const raise = seconds < longestBakeSeconds ? `, or raise bakeTimeSeconds above ${seconds}` : '';
      return `${nameAlarms([alarm])} needs ${formatSeconds(seconds)} of breaching data, so the bake time of ${formatSeconds(bakeSeconds)} can end before it fires. Shorten its periods${raise}`;
    });
}
