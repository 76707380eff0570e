/** The input of Maintenance. Pure. */
import { field, InputFault, machineInput, refuseWith } from '../../input/machineInput.ts';
import { boolean } from '../../input/readers.ts';
import { timeLimit } from '../../input/timeReaders.ts';
import type { Run } from '../tasks.ts';
import { dayMs, openUntil } from './window.ts';

const usualHours = 4;

export const maintenanceInput = machineInput({
  example: { dryRun: true },
  fields: (nowMs) => ({
    dryRun: field(boolean, 'Only checks what is pending, for the status, the event and the alarm.', false),
    until: field(timeLimit(nowMs), `After this time, it changes no further member. Default: in ${usualHours} hours`),
    scheduled: field(boolean, 'Works only while `maintenanceWindow` is open. Otherwise it is a dry run.', false),
  }),
  checked(given) {
    if (given.scheduled) refuseWith('scheduled, which ends with the window', { until: given.until });
    return given;
  },
});

/** @throws InputFault */
export function runOf(request: unknown, window: string | undefined, nowMs: number): Run {
  const {
    dryRun,
    scheduled,
    until = new Date(nowMs + usualHours * 3_600_000).toISOString(),
  } = maintenanceInput.read(request);
  const leftMs = Date.parse(until) - nowMs;
  if (leftMs <= 0 || leftMs > dayMs) throw new InputFault('until', `is ${until}; allowed: a time in the next 24 hours`);
  const end = scheduled ? openUntil(window, nowMs) : until;
  return { until: end ?? until, dryRun: dryRun || end === null, scheduled };
}
