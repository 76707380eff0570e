/**
 * Decides the state of an alarm (CloudWatch guide: Configuring how CloudWatch alarms treat missing data; Alarm warm-up
 * periods). Pure.
 */
import type { Metric, MetricAlarm, StateValue } from '@aws-sdk/client-cloudwatch';
import { calculateSeries, type Series } from './metricMath.ts';
import type { Periods, Samples } from './samples.ts';

export interface AlarmState {
  readonly value: StateValue;
  /** Epoch milliseconds of the last change, or of the alarm's creation. */
  readonly sinceMs: number;
  readonly isWarmingUp?: true;
}

/** Whether each period of the evaluation range breaches the threshold, the oldest first; null: missing. */
export type Breaches = readonly (boolean | null)[];

/** AWS does not publish the evaluation range. That of its examples has two periods more than the alarm. */
const extraPeriods = 2;

export function buildFirstState(nowMs: number): AlarmState {
  return { value: 'INSUFFICIENT_DATA', sinceMs: nowMs, isWarmingUp: true };
}

/**
 * Returns the state after the periods that end now. An unchanged state is the same object.
 * @throws Error if the alarm has a feature that is not supported
 */
export function evaluateAlarm(alarm: MetricAlarm, before: AlarmState, samples: Samples, nowMs: number): AlarmState {
  const all = findBreaches(alarm, samples, nowMs, (alarm.EvaluationPeriods ?? 1) + extraPeriods);
  if (before.isWarmingUp && staysInWarmUp(alarm, all[0] ?? [], nowMs - before.sinceMs)) return before;
  const values = all.map((breaches) => decideState(alarm, breaches, before.value));
  // A query can have any number of series, and one of them is enough.
  const value = values.includes('ALARM') ? 'ALARM' : (values[0] ?? decideState(alarm, [], before.value));
  return value === before.value && !before.isWarmingUp ? before : { value, sinceMs: nowMs };
}

function staysInWarmUp(alarm: MetricAlarm, breaches: Breaches, ageMs: number): boolean {
  const { WarmUpPeriodDurationInMinutes = 0, OnlyStartEvaluatingAfterWarmUpPeriodEnds = false } =
    alarm.WarmUpConfiguration ?? {};
  const lacksData = breaches.slice(extraPeriods).includes(null);
  return ageMs < WarmUpPeriodDurationInMinutes * 60_000 && (lacksData || OnlyStartEvaluatingAfterWarmUpPeriodEnds);
}

export function decideState(alarm: MetricAlarm, breaches: Breaches, before: StateValue): StateValue {
  const { EvaluationPeriods = 1, DatapointsToAlarm = EvaluationPeriods, TreatMissingData = 'missing' } = alarm;
  const real = breaches.filter((one) => one !== null).slice(-EvaluationPeriods);
  const filled = TreatMissingData === 'breaching' ? EvaluationPeriods - real.length : 0;
  if (real.filter(Boolean).length + filled >= DatapointsToAlarm) return 'ALARM';
  if (real.includes(false) || TreatMissingData === 'notBreaching') return 'OK';
  if (TreatMissingData === 'ignore') return before;
  // "Avoiding premature transitions to alarm state": too few breaches count once the first is old enough.
  const isOldEnough = real.length > 0 && breaches.length - breaches.indexOf(true) >= DatapointsToAlarm;
  return isOldEnough ? 'ALARM' : 'INSUFFICIENT_DATA';
}

/** Returns the breaches of each series of the alarm, in so many periods before `endMs`. */
export function findBreaches(alarm: MetricAlarm, samples: Samples, endMs: number, count: number): readonly Breaches[] {
  const { ComparisonOperator, Threshold = 0 } = alarm;
  const isLowerLimit = ComparisonOperator === 'LessThanThreshold';
  if (!isLowerLimit && ComparisonOperator !== 'GreaterThanOrEqualToThreshold')
    throw new Error(`the local AWS does not support the comparison ${ComparisonOperator}`);
  const isBreach = (value: number): boolean => (isLowerLimit ? value < Threshold : value >= Threshold);
  return calculateAll(alarm, samples, (seconds = 60) => ({ endMs, count, seconds })).map((series) =>
    series.map((value) => (value === null ? null : isBreach(value))),
  );
}

function calculateAll(
  alarm: MetricAlarm,
  samples: Samples,
  periodsOf: (seconds?: number) => Periods,
): readonly Series[] {
  const { Metrics, Statistic = '' } = alarm;
  if (Metrics === undefined) return [samples.aggregate(alarm, Statistic, periodsOf(alarm.Period))];
  const { Expression = '', Period } = Metrics.find(({ ReturnData }) => ReturnData !== false) ?? {};
  if (Expression.startsWith('SELECT '))
    return selectMetrics(Expression, samples).map((metric) => samples.aggregate(metric, 'Maximum', periodsOf(Period)));

  function readSeries(id: string): Series | undefined {
    const input = Metrics?.find(({ Id }) => Id === id)?.MetricStat;
    return input && samples.aggregate(input.Metric ?? {}, input.Stat ?? '', periodsOf(input.Period));
  }
  return [calculateSeries(Expression, readSeries)];
}

/** The one supported query of Metrics Insights filters by one of two dimensions, and groups by the other. */
const queryForm =
  /^SELECT MAX\((\w+)\) FROM SCHEMA\("(\w+)", "(\w+)", "(\w+)"\) WHERE "\3" = '([^']+)' GROUP BY "\4" ORDER BY MAX\(\) DESC$/;

function selectMetrics(query: string, samples: Samples): readonly Metric[] {
  const [, name, namespace, filtered, grouped, wanted] = queryForm.exec(query) ?? [];
  if (name === undefined) throw new Error(`the local AWS does not support the query ${query}`);
  return samples
    .listMetrics()
    .filter(
      ({ Namespace, MetricName, Dimensions = [] }) =>
        Namespace === namespace &&
        MetricName === name &&
        Dimensions.length === 2 &&
        Dimensions.every(({ Name, Value }) => Name === grouped || (Name === filtered && Value === wanted)),
    );
}
