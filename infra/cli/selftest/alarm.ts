/** Checks that CloudWatch starts and ends an alarm of the cluster. */
import { CloudWatchClient, type StateValue } from '@aws-sdk/client-cloudwatch';
import { CloudWatchLogsClient, CreateLogStreamCommand, PutLogEventsCommand } from '@aws-sdk/client-cloudwatch-logs';
import { untestedAfterSeconds } from '#model/data/backups.ts';
import { metricRecord } from '#model/reports/metrics.ts';
import { metricsLogName } from '../../cdk/names.ts';
import { readAlarms } from '../shared/alarms.ts';
import { durationText } from '../shared/text.ts';
import { patient } from './account.ts';
import { type Progress, until } from './progress.ts';

/** Every preset has it, and one data point starts it. */
const alarmId = 'RestoreUntested';

/** Sends a value above the limit in the way of the agents, until the alarm starts. Their true values then end it. */
export async function startAndEndAlarm(progress: Progress, cluster: string): Promise<string> {
  const cloudWatch = new CloudWatchClient(patient);
  const logs = new CloudWatchLogsClient(patient);
  const stream = { logGroupName: metricsLogName(cluster), logStreamName: 'selftest' };

  async function whyNot(state: StateValue): Promise<string | null> {
    const alarms = await readAlarms(cloudWatch, cluster, state);
    return alarms.some(({ id }) => id === alarmId) ? null : `the alarm ${alarmId} is not in the state ${state}`;
  }

  async function sendBreach(): Promise<void> {
    const atMs = Date.now();
    const record = metricRecord({ RestoreUntestedFor: untestedAfterSeconds }, { cluster, member: null, atMs });
    await logs.send(
      new PutLogEventsCommand({ ...stream, logEvents: [{ timestamp: atMs, message: JSON.stringify(record) }] }),
    );
  }

  async function measureWait(missing: () => Promise<string | null>): Promise<string> {
    const startMs = performance.now();
    await until(progress, 10, missing);
    return durationText(performance.now() - startMs);
  }

  await until(progress, 10, () => whyNot('OK'));
  await logs.send(new CreateLogStreamCommand(stream));
  const start = await measureWait(async () => {
    const reason = await whyNot('ALARM');
    if (reason !== null) await sendBreach();
    return reason;
  });
  const end = await measureWait(() => whyNot('OK'));
  return `the alarm ${alarmId} started after ${start}, and ended ${end} later`;
}
