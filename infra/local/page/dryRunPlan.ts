/** The plan of a dry run, in the words of the command of its state machine. Pure. */
import { isIdle } from '../../../tasks/upgrade/decide/direction.ts';
import type { UpgradePlan } from '../../../tasks/upgrade/tasks.ts';
import { planInCommandWords, type Typed } from '../../cli/operations/advice.ts';
import { type Input, type OperationName, operations } from '../../cli/operations/table.ts';
import { findView } from '../../cli/operations/views/index.ts';
import { commandLine } from '../../cli/shared/options.ts';
import { shellWords } from '../../cli/shared/text.ts';
import { idleOutcome, upgradePlan } from '../../cli/upgrade/view.ts';
import type { PlanView } from './views.ts';

const typed: Typed = (command, ...options) => `${commandLine(command)} ${shellWords(options)}`.trimEnd();

/**
 * Returns null for a machine whose command prints no plan of this form.
 * @param machine such as `RollingUpgrade`
 * @param planned the output of the execution
 */
export function describeDryRun(machine: string, cluster: string, input: Input, planned: unknown): PlanView | null {
  if (machine === 'RollingUpgrade') {
    const plan = planned as UpgradePlan;
    return isIdle(plan) ? idleOutcome(plan) : upgradePlan(plan, input, typed);
  }
  const name = (Object.keys(operations) as OperationName[]).find((one) => operations[one].machine === machine);
  const { plan, idle } = (name && findView(name)) ?? {};
  if (name === undefined || plan === undefined) return null;
  const context = { cluster, input, typed };
  return idle?.(planned, context) ?? planInCommandWords(plan(planned, context), name, typed);
}
