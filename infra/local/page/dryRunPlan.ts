/** The plan of a dry run, in the words of the command of its state machine. Pure. */
import { isIdle } from '../../../tasks/upgrade/decide/direction.ts';
import type { UpgradePlan } from '../../../tasks/upgrade/tasks.ts';
import { planInCommandWords, type Typed } from '../../cli/operations/advice.ts';
import { type Input, type OperationName, operations } from '../../cli/operations/table.ts';
import { findView } from '../../cli/operations/views/index.ts';
import { type Restored, restorePlan, timeBeforeWrites } from '../../cli/restore/view.ts';
import { idleOutcome, upgradePlan } from '../../cli/upgrade/view.ts';
import { addressAdvice, formatCommand } from './commands.ts';
import type { PageSource } from './source.ts';
import type { PlanView } from './views.ts';

interface DryRun {
  /** Such as `RollingUpgrade`. */
  readonly machine: string;
  readonly input: Input;
  readonly output: unknown;
  /** Epoch milliseconds. */
  readonly startedAtMs: number;
}

/** Returns null for a machine whose command prints no plan of this form. */
export function describeDryRun({ machine, input, output, startedAtMs }: DryRun, source: PageSource): PlanView | null {
  const typed: Typed = (command, ...options) => formatCommand(command, source, ...options);
  const context = { cluster: source.cluster, input, typed };
  // Its output has the names of keys, which must stay as they are.
  if (machine === 'RestoreKeys')
    return planInCommandWords(
      restorePlan(output as Restored, context, timeBeforeWrites(startedAtMs)),
      'restore',
      typed,
    );
  const planned = addressAdvice(output, source);
  if (machine === 'RollingUpgrade') {
    const plan = planned as UpgradePlan;
    return isIdle(plan) ? idleOutcome(plan) : upgradePlan(plan, input, typed);
  }
  const name = (Object.keys(operations) as OperationName[]).find((one) => operations[one].machine === machine);
  const { plan, idle } = (name && findView(name)) ?? {};
  if (name === undefined || plan === undefined) return null;
  return idle?.(planned, context) ?? planInCommandWords(plan(planned, context), name, typed);
}
