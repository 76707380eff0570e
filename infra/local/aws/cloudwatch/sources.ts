/** Where samples come from: log lines, the histories of executions, and Auto Scaling groups. */
import type { DatabaseSync } from 'node:sqlite';
import type { AutoScaling } from '../autoscaling/index.ts';
import type { StoredResource } from '../cloudformation/resources.ts';
import type { Sample } from './samples.ts';

interface MetricLine extends Readonly<Record<string, unknown>> {
  readonly _aws: {
    readonly Timestamp: number;
    readonly CloudWatchMetrics: readonly {
      readonly Namespace: string;
      readonly Dimensions: readonly (readonly string[])[];
      readonly Metrics: readonly { readonly Name: string }[];
    }[];
  };
}

export const metricLinePrefix = '{"_aws":';

/** Returns the samples that a log line declares (AWS: Specification: Embedded metric format). */
export function extractSamples(message: string): readonly Sample[] {
  try {
    const line: MetricLine = JSON.parse(message);
    const { Timestamp: atMs, CloudWatchMetrics } = line._aws;
    if (!Number.isInteger(atMs)) return [];
    return CloudWatchMetrics.flatMap(({ Namespace, Dimensions: sets, Metrics }) =>
      sets.flatMap((names) => {
        const Dimensions = names.map((Name) => ({ Name, Value: String(line[Name]) }));
        return Metrics.map(({ Name }) => ({
          metric: { Namespace, MetricName: Name, Dimensions },
          atMs,
          value: Number(line[Name]),
        }));
      }),
    );
  } catch {
    // CloudWatch Logs stores an invalid line, and drops its metrics.
    return [];
  }
}

/** A group sends metrics only if its resource enables them. */
export function sampleGroup(
  { physicalId, properties }: StoredResource,
  groups: AutoScaling,
  atMs: number,
): readonly Sample[] {
  const group = groups.group(physicalId);
  if (group === null || properties.MetricsCollection === undefined) return [];
  const values = {
    GroupDesiredCapacity: group.desiredCapacity,
    GroupInServiceInstances: groups.countInService(physicalId),
  };
  const Dimensions = [{ Name: 'AutoScalingGroupName', Value: physicalId }];
  return Object.entries(values).map(([MetricName, value]) => ({
    metric: { Namespace: 'AWS/AutoScaling', MetricName, Dimensions },
    atMs,
    value,
  }));
}

/** Returns the samples of the executions in a span of epoch milliseconds, without its end. */
type SampleExecutions = (fromMs: number, untilMs: number, filters: readonly StoredResource[]) => readonly Sample[];

interface Transformation {
  readonly MetricNamespace: string;
  readonly MetricName: string;
  readonly MetricValue: string;
  readonly Dimensions?: readonly { readonly Key: string; readonly Value: string }[];
}

/** The only filter whose metric an alarm reads. It is applied to the histories, which Step Functions also logs. */
const failStatePattern = '{ ($.type = "FailStateEntered") && ($.details.name = "*") }';

export function createExecutionSampling(database: DatabaseSync): SampleExecutions {
  const isCounted = "type IN ('ExecutionFailed', 'ExecutionAborted', 'ExecutionTimedOut', 'FailStateEntered')";
  database.exec(`CREATE INDEX IF NOT EXISTS cloudwatch_counted_events ON states_events (timestamp) WHERE ${isCounted}`);
  const events = database.prepare(`SELECT type, timestamp, machineArn, details ->> 'name' AS state
    FROM states_events JOIN states_executions ON arn = executionArn WHERE ${isCounted} AND timestamp >= ? AND timestamp < ?`);
  return (fromMs, untilMs, filters) =>
    events.all(fromMs, untilMs).flatMap(({ type, timestamp, machineArn, state }) => {
      const atMs = Number(timestamp);
      if (type === 'FailStateEntered') return filters.flatMap((filter) => sampleFailState(filter, String(state), atMs));
      const MetricName = String(type).replace('Execution', 'Executions');
      const Dimensions = [{ Name: 'StateMachineArn', Value: String(machineArn) }];
      return [{ metric: { Namespace: 'AWS/States', MetricName, Dimensions }, atMs, value: 1 }];
    });
}

function sampleFailState({ properties }: StoredResource, state: string, atMs: number): readonly Sample[] {
  if (properties.FilterPattern !== failStatePattern) return [];
  return (properties.MetricTransformations as readonly Transformation[]).map((one) => {
    const Dimensions = one.Dimensions?.map(({ Key, Value }) => ({
      Name: Key,
      Value: Value.replace('$.details.name', state),
    }));
    const metric = { Namespace: one.MetricNamespace, MetricName: one.MetricName, Dimensions };
    return { metric, atMs, value: Number(one.MetricValue) };
  });
}
