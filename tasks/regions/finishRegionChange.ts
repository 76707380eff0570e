import { defaultTiming } from '#model/process/timing.ts';
import type { RegionChangeRecord } from '#model/record/record.ts';
import { readGroups } from '../aws/group.ts';
import { audit, readItem } from '../aws/record.ts';
import { regions } from '../aws/regions.ts';
import { warnOfZones } from '../cluster/decide/zones.ts';
import { listedRegions } from '../cluster/listedRegions.ts';
import { withSummary } from '../executions/decide/withSummary.ts';
import { renewLease } from '../lock/lease.ts';
import { readOwnRecord, writeOwnRecord } from '../lock/operationRecord.ts';
import type { Handler } from '../operations.ts';
import { listNextSteps, listStepsAfterGivingUp } from './decide/nextSteps.ts';
import { buildLayout } from './decide/regionLayout.ts';
import { summarizeResult } from './decide/summaries.ts';
import type { RegionChangeReport } from './tasks.ts';

/** Records the end of the change. Returns the report, with the steps that are left to the operator. */
export const handler: Handler<'finishRegionChange'> = async (input) => {
  const { execution, token, steps } = input;
  await renewLease(input);
  const record = await readOwnRecord('regions', token);
  const groups = await readGroups();
  const zones = warnOfZones(groups);
  const layout = buildLayout(record, regions(), groups);
  const { heartbeatIntervalMs, electionTimeoutMs, roundTripMs } = (await readItem('timing')) ?? {
    ...defaultTiming,
    roundTripMs: 0,
  };
  const timing = { roundTripMs, electionTimeoutMs, heartbeatIntervalMs };
  const ended = await endRegionChange(record, execution, 'ended');
  const change = { ...record, layout, regions: listedRegions() };
  const next = record.givesUp
    ? listStepsAfterGivingUp(change, (await readItem('settings'))?.copyRegion)
    : listNextSteps(change);
  const report = { ...ended, layout, abandoned: false, timing, done: steps, next, ...zones };
  return withSummary(report, summarizeResult(report));
};

/** Records the end. Idempotent. */
export async function endRegionChange(
  record: RegionChangeRecord,
  execution: string,
  how: 'ended' | 'abandoned',
): Promise<Omit<RegionChangeReport, 'abandoned' | 'done' | 'next'>> {
  const { cluster, home, second, from, to, beganAt, token } = record;
  const endedAt = record.endedAt ?? new Date().toISOString();
  if (record.endedAt === undefined) {
    await writeOwnRecord({ ...record, endedAt });
    const what = `region change ${how}: ${home} ${to.home}, ${second} ${to.second}`;
    const why = 'MultiregionMigration';
    await audit({ at: endedAt, who: execution, what, why, after: record }, `regions-ended-${token}`);
  }
  return { cluster, home, second, from, to, beganAt, endedAt };
}
