/** The tasks of Drill. They run in the function of the recovery. */
import type { MeasurementName } from '#model/reports/drillMeasures.ts';
import type { Failure } from '#model/rules/drill.ts';
import { commandAccess, type Permissions } from '../permissions.ts';
import type { LockHolder } from '../sharedTasks.ts';

type OfDrill = LockHolder & { plan: DrillPlan };

export interface DrillTasks {
  checkDrill: { input: { request: unknown }; output: CheckedDrill };
  planDrill: { input: { execution: string; request: CheckedDrill }; output: DrillPlan };
  watchDrill: { input: OfDrill; output: { watching: true } };
  killEtcd: { input: OfDrill; output: Caused };
  freezeMember: { input: OfDrill; output: Caused };
  terminateLeader: { input: OfDrill; output: Caused };
  /** The report is final if `isOver`. */
  measureRepair: { input: OfDrill & { caused: Caused }; output: { isOver: boolean; report: DrillReport } };
  judgeDrill: { input: { report: DrillReport }; output: { passed: true } };
}

export interface CheckedDrill {
  readonly failure: Failure;
  /** Only for a freeze. */
  readonly seconds?: number;
  readonly dryRun: boolean;
}

export interface Caused {
  /** ISO 8601 */
  readonly causedAt: string;
}

export interface DrillPlan extends Omit<CheckedDrill, 'dryRun'> {
  readonly cluster: string;
  /** The leader, which fails. */
  readonly member: string;
  /** The follower whose agent measures. */
  readonly witness: string;
  /** Number of members. */
  readonly members: number;
  readonly steps: readonly string[];
  /** The guarantees for this cluster, in seconds. */
  readonly limits: Readonly<Record<MeasurementName, number>>;
  /** Ids of the alarms that a usual repair raises. */
  readonly alarms: readonly string[];
}

export interface Measurement {
  readonly seconds: number;
  readonly limitSeconds: number;
  readonly isMet: boolean;
  /** A clause. */
  readonly note?: string;
}

export interface DrillReport extends Pick<DrillPlan, 'cluster' | 'failure' | 'member'>, Caused {
  /** `interrupted`: something else has failed too, so the guarantees did not apply. */
  readonly verdict: 'passed' | 'missed' | 'interrupted';
  readonly measurements: Readonly<Record<MeasurementName, Measurement>>;
  /** Why it has not passed, as clauses. */
  readonly problems: readonly string[];
  /** Ids of the alarms that the measured times can raise. */
  readonly alarms: readonly string[];
}

const ofDrill = [...commandAccess, 'describeDrills'] as const;

export const drillTasks: Permissions<DrillTasks> = {
  checkDrill: [],
  planDrill: ['readRecord', 'describeGroup', 'describeLaunches', 'sendCommand', 'describeDrills'],
  watchDrill: ofDrill,
  killEtcd: ofDrill,
  freezeMember: ofDrill,
  terminateLeader: [...ofDrill, 'describeInstances', 'terminateMembers'],
  measureRepair: [...ofDrill, 'describeInstances'],
  judgeDrill: [],
};
