/** Says which alarms of infra/cdk/monitoring a drill can raise. Pure. */
import type { MeasurementName } from '#model/reports/drillMeasures.ts';
import { quorum } from '#model/rules/membership.ts';
import type { DrillPlan } from '../tasks.ts';

/** Agents publish once a minute, so a condition that lasts this many seconds can breach so many periods in a row. */
const breaches = (seconds: number, periods: number): boolean => seconds > (periods - 1) * 60;

/** Returns the ids of the alarms. */
export function alarmsToExpect(
  { failure, members }: Pick<DrillPlan, 'failure' | 'members'>,
  { writeGap, archiveLag, fullStrength }: Readonly<Record<Exclude<MeasurementName, 'names'>, number>>,
): readonly string[] {
  const isLong = breaches(fullStrength, 10);
  const raised = {
    QuorumAtRisk: members - 1 === quorum(members) && breaches(fullStrength, 3),
    MemberMissing: isLong,
    InstancesMissing: isLong && failure === 'terminate',
    MetricsMissing: isLong && failure === 'terminate',
    NoLeader: breaches(writeGap, 3),
    ArchiveUnknown: breaches(writeGap, 3),
    ArchiveLate: archiveLag >= 60,
  };
  return Object.entries(raised).flatMap(([id, isRaised]) => (isRaised ? [id] : []));
}
