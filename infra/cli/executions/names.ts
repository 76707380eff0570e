/** The names of the executions that the commands start. Pure. */
import { toExecutionName } from '../../../tasks/executions/decide/executionNames.ts';
import type { Input } from '../operations/table.ts';

/** Begins the names of dry runs, because a list of executions does not show their input. */
export const dryRunPrefix = 'dry-run-';

/**
 * Returns a name such as `to-3_6_17-20261124-101112-7f3a`.
 * @param unique distinguishes two executions that start within a second
 */
export function executionName({ to, action, failure, dryRun }: Input, now: Date, unique: string): string {
  const target = typeof to === 'string' ? `to-${toExecutionName(to)}` : 'command';
  const what =
    (action ?? failure) === undefined
      ? target
      : toExecutionName(String(action ?? failure).replace('rollBack', 'roll-back'));
  const time = now.toISOString().replace(/\..*$/, '').replaceAll(/[-:]/g, '').replace('T', '-');
  return `${dryRun === true ? dryRunPrefix : ''}${what}-${time}-${unique}`;
}

/** The holder of the lock is no execution if an operator has written it by hand. */
export const isExecution = (holder: string): boolean => /^arn:[^:]+:states:[^:]+:\d+:execution:/.test(holder);
