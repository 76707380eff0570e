/** Formats the plan and the report of a drill. Pure. */
import { measurementNames } from '#model/reports/drillMeasures.ts';
import { measurementTitles } from '../../../tasks/drill/decide/drillReport.ts';
import type { DrillPlan, DrillReport, Measurement } from '../../../tasks/drill/tasks.ts';
import { type Advice, type Outcome, type Plan, paragraphs } from '../shared/form.ts';
import { durationText, table } from '../shared/text.ts';

export function drillPlan({
  cluster,
  failure,
  member,
  steps,
  limits,
  alarms,
  warnings,
  ways,
}: DrillPlan & Advice): Plan {
  const isTerminated = failure === 'terminate';
  return {
    title: `drill "${failure}" in cluster ${cluster}`,
    steps,
    details: limitLines(limits),
    warnings,
    ways,
    changes: [`The leader ${member} fails. Writes stop until the others have elected a new one.`, alarmsText(alarms)],
    lost: [
      'No acknowledged write. Requests that are under way can fail.',
      ...(isTerminated ? ['The instance does not come back.'] : []),
    ],
    undo: [`Not needed: the agents ${isTerminated ? 'replace' : 'repair'} the member by themselves.`],
  };
}

function limitLines(limits: DrillPlan['limits']): readonly string[] {
  return [
    'The drill passes within these times (docs/guarantees.md):',
    ...table(measurementNames.map((name) => [measurementTitles[name], secondsText(limits[name])])),
  ];
}

export function drillOutcome(report: DrillReport): Outcome {
  const { cluster, verdict, failure, member, causedAt, measurements, problems, alarms } = report;
  const results = {
    passed: `Passed: cluster ${cluster} has repaired the failure "${failure}" within its guarantees.`,
    missed: `Failed: cluster ${cluster} has missed a guarantee after the failure "${failure}".`,
    interrupted: `Interrupted: the drill proves nothing, because ${problems.join(', and ')}.`,
  };
  return {
    details: paragraphs(
      [`The leader ${member} failed at ${causedAt}.`, ...measurementLines(measurements)],
      [alarmsText(alarms)],
    ),
    result: results[verdict],
  };
}

function measurementLines(measurements: DrillReport['measurements']): readonly string[] {
  const rows = measurementNames.map((name) => {
    const { seconds, limitSeconds } = measurements[name];
    return [measurementTitles[name], secondsText(seconds), secondsText(limitSeconds), remarkOf(measurements[name])];
  });
  return table([['', 'measured', 'guaranteed', ''], ...rows]);
}

/** Returns one line without ids, such as `longest gap in writes 1.4 s (10 s), ...`. */
export function reportSummary({ measurements }: DrillReport): string {
  const parts = measurementNames.map((name) => {
    const { seconds, limitSeconds } = measurements[name];
    return `${measurementTitles[name]} ${secondsText(seconds)} (${secondsText(limitSeconds)})`;
  });
  return parts.join(', ');
}

function remarkOf({ isMet, note }: Measurement): string {
  return [...(isMet ? [] : ['MISSED']), ...(note === undefined ? [] : [note])].join(': ');
}

function secondsText(seconds: number): string {
  return seconds < 180 ? `${seconds} s` : durationText(seconds * 1_000).replace(/ 0 s$/, '');
}

/** The tasks do not know the setting `cloudWatch`, so the text names the condition. */
function alarmsText(alarms: readonly string[]): string {
  if (alarms.length === 0) return 'Alarms to expect: none.';
  return (
    `Alarms to expect: ${alarms.join(', ')}. They clear by themselves after the repair. ` +
    'With "cloudWatch": "minimal", a cluster lacks most alarms.'
  );
}
