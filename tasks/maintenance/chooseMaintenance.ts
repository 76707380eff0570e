import { type MaintenanceRecord, overdueMetric, type Pending } from '#model/record/maintenanceRecord.ts';
import { describePause } from '#model/record/pause.ts';
import { Fault } from '#model/reports/faults.ts';
import { joinFindings, toFinding } from '#model/reports/findings.ts';
import { metricNamespace } from '#model/reports/metrics.ts';
import { environment, maintenanceSettings } from '../aws/environment.ts';
import { audit, putMaintenance, readItem } from '../aws/record.ts';
import { readPauses } from '../cluster/readPauses.ts';
import { parentField } from '../input/machineInput.ts';
import type { Handler } from '../operations.ts';
import { preflightProblems } from '../rotation/decide/rotationPreflight.ts';
import { readDrainFacts, readRotationFacts } from '../rotation/planRotation.ts';
import { readClientWarnings } from '../steps/warnOfClients.ts';
import { withWarnings } from '../upgrade/decide/summaries.ts';
import type { MaintenanceFacts } from './decide/facts.ts';
import { backupProblems, jobsOf, nextStep, warnOfRotations } from './decide/nextStep.ts';
import { newsIn, pendingOf } from './decide/pending.ts';
import { describeStop } from './decide/stops.ts';
import { dayMs } from './decide/window.ts';
import { stopIfPatchCrashes } from './endedPatch.ts';
import { checkPatch, lacksBakeTime } from './patchChecks.ts';
import { readMaintenanceFacts } from './readFacts.ts';
import { readStop, recordStep } from './stops.ts';
import { takeBackOrStop } from './takeBack.ts';

/**
 * Reports what is pending, and chooses the next step from the current state.
 * @throws Fault `PreflightFailed` if work is due, but none could start, and `MaintenanceStopped`
 */
export const handler: Handler<'chooseMaintenance'> = async ({ execution, run, tried }) => {
  const { patchEtcd } = maintenanceSettings();
  const [before, backup, stop] = await Promise.all([readItem('maintenance'), readItem('backup'), readStop(patchEtcd)]);
  if (stop !== null && tried.length > 0) return takeBackOrStop({ execution, run, tried }, stop);
  const { cluster, facts } = await check(execution, before);
  const crashStop = tried.includes('patch') ? await stopIfPatchCrashes(execution, cluster) : null;
  if (crashStop !== null) return takeBackOrStop({ execution, run, tried }, crashStop);
  const pending = await report(execution, facts, before?.pending ?? [], stop !== null);
  const { lasting, passing } = preflightProblems(cluster);
  const nowMs = Date.now();
  const problems = [...lasting, ...passing, ...backupProblems(backup?.last?.at, nowMs)];
  const jobs = jobsOf(facts, run);
  const { skipsFor, warnings } = await checkPatch(facts, jobs);
  const regionWarnings = jobs.length > 0 ? warnOfRotations(jobs, cluster.groups, await readDrainFacts()) : [];
  const isUnsure = facts.patchEtcd && facts.versions === null;
  const pauses = await readPauses(facts.instances.map(({ instanceId }) => instanceId));
  const next = nextStep({
    run: stop === null ? run : { ...run, dryRun: true },
    jobs,
    tried,
    problems,
    isUnsure,
    isPatchUnproven: tried.includes('patch') && (await lacksBakeTime()),
    skipsPatch: skipsFor.length > 0,
    isPaused: pauses.length > 0,
    nowMs,
  });
  if (next.step === 'refused')
    throw new Fault(
      'PreflightFailed',
      joinFindings(problems, `the maintenance of cluster ${environment('CLUSTER')} did not start: `),
    );
  if (next.input !== undefined) await recordStep(!run.scheduled, next.input.to);
  const steps = jobs.map(({ text }) => text);
  const waitsFor = [
    ...(stop === null ? [] : [describeStop(stop)]),
    ...(run.scheduled ? pauses.map(describePause) : []),
    ...(jobs.length > 0 || isUnsure ? problems : []),
    ...skipsFor,
  ];
  // The plans of a window's steps have these warnings too, but no operator reads those.
  const clientWarnings = jobs.length + tried.length > 0 ? await readClientWarnings() : [];
  const linked = next.input && { input: { ...next.input, [parentField]: execution } };
  const { ways = [] } = joinFindings(waitsFor);
  const sentences = {
    pending: pending.map(({ text }) => text),
    steps,
    waitsFor: waitsFor.map((why) => toFinding(why).text),
  };
  return {
    ...next,
    ...linked,
    report: withWarnings({ ...sentences, ...(ways.length > 0 && { ways }) }, [
      ...warnings,
      ...clientWarnings,
      ...regionWarnings,
    ]),
  };
};

async function check(execution: string, before: MaintenanceRecord | null) {
  try {
    const cluster = await readRotationFacts(execution);
    return { cluster, facts: await readMaintenanceFacts(cluster, before?.releases ?? {}) };
  } catch (error) {
    // Checks that keep failing must not look like a cluster with nothing to do.
    if (before === null || Date.now() - Date.parse(before.checkedAt) > 3 * dayMs) publishOverdue(1);
    throw error;
  }
}

/** Writes the events before the item, so that a crash repeats an event and never loses one. */
async function report(
  who: string,
  facts: MaintenanceFacts,
  before: readonly Pending[],
  isStopped: boolean,
): Promise<readonly Pending[]> {
  // After a stop, no window comes before a retirement.
  const pending = pendingOf(isStopped ? { ...facts, window: undefined } : facts, before);
  const at = new Date(facts.nowMs).toISOString();
  for (const { kind, subject, text, overdue } of newsIn(pending, before))
    await audit(
      { event: 'maintenance', at, who, what: text, why: overdue ? 'overdue' : 'pending' },
      `${kind}-${subject}`,
    );
  const { window, patchEtcd, releases } = facts;
  await putMaintenance({ checkedAt: at, window, patchEtcd, pending, releases });
  publishOverdue(pending.filter(({ overdue }) => overdue).length);
  return pending;
}

/** CloudWatch extracts the metric from this line of the function's log, which has the embedded metric format. */
function publishOverdue(count: number): void {
  const Metrics = [{ Name: overdueMetric, Unit: 'Count' }];
  const _aws = {
    Timestamp: Date.now(),
    CloudWatchMetrics: [{ Namespace: metricNamespace, Dimensions: [['Cluster']], Metrics }],
  };
  process.stdout.write(`${JSON.stringify({ _aws, Cluster: environment('CLUSTER'), [overdueMetric]: count })}\n`);
}
