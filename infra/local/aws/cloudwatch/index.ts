/**
 * CloudWatch: metrics, and the alarms of the deployed stacks, which it evaluates at each full minute. Samples arrive
 * without a delay. Not supported: PutMetricData, percentiles, actions and histories of alarms, the rules of composite alarms.
 */

import type {
  AlarmType,
  DescribeAlarmsInput,
  GetMetricStatisticsInput,
  MetricAlarm,
  SetAlarmStateInput,
} from '@aws-sdk/client-cloudwatch';
import { parseAlarmName } from '../../../../tasks/cluster/decide/alarmStates.ts';
import type { AutoScaling } from '../autoscaling/index.ts';
import { nameOf, type Provider, written } from '../cloudformation/provider.ts';
import { createResourceReader } from '../cloudformation/resources.ts';
import type { Logs } from '../logs/index.ts';
import { atomically, documents } from '../wire/documents.ts';
import { AwsError, type LocalContext, type Service } from '../wire/service.ts';
import { type AlarmState, buildFirstState, evaluateAlarm } from './evaluation.ts';
import { createSamples, type Samples } from './samples.ts';
import { createExecutionSampling, extractSamples, metricLinePrefix, sampleGroup } from './sources.ts';

export interface CloudWatch extends Service {
  readonly alarmProvider: Provider;
  readonly samples: Samples;
  /** Returns the alarms of the stacks with their states. */
  describeAlarms(): readonly MetricAlarm[];
  /**
   * Creates an alarm of an application in the state OK, unless it exists. Only SetAlarmState changes it.
   * @param alarm its name, or its ARN
   */
  addManualAlarm(alarm: string, type?: AlarmType): void;
  start(): void;
  stop(): void;
}

interface ManualAlarm {
  readonly name: string;
  readonly arn: string;
  readonly type: AlarmType;
}

const minuteMs = 60_000;

export function createCloudWatch(context: LocalContext, logs: Logs, groups: AutoScaling): CloudWatch {
  const states = documents<AlarmState>(context.database, 'cloudwatch_alarm_states');
  const manualAlarms = documents<ManualAlarm>(context.database, 'cloudwatch_manual_alarms');
  const readResources = createResourceReader(context);
  const sampleExecutions = createExecutionSampling(context.database);
  const samples = createSamples();
  logs.subscribe(metricLinePrefix, (message) => samples.add(extractSamples(message)));
  const arnOf = (name: string): string => `arn:aws:cloudwatch:${context.region}:${context.account}:alarm:${name}`;
  let sampledUntilMs = 0;
  let timer: NodeJS.Timeout | undefined;

  function evaluateAll(nowMs: number): void {
    samples.add(sampleExecutions(sampledUntilMs, nowMs, readResources('AWS::Logs::MetricFilter')));
    sampledUntilMs = nowMs;
    for (const group of readResources('AWS::AutoScaling::AutoScalingGroup'))
      samples.add(sampleGroup(group, groups, nowMs - 1));
    for (const { physicalId: name, properties } of readResources('AWS::CloudWatch::Alarm')) {
      const before = states.get(name);
      const after = evaluateAlarm(properties, before ?? buildFirstState(nowMs), samples, nowMs);
      if (after !== before) states.put(name, after);
    }
  }

  /** Evaluates at each full minute after this time. */
  function evaluateAfter(timeMs: number): void {
    const dueMs = timeMs - (timeMs % minuteMs) + minuteMs;
    timer = setTimeout(() => {
      // A timer can be a millisecond early, or hours late after the machine has slept.
      const nowMs = Math.max(dueMs, Date.now() - (Date.now() % minuteMs));
      atomically(context.database, () => evaluateAll(nowMs));
      evaluateAfter(nowMs);
    }, dueMs - Date.now()).unref();
  }

  function describeAlarms(): readonly MetricAlarm[] {
    return readResources('AWS::CloudWatch::Alarm').map(({ physicalId: AlarmName, properties }) => {
      const { Tags: _, ...definition } = properties;
      return { ...definition, ...describeState(AlarmName, arnOf(AlarmName)) };
    });
  }

  function describeState(AlarmName: string, AlarmArn: string): MetricAlarm {
    const { value: StateValue, sinceMs } = states.get(AlarmName) ?? buildFirstState(Date.now());
    return { AlarmName, AlarmArn, StateValue, StateUpdatedTimestamp: new Date(sinceMs) };
  }

  /** Composite alarms are returned only on request (API reference: DescribeAlarms). */
  function selectAlarms(type: AlarmType, input: DescribeAlarmsInput): readonly MetricAlarm[] {
    const { AlarmNames, AlarmNamePrefix = '', AlarmTypes = ['MetricAlarm'], StateValue } = input;
    if (!AlarmTypes.includes(type)) return [];
    const manual = manualAlarms.all().filter((alarm) => alarm.type === type);
    return [
      ...(type === 'MetricAlarm' ? describeAlarms() : []),
      ...manual.map(({ name, arn }) => describeState(name, arn)),
    ]
      .filter(({ AlarmName = '' }) => AlarmNames?.includes(AlarmName) ?? AlarmName.startsWith(AlarmNamePrefix))
      .filter((alarm) => StateValue === undefined || alarm.StateValue === StateValue);
  }

  const isDeployed = (name: string): boolean => describeAlarms().some(({ AlarmName }) => AlarmName === name);

  return {
    name: 'monitoring',
    samples,
    describeAlarms,
    addManualAlarm(alarm, type = 'MetricAlarm') {
      const name = parseAlarmName(alarm);
      if (isDeployed(name)) return;
      manualAlarms.put(name, { name, arn: name === alarm ? arnOf(name) : alarm, type });
      if (states.get(name) === null) states.put(name, { value: 'OK', sinceMs: Date.now() });
    },
    // After a restart, the agents get a minute to report.
    start: () => evaluateAfter(Date.now() + minuteMs),
    stop: () => clearTimeout(timer),
    alarmProvider: written(
      (request) => nameOf(request, 'AlarmName', 255),
      (name, properties) => {
        // Fails the deployment of an alarm that cannot be evaluated.
        evaluateAlarm(properties, buildFirstState(0), samples, 0);
        return { Arn: arnOf(name) };
      },
      states.delete,
    ),
    operations: {
      GetMetricStatistics: (input: GetMetricStatisticsInput) => calculateStatistics(samples, input),
      DescribeAlarms: (input: DescribeAlarmsInput) => ({
        MetricAlarms: selectAlarms('MetricAlarm', input),
        CompositeAlarms: selectAlarms('CompositeAlarm', input),
      }),
      /** The state lasts until the next evaluation that has data. */
      SetAlarmState({ AlarmName = '', StateValue = 'OK' }: SetAlarmStateInput) {
        if (!isDeployed(AlarmName) && manualAlarms.get(AlarmName) === null)
          throw new AwsError('ResourceNotFound', `The alarm ${AlarmName} does not exist.`, 404);
        states.put(AlarmName, { value: StateValue, sinceMs: Date.now() });
        return {};
      },
    },
  };
}

/** API reference: GetMetricStatistics. */
const mostDatapoints = 1_440;

function calculateStatistics(samples: Samples, input: GetMetricStatisticsInput): object {
  const { StartTime, EndTime, Period: seconds = 60, Statistics = [] } = input;
  const periodMs = seconds * 1_000;
  const startMs = Number(StartTime) - (Number(StartTime) % minuteMs);
  const count = Math.ceil((Number(EndTime) - startMs) / periodMs);
  if (count > mostDatapoints)
    throw new AwsError('InvalidParameterCombination', `${count} datapoints exceed the limit of ${mostDatapoints}.`);
  const aggregate = (statistic: string) =>
    samples.aggregate(input, statistic, { endMs: startMs + count * periodMs, seconds, count });
  const columns = Statistics.map((statistic) => ({ statistic, series: aggregate(statistic) }));
  const Datapoints = aggregate('SampleCount').flatMap((sampleCount, index) => {
    const values = Object.fromEntries(columns.map(({ statistic, series }) => [statistic, series[index]]));
    return sampleCount === null ? [] : [{ Timestamp: new Date(startMs + index * periodMs), ...values }];
  });
  return { Label: input.MetricName, Datapoints };
}
