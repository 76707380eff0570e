/** The description of an alarm for the metrics of the agents. */
import type { IMetric } from 'aws-cdk-lib/aws-cloudwatch';
import type { AlarmId } from '#model/reports/codes.ts';

export interface Row {
  readonly id: AlarmId;
  /** Problem, as the part of the alarm's description after the cluster's name. */
  readonly problem: string;
  readonly metric: IMetric;
  /** Default: `at least`. */
  readonly is?: 'at least' | 'below';
  /** Default: 1. */
  readonly threshold?: number;
  /** Number of consecutive periods. */
  readonly periods: number;
  /** With it, the periods need not be consecutive, but lie within this many. */
  readonly withinPeriods?: number;
  /**
   * The default `ignore` keeps the state: a problem does not end because the agents are silent. `fine`: the metric
   * exists only during the problem. `breaching`: missing data is the problem.
   */
  readonly missing?: 'ignore' | 'fine' | 'breaching';
}
