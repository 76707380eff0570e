/** A local cluster has no application, so `npm start` creates the alarms that the setting `upgradeAlarms` names. */

import { nameAlarms, parseAlarmName } from '../../../tasks/cluster/decide/alarmStates.ts';
import { parseSettings } from '../../cdk/settings/settings.ts';
import { shellWords } from '../../cli/shared/text.ts';
import type { LocalAws } from '../aws/localAws.ts';
import type { SettingValues } from './localUse.ts';

/** Returns the text that tells how to fire one. */
export function createUpgradeAlarms({ services }: LocalAws, settings: SettingValues): string {
  const { upgradeAlarms = [] } = parseSettings(settings);
  for (const alarm of upgradeAlarms) services.cloudWatch.addManualAlarm(alarm);
  const [first] = upgradeAlarms;
  if (first === undefined) return '';
  return [
    `Upgrades watch ${nameAlarms(upgradeAlarms)}. To fire one, export the variables above, and run:`,
    `  aws --endpoint-url "\${AWS_ENDPOINT_URL:?}" cloudwatch set-alarm-state --alarm-name ${shellWords([parseAlarmName(first)])} --state-value ALARM --state-reason test`,
    '',
  ].join('\n');
}
