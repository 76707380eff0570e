/** Waits for the new cluster of a recovery, and reports what it has become. */
import { type DormantRecord, isDormant } from '#model/record/dormant.ts';
import { Fault } from '#model/reports/faults.ts';
import { getSourceName, loadAttempts } from '#model/rules/recovery.ts';
import { corruptText, describeShortfalls, noSpaceText } from '#model/rules/restoredCluster.ts';
import { clusterInstances } from '../../aws/instances.ts';
import { readItem } from '../../aws/record.ts';
import { describeRunning } from '../../cluster/queryAgents.ts';
import { renewLease } from '../../lock/lease.ts';
import { readOwnRecord, writeOwnRecord } from '../../lock/operationRecord.ts';
import type { Handler } from '../../operations.ts';
import { listReportedAlarms } from '../decide/alarmPlan.ts';

/**
 * Ends the recovery when the new cluster takes writes, or refuses them only for a lack of space. If etcd cannot load
 * the chosen data, other data is chosen.
 * @throws Fault `MemberNotHealthy` if the cluster has the alarm CORRUPT
 */
export const handler: Handler<'checkRecovered'> = async (input) => {
  const { execution, token, report } = input;
  await renewLease(input);
  const [record, dormant] = await Promise.all([readOwnRecord('recovering', token), readItem('dormant')]);
  if (isDormant(dormant)) {
    // An instance with a claim is still trying.
    const isUnusable = dormant.claim === undefined && (dormant.notLoaded ?? 0) >= loadAttempts;
    if (isUnusable) {
      const { chosenAt: _, ...withoutChoice } = record;
      await writeOwnRecord({
        ...withoutChoice,
        notLoaded: [...new Set([...(record.notLoaded ?? []), getSourceName(dormant.data)])],
      });
    }
    return { serves: false, isUnusable };
  }
  const started = dormant && (await readNewCluster(dormant, execution));
  if (started === null) return { serves: false, isUnusable: false };
  if (started.alarms.includes('CORRUPT'))
    throw new Fault('MemberNotHealthy', `the new cluster has started, but ${corruptText}`);
  await writeOwnRecord({ ...record, endedAt: new Date().toISOString() });
  const warnings = [...(started.alarms.includes('NOSPACE') ? [noSpaceText] : []), ...describeShortfalls(started)];
  return { serves: true, isUnusable: false, report: { ...report, ...(warnings.length > 0 && { warnings }) } };
};

/**
 * Returns the alarms and shortfalls of the new cluster. The record is enough if it lists no alarm. Otherwise the agents
 * are queried: an alarm can have ended since, and an item from before 1.1 lists none.
 * @returns null if no member answers now
 */
async function readNewCluster(dormant: DormantRecord, execution: string) {
  if (dormant.alarms?.length === 0) return { ...dormant, alarms: dormant.alarms };
  const reports = await describeRunning(await clusterInstances(), execution);
  const serving = reports.filter(({ description }) => description?.answersReads);
  if (serving.length === 0) return null;
  const problems = serving.flatMap(({ description }) => description?.problems ?? []);
  const { shortfalls = problems.filter(({ heading }) => heading === 'revisions-not-raised') } = dormant;
  return { ...dormant, shortfalls, alarms: listReportedAlarms(serving) };
}
