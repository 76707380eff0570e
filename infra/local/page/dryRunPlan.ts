/** The plan of a dry run, in the words of the command of its state machine. Pure. */
import { isIdle } from '../../../tasks/upgrade/decide/direction.ts';
import type { UpgradePlan } from '../../../tasks/upgrade/tasks.ts';
import type { Typed } from '../../cli/operations/advice.ts';
import { type Input, type OperationName, operations } from '../../cli/operations/table.ts';
import { findView } from '../../cli/operations/views/index.ts';
import { type Restored, restorePlan, timeBeforeWrites } from '../../cli/restore/view.ts';
import { idleOutcome, upgradePlan } from '../../cli/upgrade/view.ts';
import { formatCommand } from './commands.ts';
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
export function describeDryRun(dryRun: DryRun, source: PageSource): PlanView | null {
  const commands: string[] = [];
  const plan = describeWith(dryRun, source.cluster, (command, ...options) => {
    const line = formatCommand(command, source, ...options);
    commands.push(line);
    return line;
  });
  return plan && { ...plan, commands };
}

function describeWith({ machine, input, output, startedAtMs }: DryRun, cluster: string, typed: Typed): PlanView | null {
  const context = { cluster, input, typed };
  if (machine === 'RestoreKeys') return restorePlan(output as Restored, context, timeBeforeWrites(startedAtMs));
  if (machine === 'RollingUpgrade') {
    const plan = output as UpgradePlan;
    return isIdle(plan) ? idleOutcome(plan) : upgradePlan(plan, input, typed);
  }
  const name = (Object.keys(operations) as OperationName[]).find((one) => operations[one].machine === machine);
  const { plan, idle } = (name && findView(name)) ?? {};
  return plan === undefined ? null : (idle?.(output, context) ?? plan(output, context));
}
