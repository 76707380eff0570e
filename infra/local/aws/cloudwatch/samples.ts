/** Keeps the samples of all metrics in memory, and aggregates them by period. */
import type { Dimension, Metric } from '@aws-sdk/client-cloudwatch';
import { AwsError } from '../wire/service.ts';
import type { Series } from './metricMath.ts';

export interface Sample {
  readonly metric: Metric;
  /** Epoch milliseconds. */
  readonly atMs: number;
  readonly value: number;
}

/** Consecutive periods. The last one ends before `endMs`. */
export interface Periods {
  readonly endMs: number;
  readonly seconds: number;
  readonly count: number;
}

export interface Samples {
  add(samples: readonly Sample[]): void;
  listMetrics(): readonly Metric[];
  /** @throws AwsError if the statistic is not supported */
  aggregate(metric: Metric, statistic: string, periods: Periods): Series;
}

/** For each metric: over two hours, which is the longest range of an alarm, from seven members. */
const keptSamples = 1_000;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value);
const statistics: Readonly<Record<string, (values: readonly number[]) => number>> = {
  Average: (values) => sum(values) / values.length,
  Maximum: (values) => Math.max(...values),
  Minimum: (values) => Math.min(...values),
  SampleCount: (values) => values.length,
  Sum: sum,
};

/** A metric exists only with exactly its dimensions, in any order. */
function keyOf({ Namespace, MetricName, Dimensions = [] }: Metric): string {
  const format = ({ Name, Value }: Dimension): string => `${Name}=${Value}`;
  return `${Namespace} ${MetricName} ${Dimensions.map(format).sort()}`;
}

export function createSamples(): Samples {
  const byMetric = new Map<string, Sample[]>();
  return {
    add(samples) {
      for (const sample of samples) {
        const kept = byMetric.getOrInsert(keyOf(sample.metric), []);
        if (kept.push(sample) > keptSamples) kept.shift();
      }
    },
    listMetrics: () => [...byMetric.values()].flatMap(([first]) => first?.metric ?? []),
    aggregate(metric, statistic, { endMs, seconds, count }) {
      const calculate = statistics[statistic];
      if (calculate === undefined)
        throw new AwsError('InvalidParameterValue', `The local AWS does not support the statistic ${statistic}.`);
      const periods = Array.from({ length: count }, (): number[] => []);
      for (const { atMs, value } of byMetric.get(keyOf(metric)) ?? []) {
        const index = count + Math.floor((atMs - endMs) / (seconds * 1_000));
        if (index >= 0) periods[index]?.push(value);
      }
      return periods.map((values) => (values.length === 0 ? null : calculate(values)));
    },
  };
}
