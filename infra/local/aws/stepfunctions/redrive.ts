/**
 * RedriveExecution. Sources: https://docs.aws.amazon.com/step-functions/latest/dg/redrive-executions.html, and the API
 * reference of RedriveExecution and DescribeExecution.
 */
import { begin } from './advance.ts';
import type { ExecutionRow, ExecutionStore } from './executionStore.ts';
import { within } from './recovery.ts';
import type { Run } from './run.ts';

const dayMs = 86_400_000;
const mostEvents = 24_999;

/** Returns why an execution cannot be redriven, as in `redriveStatusReason`; null if it can. */
export function whyNotRedrivable(store: ExecutionStore, execution: ExecutionRow): string | null {
  const { arn, status, started, stopped, lastEvent } = execution;
  if (status === 'RUNNING' || status === 'SUCCEEDED') return `Execution is ${status} and cannot be redriven`;
  if (store.frameIds(arn).length === 0) return 'Execution was started before the launch of RedriveExecution';
  if (lastEvent >= mostEvents) return 'Execution history event limit exceeded';
  if (Date.now() - started > 365 * dayMs) return 'Execution has exceeded the max execution time';
  return Date.now() - (stopped ?? 0) > 14 * dayMs ? 'Execution redrivable period exceeded' : null;
}

/** Starts the unfinished states again, with all their retries. Branches and iterations that succeeded keep their output. */
export function redrive(run: Run, clientToken: string | null): void {
  const { execution, store, arn } = run;
  Object.assign(execution, { status: 'RUNNING', stopped: null, error: null, cause: null });
  store.addRedrive(arn, { at: Date.now(), clientToken });
  run.event(null, 'ExecutionRedriven', { redriveCount: store.redrives(arn).length }, execution.lastEvent);
  run.armTimeout();
  for (const { id } of run.allFrames()) {
    // The failure of an earlier frame can have removed this one.
    const frame = run.frame(id);
    if (frame === undefined || !run.running) continue;
    frame.retries = [];
    if (frame.phase === 'done' || run.children(frame).some(({ phase }) => phase !== 'done')) continue;
    for (const child of run.children(frame)) run.removeFrame(child);
    if (frame.phase === 'ready') run.makeReady(frame);
    else within(run, frame, () => begin(run, frame, run.stateOf(frame)));
  }
}
