/** Reads the application's alarms for RollingUpgrade, Maintenance and the status. */

import { describeError } from '../../agent/host/errors.ts';
import { describeNamedAlarms } from '../aws/alarms.ts';
import { type AlarmStates, judgeAlarms, nameAlarms, parseAlarmName } from './decide/alarmStates.ts';

/** @param alarms names or ARNs */
export async function readAlarmStates(alarms: readonly string[]): Promise<AlarmStates> {
  try {
    return judgeAlarms(alarms, await describeNamedAlarms(alarms.map(parseAlarmName)));
  } catch (error) {
    return { firing: [], withoutData: [], unknown: `${nameAlarms(alarms)} could not be read: ${describeError(error)}` };
  }
}
