/** Compares the measures of a drill with its limits, and decides when it is over. Pure. */
import { type MeasurementName, measurementNames } from '#model/reports/drillMeasures.ts';
import type { FreezeState, WatchedDrill } from '../../../agent/protocol.ts';
import type { Caused, DrillPlan, DrillReport, Measurement } from '../tasks.ts';
import { alarmsToExpect } from './alarms.ts';

export const measurementTitles: Readonly<Record<MeasurementName, string>> = {
  writeGap: 'longest gap in writes',
  names: 'DNS records updated',
  archiveLag: 'largest lag of the archive',
  fullStrength: 'full redundancy again',
};

export interface RepairFacts extends Caused {
  readonly plan: DrillPlan;
  readonly watched: WatchedDrill;
  /** What the frozen agent has noted. Absent: it is no freeze, or that agent was not asked. */
  readonly freeze?: FreezeState | undefined;
}

/** Returns the report until now. After a missed guarantee the drill goes on, so that it reports all of them. */
export function assessRepair(facts: RepairFacts): { readonly isOver: boolean; readonly report: DrillReport } {
  const { plan, watched, freeze, causedAt } = facts;
  const { cluster, failure, member } = plan;
  const measurements = {
    writeGap: measurementOf('writeGap', facts),
    names: measurementOf('names', facts),
    archiveLag: measurementOf('archiveLag', facts),
    fullStrength: measurementOf('fullStrength', facts),
  };
  const interruptions = [
    ...watched.alsoFailed.map((name) => `${name} has failed too`),
    ...(freeze?.cutShort === undefined ? [] : [`the freeze ended early, because ${freeze.cutShort}`]),
  ];
  const missed = measurementNames.filter((name) => !measurements[name].isMet);
  const isSettled = (name: MeasurementName) => watched[name].hasEnded || missed.includes(name);
  const isRepaired = measurementNames.every(isSettled) && freeze?.hasEnded !== false;
  const { writeGap, archiveLag, fullStrength } = measurements;
  const times = { writeGap: writeGap.seconds, archiveLag: archiveLag.seconds, fullStrength: fullStrength.seconds };
  return {
    isOver: interruptions.length > 0 || missed.includes('fullStrength') || isRepaired,
    report: {
      cluster,
      failure,
      member,
      causedAt,
      verdict: interruptions.length > 0 ? 'interrupted' : missed.length > 0 ? 'missed' : 'passed',
      measurements,
      problems: interruptions.length > 0 ? interruptions : missed.map((name) => missText(name, measurements[name])),
      alarms: alarmsToExpect(plan, times),
    },
  };
}

function measurementOf(name: MeasurementName, { plan, watched }: RepairFacts): Measurement {
  const seconds = Math.ceil(watched[name].ms / 100) / 10;
  const limitSeconds = plan.limits[name];
  const isMet = seconds <= limitSeconds;
  const note = noteOf(name, watched, isMet);
  return { seconds, limitSeconds, isMet, ...(note !== null && { note }) };
}

function noteOf(name: MeasurementName, watched: WatchedDrill, isMet: boolean): string | null {
  const unread = name === 'names' || name === 'archiveLag' ? watched.unread[name] : undefined;
  if (unread !== undefined && !isMet) return `it could not be read: ${unread}`;
  if (name === 'names' && watched.servedBeforeNamesMoved)
    return isMet ? 'they stayed, because it served again by then' : 'they stayed until it served again';
  // The archive is measured until after the repair, so its measure is open whenever that is.
  const isOpen = !watched[name].hasEnded && (name !== 'archiveLag' || !isMet);
  return isOpen ? 'still waiting at the end of the drill' : null;
}

function missText(name: MeasurementName, { seconds, limitSeconds, note }: Measurement): string {
  return `${measurementTitles[name]}: ${seconds} s, but ${limitSeconds} s are guaranteed${note ? ` (${note})` : ''}`;
}
