/** The way to stop the operation that holds the lock. Pure. */
import type { LockRecord } from '#model/record/record.ts';
import { ownProgram, toRun, type WayOut } from '#model/reports/wayOut.ts';
import { operations } from '../../operations/table.ts';

export function buildStop(goal: string, { holder = '', purpose }: LockRecord): WayOut {
  const [command] = Object.entries(operations).find(([, { machine }]) => machine === purpose) ?? [];
  return command === undefined
    ? toRun(goal, 'aws', 'stepfunctions', 'stop-execution', '--execution-arn', holder)
    : toRun(goal, ownProgram, command, '--stop');
}
