/** Finds and records a stop by an operator, an alarm or a crash, which keeps the windows from repeating the work. */

import { isDeepStrictEqual } from 'node:util';
import type { MaintenanceRuns, Stop } from '#model/record/maintenanceRecord.ts';
import type { UpgradeRecord } from '#model/record/record.ts';
import { maintenanceSettings } from '../aws/environment.ts';
import { type ExecutionEnd, readEnd } from '../aws/executions.ts';
import { audit, readItem, replaceMaintenanceRuns } from '../aws/record.ts';
import { readPauses } from '../cluster/readPauses.ts';
import { isOwnStep } from '../executions/decide/executionNames.ts';
import { isStop } from '../executions/decide/explainError.ts';
import { readExplanation, readFailure } from '../executions/readFailure.ts';
import type { Caught } from '../sharedTasks.ts';
import { findReturnStop, listHarmfulPatchStops, stopInForce, stopText } from './decide/stops.ts';

type Runs = Omit<MaintenanceRuns, 'cluster' | 'item'>;

async function readRuns(): Promise<Runs> {
  const { cluster: _, item: __, ...runs } = (await readItem('maintenance-runs')) ?? { working: [] };
  return runs;
}

/** Maintenance and a return to an earlier patch can write at the same time, so a lost race repeats the change. */
async function changeRuns(change: (before: Runs) => Runs | Promise<Runs>): Promise<{ before: Runs; after: Runs }> {
  for (;;) {
    const before = await readRuns();
    const after = await change(before);
    const isCurrent = before.token !== undefined && isDeepStrictEqual(after, before);
    if (isCurrent || (await replaceMaintenanceRuns(after))) return { before, after };
  }
}

function auditStop(who: string, stop: Stop): Promise<unknown> {
  return audit({ event: 'maintenance', at: stop.at, who, what: stopText(stop), why: 'stopped' }, 'stopped');
}

/** Returns the stop of the execution or of one that it has started; none if it has ended otherwise. */
async function listStop(execution: string, end: ExecutionEnd | null = null): Promise<readonly Stop[]> {
  if (end?.at === undefined) return [];
  const explanation = end.status === 'FAILED' ? await readExplanation(execution, end.error) : null;
  const isStopped = end.status === 'ABORTED' || (explanation !== null && isStop(explanation));
  return isStopped ? [{ at: end.at, what: `an operator stopped ${execution}` }] : [];
}

/** A stopped Maintenance records nothing, so the stop is read from Step Functions. */
async function findStop(runs: Runs, patchEtcd: boolean, known: readonly Stop[] = []) {
  const [lock, upgrade] = await Promise.all([readItem('lock'), readItem('upgrade')]);
  const executions = [...runs.working, ...[lock?.holder ?? ''].filter(isOwnStep)];
  const ends = await Promise.all(executions.map(readEnd));
  const stops = (await Promise.all(executions.map((execution, index) => listStop(execution, ends[index])))).flat();
  return {
    stop: stopInForce({
      runs,
      stops: [...listHarmfulPatchStops(lock, runs.patch), ...stops, ...known],
      upgrade,
      patchEtcd,
    }),
    running: runs.working.filter((_, index) => ends[index] === null),
  };
}

/** Returns the stop that is in force, or null. Changes nothing. */
export async function readStop(patchEtcd: boolean): Promise<Stop | null> {
  return (await findStop(await readRuns(), patchEtcd)).stop;
}

interface Round {
  readonly execution: string;
  /** Whether this execution can change the cluster. */
  readonly works: boolean;
  readonly patchEtcd: boolean;
  /** Of the last step that failed. */
  readonly failure: Caught | undefined;
  /** Why the patch is not known to be harmless. */
  readonly patchStop?: Stop;
}

/** Records the stop that is in force, since the lock and the executions do not keep it. Returns it, or null. */
export async function recordStop({ execution, works, patchEtcd, failure, patchStop }: Round): Promise<Stop | null> {
  // A step that is stopped during its plan has taken no lock.
  const ofStep = failure !== undefined && isStop(await readFailure(failure));
  const known = ofStep ? [{ at: new Date().toISOString(), what: `an operator stopped a step of ${execution}` }] : [];
  const { after } = await changeRuns(async (before) => {
    const { stop, running } = await findStop(before, patchEtcd, patchStop ? [...known, patchStop] : known);
    if (stop !== null && before.stop === undefined) await auditStop(execution, stop);
    return { ...before, working: [...new Set([...running, ...(works ? [execution] : [])])], ...(stop && { stop }) };
  });
  return after.stop ?? null;
}

/**
 * Stops the windows if the cluster goes back to an earlier patch, unless they are stopped already. Call it before the
 * first member changes, since the operation can halt at any later step.
 * @param left as `findReturnStop`
 */
export async function recordReturn(
  who: string,
  left: readonly (string | null | undefined)[],
  to: string,
): Promise<void> {
  const stop = findReturnStop(left, to, new Date().toISOString());
  if (stop === null || !maintenanceSettings().patchEtcd) return;
  const { before } = await changeRuns((runs) => ({ stop, ...runs }));
  if (before.stop === undefined) await auditStop(who, stop);
}

/**
 * Records a step that Maintenance begins.
 * @param patch the release that it installs; undefined for a rotation
 */
export async function recordStep(isByOperator: boolean, patch: string | undefined): Promise<void> {
  await changeRuns((runs) => ({ ...runs, isByOperator, ...(patch !== undefined && { patch }) }));
}

/** Ends all earlier stops. */
export async function recordResumption(who: string): Promise<void> {
  const at = new Date().toISOString();
  const { before } = await changeRuns(({ stop: _, patch: __, ...kept }) => ({ ...kept, resumedAt: at }));
  if (before.stop !== undefined)
    await audit({ at, who, what: 'maintenance resumed', why: 'an operator started it' }, 'resumed');
}

/**
 * Returns the record of an operation. If a window has started it, a pause ends its time.
 * @param instanceIds the instances whose own pauses count, beside that of the cluster
 */
export async function withPauseAsEnd<Begun extends Pick<UpgradeRecord, 'execution' | 'until'>>(
  record: Begun,
  instanceIds: readonly string[],
): Promise<Begun> {
  const [pause] = isOwnStep(record.execution) ? await readPauses(instanceIds) : [];
  if (pause === undefined || (await readRuns()).isByOperator) return record;
  // The operator's clock can be ahead.
  return { ...record, until: new Date(Math.min(Date.parse(pause.at), Date.now())).toISOString() };
}
