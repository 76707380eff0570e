/** Decides what a recovery does about etcd's alarms in the data that it restores. Pure. */

import type { Finding } from '#model/reports/findings.ts';
import { getAlarmName, listHealthReasons } from '#model/reports/reasons.ts';
import { toAmend } from '#model/reports/wayOut.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';
import type { Step } from './steps.ts';

const markedCorrupt =
  'etcd had marked the data as corrupt (alarm CORRUPT), so its keys may be wrong, and the cluster would refuse all writes';

/**
 * Returns why the data is not restored, or null.
 * @param alarms their names
 */
export function findAlarmRefusal(alarms: readonly string[], acceptCorrupt = false): Finding | null {
  if (acceptCorrupt || !alarms.includes('CORRUPT')) return null;
  const others = alarms.includes('NOSPACE') ? '. It also has the alarm NOSPACE' : '';
  return {
    text: `${markedCorrupt}${others}`,
    ways: [toAmend('restore it anyway and clear the alarm', { acceptCorrupt: true })],
  };
}

/** Returns the steps of the plan, one for each alarm. */
export function describeAlarmSteps(alarms: readonly string[]): readonly Step[] {
  const steps: Readonly<Record<string, Step>> = {
    CORRUPT: 'Clear the alarm CORRUPT. Warning: etcd had marked this data as corrupt, so check its keys.',
    NOSPACE: {
      kind: 'warning',
      text: 'The data has the alarm NOSPACE. The new cluster refuses writes other than deletions until the agents disarm it, once every database has room.',
    },
  };
  return alarms.flatMap((alarm) => steps[alarm] ?? []);
}

/** Returns the names of the alarms that the members have. From 3.4 on, etcd also reports them without a quorum. */
export function listReportedAlarms(reports: readonly MemberReport[]): readonly string[] {
  const reasons = reports.flatMap(({ description }) =>
    description === null ? [] : listHealthReasons(description.health),
  );
  return [...new Set(reasons.flatMap((reason) => getAlarmName(reason) ?? []))].sort();
}
